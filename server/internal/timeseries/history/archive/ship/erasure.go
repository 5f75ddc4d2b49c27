package ship

import (
	"context"
	"encoding/hex"
	"math"
	"slices"
	"sort"
	"strings"
)

const (
	// An erasure's Key is erasureMark followed by the sorted identities in hex. It is stored
	// permanently, so it must reveal no names. Older members pass it on, and delete nothing.
	erasureMark  = "erase:"
	identityText = 2 * 16
	// erasureFrames is how many of the newest frames an erasure rewrites. It drops the older ones, and
	// a member that needs those must sweep.
	erasureFrames = 32
)

// Erasure returns the deletion of whole series, which leaves neither a gap nor their keys.
func Erasure(identities [][16]byte) Deletion {
	texts := make([]string, len(identities))
	for i := range identities {
		texts[i] = hex.EncodeToString(identities[i][:])
	}
	slices.Sort(texts)
	return Deletion{Key: erasureMark + strings.Join(texts, ""), From: 1, Until: math.MaxInt64}
}

// IsErasure reports whether Erasure made the deletion.
func (d *Deletion) IsErasure() bool { return strings.HasPrefix(d.Key, erasureMark) }

// Erases reports whether an erasure includes a series.
func (d *Deletion) Erases(identity [16]byte) bool {
	list := d.Key[len(erasureMark):]
	wanted := hex.EncodeToString(identity[:])
	_, found := sort.Find(len(list)/identityText, func(i int) int { return strings.Compare(wanted, list[i*identityText:][:identityText]) })
	return found
}

func (l *Log) erases(d *Deletion, key string) bool {
	return d.IsErasure() && strings.HasPrefix(key, "/") && d.Erases(l.cfg.Series.Identity(key))
}

func (l *Log) withoutErased(d *Deletion, parts []Part) []Part {
	return slices.DeleteFunc(parts, func(p Part) bool { return l.erases(d, p.Key) })
}

// eraseFromLog removes erased series from earlier deletions and frames. The gate is held.
func (l *Log) eraseFromLog(ctx context.Context, tx SQL, d *Deletion) error {
	for _, earlier := range l.deletions {
		if l.erases(d, earlier.Key) {
			if _, err := tx.ExecContext(ctx, "UPDATE replica_deletions SET key = '' WHERE stamp = ?", earlier.Stamp); err != nil {
				return err
			}
		}
	}

	l.logBytes.Store(0)
	const dropOld = `DELETE FROM replica_frames AS f WHERE stamp <= ? AND id <= (SELECT max(id) FROM replica_frames) - ?
		AND NOT EXISTS (SELECT 1 FROM replica_synced s WHERE s.run = f.run AND s.number < f.number)`
	if _, err := tx.ExecContext(ctx, dropOld, d.Stamp, erasureFrames); err != nil {
		return err
	}

	var frames []Frame
	var f Frame
	err := eachRow(ctx, tx, "SELECT run, number, data FROM replica_frames WHERE stamp <= ?", []any{d.Stamp}, []any{&f.Run, &f.Number, &f.Data}, func() bool {
		frames = append(frames, f)
		return true
	})
	for i := 0; i < len(frames) && err == nil; i++ {
		err = l.eraseFromFrame(ctx, tx, d, &frames[i])
	}
	return err
}

func (l *Log) eraseFromFrame(ctx context.Context, tx SQL, d *Deletion, f *Frame) error {
	c, _ := decodeContent(f.Data) // a damaged one has no parts
	had := len(c.Parts)
	if c.Parts = l.withoutErased(d, c.Parts); len(c.Parts) == had {
		return nil
	}
	data, err := encodeContent(&c)
	if err == nil {
		_, err = tx.ExecContext(ctx, "UPDATE replica_frames SET data = coalesce(?, x'') WHERE run = ? AND number = ?", data, f.Run, f.Number)
	}
	return err
}
