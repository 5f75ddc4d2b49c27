package sinks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/workflows/sinks/destination"
)

const (
	// confirmGrace is how long a sink that is being stopped waits for the answers to what it has sent.
	confirmGrace = 2 * time.Second
	digestLength = 16
	// maxAhead keeps a position within the size of a stored record. It is several batches.
	maxAhead = 50_000
)

// digests is a set of record IDs.
type digests map[string]bool

func digestOf(id string) string {
	sum := sha256.Sum256([]byte(id))
	return base64.RawStdEncoding.EncodeToString(sum[:])[:digestLength]
}

func parseDigests(text string) digests {
	set := digests{}
	for ; len(text) >= digestLength; text = text[digestLength:] {
		set[text[:digestLength]] = true
	}
	return set
}

func (d digests) has(id string) bool { return len(d) > 0 && d[digestOf(id)] }

func (d digests) encode() string {
	return strings.Join(slices.Sorted(maps.Keys(d))[:min(len(d), maxAhead)], "")
}

// write sends a batch to the destination, sets aside the records that it refuses, and moves the
// position to next. After an error the position stays, but lists the records that are done, so that
// a retry does not repeat them.
func (r *runner) write(ctx context.Context, next position, records []destination.Record, sourceOf func(int) source) error {
	ahead := parseDigests(r.pos.Ahead)
	due := make([]destination.Record, 0, len(records))
	indexes := make([]int, 0, len(records))
	for i := range records {
		if id := records[i].ID(); !ahead.has(id) && !r.deadLetters.has(id) {
			due = append(due, records[i])
			indexes = append(indexes, i)
		}
	}

	outcome, err := r.deliver(ctx, due)
	stored, asideErr := r.setAside(ctx, due, outcome.Refused, func(i int) source { return sourceOf(indexes[i]) })
	err = cmp.Or(err, asideErr)

	sent := len(due) - len(outcome.Refused)
	if err == nil {
		r.pos = next
		for i := 0; i < len(records) && len(ahead) > 0; i++ {
			delete(ahead, digestOf(records[i].ID()))
		}
	} else {
		sent = len(outcome.Stored)
		for _, i := range slices.Concat(outcome.Stored, stored) {
			ahead[digestOf(due[i].ID())] = true
		}
	}

	r.pos.Ahead = ahead.encode()
	if sent > 0 {
		r.pos.Sent += int64(sent)
		r.pos.LastSent = model.TimeOf(r.Now())
	}
	return err
}

func (r *runner) deliver(ctx context.Context, records []destination.Record) (destination.Outcome, error) {
	if len(records) == 0 || ctx.Err() != nil {
		return destination.Outcome{}, ctx.Err()
	}
	callCtx, cancel := withGrace(ctx, confirmGrace)
	defer cancel()
	return r.writer.Write(callCtx, records)
}

// setAside stores refused records in their order, and returns the indexes of those that it has stored.
func (r *runner) setAside(ctx context.Context, records []destination.Record, refused []destination.Refusal, sourceOf func(int) source) (stored []int, err error) {
	slices.SortFunc(refused, func(a, b destination.Refusal) int { return a.Index - b.Index })
	for _, refusal := range refused {
		record := &records[refusal.Index]
		e := entry{ID: record.ID(), Time: model.TimeOf(r.Now()), Reason: r.redact(refusal.Reason)}
		c := content{Key: record.Key, Source: sourceOf(refusal.Index), record: layouts[r.data].AppendJSON(nil, record)}
		if err = r.deadLetters.add(ctx, e, c); err != nil {
			break
		}
		stored = append(stored, refusal.Index)
	}

	if len(stored) > 0 {
		r.Log.Warn("a sink has set aside records that its destination refuses", "sink", r.context.Path, "count", len(stored), "first", records[stored[0]].ID())
	}
	return stored, err
}
