package router

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"iter"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/store"
)

// OpenRow returns an unfinished request.
func (l *requestQueue) OpenRow(id store.RequestID) (Kept, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k := l.rows[id]; k != nil {
		return *k, true
	}
	return Kept{}, false
}

// Row returns any request, even if ctx has been cancelled. It reads memory before the disk: a
// request leaves memory only after its end is on disk, so this order cannot miss it.
func (l *requestQueue) Row(ctx context.Context, id store.RequestID) (Kept, bool, error) {
	if k, open := l.OpenRow(id); open {
		return k, true, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	row, there, err := l.store.LedgerOf(ctx, id)
	return Kept{Ledger: row}, there, err
}

// withWaitReason adds to a stored row what is only in memory: why it is waiting.
func (l *requestQueue) withWaitReason(row *store.Ledger) Kept {
	if k, open := l.OpenRow(row.ID); open && !row.Fate.Ended() {
		return k
	}
	return Kept{Ledger: *row}
}

// Behind iterates over the requests after last, or all if last is nil, newest first. It includes
// finished ones if ended is set.
func (l *requestQueue) Behind(ctx context.Context, last *store.Ledger, ended bool) iter.Seq2[Kept, error] {
	return func(yield func(Kept, error) bool) {
		if ended {
			for row, err := range l.store.LedgerBehind(ctx, last) {
				if !yield(l.withWaitReason(&row), err) {
					return
				}
			}
			return
		}
		for _, k := range l.OpenBehind(last) {
			if !yield(*k, nil) {
				return
			}
		}
	}
}

// OpenBehind returns the unfinished requests after last, or all if last is nil, newest first.
func (l *requestQueue) OpenBehind(last *store.Ledger) (open []*Kept) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.rows {
		if last == nil || newestFirst(&k.Ledger, last) > 0 {
			open = append(open, k)
		}
	}
	slices.SortFunc(open, func(a, b *Kept) int { return newestFirst(&a.Ledger, &b.Ledger) })
	return open
}

// newestFirst orders lists of requests, by fields that never change.
func newestFirst(a, b *store.Ledger) int {
	return cmp.Or(cmp.Compare(b.Made, a.Made), bytes.Compare(a.ID[:], b.ID[:]))
}

// Beginning returns the requests whose IDs start with the given hexadecimal digits.
func (l *requestQueue) Beginning(ctx context.Context, digits string) (found []Kept, err error) {
	whole, err := hex.DecodeString(digits[:len(digits)/2*2])
	if err != nil {
		return nil, err
	}
	rows, err := l.store.LedgerBeginning(ctx, whole)
	for i := range rows {
		if strings.HasPrefix(IDText(rows[i].ID), strings.ToLower(digits)) {
			found = append(found, l.withWaitReason(&rows[i]))
		}
	}
	return found, err
}

// Await waits until a request has finished or ctx ends.
func (l *requestQueue) Await(ctx context.Context, id store.RequestID) {
	for {
		l.mu.Lock()
		open, changed := l.rows[id] != nil, l.changed
		l.mu.Unlock()
		if !open {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// OpenFor returns the unfinished requests that are addressed to a path at or below a mount point.
func (l *requestQueue) OpenFor(point model.Path) []*Kept {
	return slices.DeleteFunc(l.OpenBehind(nil), func(k *Kept) bool {
		path, err := model.ParsePath(k.Path)
		return err != nil || !point.Contains(path)
	})
}
