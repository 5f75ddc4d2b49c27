package audit

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/store"
)

// What the rows of a move, a handover and a restored context say first.
const (
	MovedTo  = "to "
	Restored = "restored, "
)

// OperationHandover is the operation of a device's handover to another node.
const OperationHandover = "handover"

// maxFormerPaths is how many of its moves a query follows back.
const maxFormerPaths = 16

// find returns the rows that match a query, and those that its path's context has at its former paths.
func (a *Log) find(ctx context.Context, q store.AuditQuery) (rows []store.AuditRow, more bool, err error) {
	queries, err := a.withFormerPaths(ctx, q)
	if err != nil {
		return nil, false, err
	}
	for _, part := range queries {
		found, cut, err := a.store.Audit(ctx, part)
		if err != nil {
			return nil, false, err
		}
		rows, more = append(rows, found...), more || cut
	}

	rows, cut := Page(rows, q)
	return rows, more || cut, nil
}

// Page merges the results of several queries into the answer to q, and reports whether it has left rows out.
func Page(rows []store.AuditRow, q store.AuditQuery) (page []store.AuditRow, more bool) {
	slices.SortFunc(rows, func(x, y store.AuditRow) int { return cmp.Compare(x.Seq, y.Seq) })
	rows = slices.CompactFunc(rows, func(x, y store.AuditRow) bool { return x.Seq == y.Seq })
	switch excess := len(rows) - q.Limit; {
	case excess <= 0:
		return rows, false
	case q.Oldest:
		return rows[:q.Limit], true
	default:
		return rows[excess:], true
	}
}

// withFormerPaths returns a query, followed by one for each path that its context has had, limited to that time.
func (a *Log) withFormerPaths(ctx context.Context, q store.AuditQuery) ([]store.AuditQuery, error) {
	queries := []store.AuditQuery{q}
	if q.Path.IsRoot() {
		return queries, nil
	}
	moves, err := a.moves(ctx)
	if err != nil {
		return nil, err
	}

	at, left := q.Path, uint64(0) // left is the row with which the context left that path
	for range maxFormerPaths {
		from, arrived := lastMoveTo(moves, at, left)
		if arrived == 0 && left == 0 {
			break
		}
		created, err := a.lastCreation(ctx, at, arrived, left)
		if err != nil {
			return nil, err
		}

		if left != 0 {
			former := q
			former.Path, former.After, former.Before = at, max(q.After, arrived, max(created, 1)-1), min(cmp.Or(q.Before, left+1), left+1)
			queries = append(queries, former)
		}
		if created != 0 || arrived == 0 {
			break
		}
		at, left = from, arrived
	}
	return queries, nil
}

// moves returns the latest rows of moves and handovers that were not refused, newest first.
func (a *Log) moves(ctx context.Context) (moves []store.AuditRow, err error) {
	for _, q := range []store.AuditQuery{{Operation: "move", Outcome: OutcomeDone}, {Operation: OperationHandover, Outcome: OutcomeDone}} {
		q.Limit = store.MaxAuditRows
		rows, _, err := a.store.Audit(ctx, q)
		if err != nil {
			return nil, err
		}
		moves = append(moves, rows...)
	}
	slices.SortFunc(moves, func(x, y store.AuditRow) int { return cmp.Compare(y.Seq, x.Seq) })
	return moves, nil
}

// lastMoveTo finds the last move before a row that brought something to a path, and returns where that was.
func lastMoveTo(moves []store.AuditRow, path model.Path, before uint64) (from model.Path, seq uint64) {
	for i := range moves {
		m := &moves[i]
		to, err := model.ParsePath(strings.TrimPrefix(m.What, MovedTo))
		rest, inside := to.Below(path)
		if err != nil || !inside || before != 0 && m.Seq >= before {
			continue
		}
		source, _ := model.ParsePath(m.Path) // the node has written it
		if from, err = source.Join(rest); err == nil {
			return from, m.Seq
		}
	}
	return model.Root, 0
}

// lastCreation returns the last row between two others that created a new context at a path, or 0.
func (a *Log) lastCreation(ctx context.Context, path model.Path, after, before uint64) (uint64, error) {
	rows, _, err := a.store.Audit(ctx, store.AuditQuery{After: after, Before: before, Operation: "create", Path: path, Outcome: OutcomeDone, Limit: store.MaxAuditRows})
	for i := range slices.Backward(rows) {
		if rows[i].Path == path.String() && !strings.HasPrefix(rows[i].What, Restored) {
			return rows[i].Seq, err
		}
	}
	return 0, err
}
