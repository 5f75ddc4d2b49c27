// Package journal keeps an append-only stream of bytes in records of the store, so that it is
// replicated and backed up like settings. An append of any size is atomic. It does not know what the
// bytes mean.
package journal

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/store"
)

// Space is the record space of all journals. A journal has its head at HeadPrefix + name, and its
// chunks below name + "/".
const (
	Space      = "broker"
	HeadPrefix = "head/"
)

const (
	chunkBytes       = 512 << 10
	chunksPerCommit  = 4 // other commits wait for each
	deletesPerCommit = 256
	chunkOverhead    = 256     // bytes counted for each record, in addition to its content
	slack            = 4 << 20 // how far a small journal grows before a snapshot replaces it
	maxPreallocated  = 1 << 30 // limits the allocation if a damaged head has a huge size
)

// Store is the record store that holds journals.
type Store interface {
	Records(ctx context.Context, space, prefix string, visit func(key string, value []byte) error) error
	Commit(ctx context.Context, changes []store.Change) error
}

// Stamp says who made the last append.
type Stamp struct {
	Context model.ContextID `json:"context"`
	Epoch   uint64          `json:"epoch"`           // its ordinal
	Mixed   bool            `json:"mixed,omitempty"` // the cluster had a member that does not know journals
}

// head names the range of valid chunks. Writing it completes an append.
type head struct {
	Stamp
	First    uint64 `json:"first"`
	Next     uint64 `json:"next"`
	Snapshot int    `json:"snapshot"` // size of the first append
	Size     int    `json:"size"`
}

// Journal is one stream, for one goroutine.
type Journal struct {
	store   Store
	name    string
	head    head
	garbage []store.Change // pending deletions of chunks outside the valid range
}

// Open reads a journal, which is empty if it does not exist.
func Open(ctx context.Context, s Store, name string) (_ *Journal, content []byte, err error) {
	j := &Journal{store: s, name: name}
	err = s.Records(ctx, Space, j.headKey(), func(_ string, value []byte) error { return json.Unmarshal(value, &j.head) })
	if err != nil {
		return nil, nil, fmt.Errorf("reading the broker's journal: %w", err)
	}

	// Growing the content by appends would take more than twice its size.
	content = slices.Grow(content, min(max(j.head.Size, 0), maxPreallocated))
	next := j.head.First
	err = s.Records(ctx, Space, name+"/", func(key string, value []byte) error {
		if next < j.head.Next && key == j.chunkKey(next) {
			content = append(content, value...)
			next++
		} else {
			j.discard(key)
		}
		return nil
	})
	if err == nil && next != j.head.Next {
		err = model.Errorf(model.KindCorrupt, "the broker's journal lacks chunk %d; remove the broker and create it again", next)
	}
	return j, content, err
}

func (j *Journal) headKey() string { return HeadPrefix + j.name + "/" }

func (j *Journal) chunkKey(n uint64) string { return fmt.Sprintf("%s/%016x", j.name, n) }

func (j *Journal) discard(key string) {
	j.garbage = append(j.garbage, store.DeleteRecord{Space: Space, Key: key})
}

// Stamp returns the stamp of the last append.
func (j *Journal) Stamp() Stamp { return j.head.Stamp }

// WantsSnapshot reports whether the journal has grown enough to be worth replacing by a snapshot.
func (j *Journal) WantsSnapshot() bool { return j.head.Size > 2*j.head.Snapshot+slack }

// Append adds data to the stream, or replaces the stream with it. After an error the append may or
// may not have taken effect, so the next call must be for the same data.
func (j *Journal) Append(ctx context.Context, data []byte, replace bool, by Stamp) error {
	if err := j.deleteGarbage(ctx); err != nil { // an interrupted append may have left chunks with the next keys
		return err
	}
	h := j.head
	if replace {
		h = head{First: h.Next, Next: h.Next, Snapshot: len(data)}
	}
	h.Stamp = by

	var changes []store.Change
	for chunk := range slices.Chunk(data, chunkBytes) {
		changes = append(changes, store.PutRecord{Space: Space, Key: j.chunkKey(h.Next), Value: chunk})
		h.Next++
		h.Size += len(chunk) + chunkOverhead
	}
	encoded, err := json.Marshal(h)
	if err != nil {
		return err
	}
	changes = append(changes, store.PutRecord{Space: Space, Key: j.headKey(), Value: encoded})
	for part := range slices.Chunk(changes, chunksPerCommit) {
		if err := j.store.Commit(ctx, part); err != nil {
			return err
		}
	}

	for n := j.head.First; n < h.First; n++ {
		j.discard(j.chunkKey(n))
	}
	j.head = h
	_ = j.deleteGarbage(ctx) // the next append tries again
	return nil
}

func (j *Journal) deleteGarbage(ctx context.Context) error {
	for len(j.garbage) > 0 {
		n := min(len(j.garbage), deletesPerCommit)
		if err := j.store.Commit(ctx, j.garbage[:n:n]); err != nil {
			return err
		}
		j.garbage = j.garbage[n:]
	}
	return nil
}

// Erase deletes a journal, damaged or not, and its head last.
func Erase(ctx context.Context, s Store, name string) error {
	j := &Journal{store: s, name: name}
	err := s.Records(ctx, Space, name+"/", func(key string, _ []byte) error {
		j.discard(key)
		return nil
	})
	if err != nil {
		return err
	}
	j.discard(j.headKey())
	return j.deleteGarbage(ctx)
}
