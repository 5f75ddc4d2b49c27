package router

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"iter"
	"slices"
	"strings"

	"banyan/server/internal/audit"
	"banyan/store"
)

// OpenRow is what is known of a request that has not ended.
func (l *ledger) OpenRow(id store.RequestID) (Kept, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k := l.rows[id]; k != nil {
		return *k, true
	}
	return Kept{}, false
}

// Row is what is known of any request, also for who has given up waiting. An end is on the disk before the request leaves memory, so that it is found in one
// of them in this order.
func (l *ledger) Row(ctx context.Context, id store.RequestID) (Kept, bool, error) {
	if k, open := l.OpenRow(id); open {
		return k, true, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	row, there, err := l.store.LedgerOf(ctx, id)
	return Kept{Ledger: row}, there, err
}

// present is a row of the disk with what only memory has: what it waits for.
func (l *ledger) present(row *store.Ledger) Kept {
	if k, open := l.OpenRow(row.ID); open && !row.Fate.Ended() {
		return k
	}
	return Kept{Ledger: *row}
}

// Behind goes through the requests that follow one, or through all for nil, the newest first: the open ones, or those that have ended as well.
func (l *ledger) Behind(ctx context.Context, last *store.Ledger, ended bool) iter.Seq2[Kept, error] {
	return func(yield func(Kept, error) bool) {
		if ended {
			for row, err := range l.store.LedgerBehind(ctx, last) {
				if !yield(l.present(&row), err) {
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

func (l *ledger) OpenBehind(last *store.Ledger) (open []*Kept) {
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

// newestFirst is the order of lists. Nothing that it looks at changes while a request is known.
func newestFirst(a, b *store.Ledger) int {
	return cmp.Or(cmp.Compare(b.Made, a.Made), bytes.Compare(a.ID[:], b.ID[:]))
}

// Beginning are the requests whose IDs begin with these hexadecimal digits.
func (l *ledger) Beginning(ctx context.Context, digits string) (found []Kept, err error) {
	whole, err := hex.DecodeString(digits[:len(digits)/2*2])
	if err != nil {
		return nil, err
	}
	rows, err := l.store.LedgerBeginning(ctx, whole)
	for i := range rows {
		if strings.HasPrefix(IDText(rows[i].ID), strings.ToLower(digits)) {
			found = append(found, l.present(&rows[i]))
		}
	}
	return found, err
}

// Await waits until a request is not open any more, or ctx ends.
func (l *ledger) Await(ctx context.Context, id store.RequestID) {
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
