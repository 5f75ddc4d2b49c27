package queues

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/workflows/queues/fifo"
	"banyan/store"
)

// Each queue has a head record at headPrefix + name. The records of package fifo are below name + "/".
const (
	space      = "queues"
	headPrefix = "queue/"
)

// head is written with every commit of a queue. The heads list the queues that have records.
type head struct {
	Last    uint64          `json:"last"`
	Acked   uint64          `json:"acked"`
	Context model.ContextID `json:"context"`
}

// disk reads and writes the records of one queue.
type disk struct {
	env  controller.Env
	id   model.ContextID
	name string // from the ID, so that a new queue at the same path starts empty
}

func diskOf(env controller.Env, id model.ContextID) disk {
	return disk{env, id, fmt.Sprintf("%x-%x", id.Epoch.Random, id.Number)}
}

func (d *disk) load(ctx context.Context) (_ *fifo.Queue, acked uint64, err error) {
	index := fifo.New(d.name)
	raw, found, err := d.env.Store.Record(ctx, space, headPrefix+d.name)
	if err != nil {
		return nil, 0, err
	}
	var h head
	if found && json.Unmarshal(raw, &h) != nil {
		return nil, 0, model.Errorf(model.KindCorrupt, "the queue's head record is damaged")
	}
	index.Resume(h.Last)
	prefix := d.name + "/"
	err = d.env.Store.Records(ctx, space, prefix, func(key string, value []byte) error { return index.Load(key[len(prefix):], value) })
	if err != nil {
		return nil, 0, err
	}
	return index, h.Acked, nil
}

// commit writes records together with other changes, unless the queue has been removed.
func (d *disk) commit(ctx context.Context, writes []fifo.Write, with []store.Change, h head) error {
	raw, err := json.Marshal(h)
	if err != nil {
		return err
	}
	changes := append(make([]store.Change, 0, len(writes)+len(with)+1), store.PutRecord{Space: space, Key: headPrefix + d.name, Value: raw})
	changes = append(changes, with...)
	for _, w := range writes {
		if key := d.name + "/" + w.Key; w.Value == nil {
			changes = append(changes, store.DeleteRecord{Space: space, Key: key})
		} else {
			changes = append(changes, store.PutRecord{Space: space, Key: key, Value: w.Value})
		}
	}
	_, err = d.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Conditions: []store.Condition{{Target: store.ByID(d.id)}}, Changes: changes})
	return err
}

// bodies reads the bodies of messages that are sorted by ID, and visits them in order. It skips
// those that were deleted meanwhile.
func (d *disk) bodies(ctx context.Context, messages []fifo.Message, visit func(m *fifo.Message, body string)) error {
	for len(messages) > 0 {
		// Keys that differ only in their last hexadecimal digit are read with one query.
		n := 1
		for n < len(messages) && messages[n].ID>>4 == messages[0].ID>>4 {
			n++
		}
		wanted, prefix := map[string]*fifo.Message{}, ""
		for i := range n {
			prefix = d.name + "/" + fifo.BodyKey(messages[i].ID)
			wanted[prefix] = &messages[i]
		}
		if n > 1 {
			prefix = prefix[:len(prefix)-1]
		}
		err := d.env.Store.Records(ctx, space, prefix, func(key string, value []byte) error {
			if m := wanted[key]; m != nil {
				visit(m, fifo.Body(value))
			}
			return nil
		})
		if err != nil {
			return err
		}
		messages = messages[n:]
	}
	return nil
}

// checkSpace refuses new messages while they would use the part of the disk that is reserved for
// alerts and settings. Taking and acknowledging go on.
func (d *disk) checkSpace() error {
	if free, size, reserve := eventrecorder.DiskRoom(d.env.Dir); size > 0 && free < reserve {
		return &model.Error{
			Kind: model.KindExhausted, Remedy: "free some disk space",
			Detail: fmt.Sprintf("the node's disk has %d MB left, and the last %d MB are reserved for alerts and settings", free/1e6, reserve/1e6),
		}
	}
	return nil
}

// sweepLoop deletes the records of removed queues. It does so at the start, because a crash may have
// left some, and after each removal.
func (s *service) sweepLoop(ctx context.Context, removed <-chan struct{}) {
	for {
		var retry <-chan time.Time
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil {
			s.env.Log.Warn("the messages of a removed queue were not deleted", "error", err)
			retry = time.After(time.Minute)
		}
		select {
		case <-removed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

func (s *service) sweep(ctx context.Context) error {
	var orphans []disk
	err := s.env.Store.Records(ctx, space, headPrefix, func(_ string, value []byte) error {
		if h := (head{}); json.Unmarshal(value, &h) == nil && s.queue(h.Context) == nil {
			orphans = append(orphans, diskOf(s.env, h.Context))
		}
		return nil
	})
	for _, d := range orphans {
		err = errors.Join(err, d.erase(ctx))
	}
	return err
}

var errEnough = errors.New("enough records for one commit")

// erase deletes all records of a queue, the head last. The commits fail while its context exists.
func (d *disk) erase(ctx context.Context) error {
	for more := true; more; {
		commit := store.Commit{Class: store.ClassEvents, Conditions: []store.Condition{{Target: store.ByID(d.id), Absent: true}}}
		err := d.env.Store.Records(ctx, space, d.name+"/", func(key string, _ []byte) error {
			if commit.Changes = append(commit.Changes, store.DeleteRecord{Space: space, Key: key}); len(commit.Changes) == maxBatch {
				return errEnough
			}
			return nil
		})
		more = errors.Is(err, errEnough)
		if err == nil {
			commit.Changes = append(commit.Changes, store.DeleteRecord{Space: space, Key: headPrefix + d.name})
		} else if !more {
			return err
		}
		if _, err := d.env.Commits.Do(ctx, commit); err != nil {
			return err
		}
	}
	return nil
}
