package router

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/references"
	"banyan/store"
)

// spaceMoves has a references.Done for each move and handover that was made at this node, in order.
const spaceMoves = "moves"

// MoveRecord returns the change that adds a move to those that Moves returns.
func (r *Router) MoveRecord(from, to model.Path, kind string) store.Change {
	done := references.Done{From: from, To: to, At: model.TimeOf(r.Now()), Kind: kind}
	value, _ := json.Marshal(done) // paths and a number always encode
	return store.PutRecord{Space: spaceMoves, Key: fmt.Sprintf("%019d %s", done.At, r.Commits.NewID()), Value: value}
}

var errEnough = errors.New("enough records were read")

// Moves returns the moves and handovers that were made at this node since a time, in order. It
// checks no rights.
func (r *Router) Moves(ctx context.Context, since model.Time) (moves []references.Done, err error) {
	err = r.Commits.Store.RecordsBackward(ctx, spaceMoves, "", func(_ string, value []byte) error {
		var done references.Done
		if err := json.Unmarshal(value, &done); err != nil {
			return model.Errorf(model.KindCorrupt, "the record of a move cannot be read: %w", err)
		}
		if done.At < since {
			return errEnough
		}
		moves = append(moves, done)
		return nil
	})
	slices.Reverse(moves)
	if errors.Is(err, errEnough) {
		return moves, nil
	}
	return moves, err
}

// TrimMoves deletes all but the latest moves.
func (r *Router) TrimMoves(ctx context.Context, keep int) error {
	const perCommit = 200
	var changes []store.Change
	count := 0
	err := r.Commits.Store.RecordsBackward(ctx, spaceMoves, "", func(key string, _ []byte) error {
		if count++; count > keep {
			changes = append(changes, store.DeleteRecord{Space: spaceMoves, Key: key})
		}
		return nil
	})
	for part := range slices.Chunk(changes, perCommit) {
		if err == nil {
			_, err = r.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: part})
		}
	}
	return err
}
