package checks

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

const (
	windowSpace = "checks-windows"
	// Limits on what a node stores when it stops.
	windowBytes      = 32 << 20
	windowBatchBytes = 1 << 20
	windowSaveTime   = 2 * time.Second
	// windowMaxAge drops the samples of checks that no longer run.
	windowMaxAge = 7 * 24 * time.Hour
)

// windows holds the recent samples of the checks that need them, so that they survive a restart of
// their device. They are stored only when the node stops, since they change with each poll. The
// records are deleted after the next start, because after a later crash they would wrongly imply
// that no samples had arrived since.
type windows struct {
	env    controller.Env
	stored []string // the keys of the records; used by load, then by run

	mu       sync.Mutex
	memories map[Part]*rule.Memory
}

// Memory returns what a check remembers of a device or a row.
func (s *Service) Memory(path model.Path, r *rule.Rule) *rule.Memory {
	if len(r.Windows) == 0 {
		return &rule.Memory{}
	}
	p, w := s.Learned.Part(path, r), &s.windows
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.memories[p] == nil {
		w.memories[p] = &rule.Memory{}
	}
	return w.memories[p]
}

func (w *windows) load(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.env.Store.Records(ctx, windowSpace, "", func(key string, value []byte) error {
		w.stored = append(w.stored, key)
		if p, ok := partOf(key); ok {
			w.memories[p] = rule.Restored(value)
		}
		return nil
	})
}

func (w *windows) all() map[Part]*rule.Memory {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.memories)
}

// run deletes what load has read, forgets the rows that are gone, and stores the rest when ctx ends.
func (w *windows) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := w.deleteStored(ctx); err != nil {
			w.env.Log.Debug("the stored windows of checks cannot be deleted now", "error", err)
			backoff.Sleep(ctx, time.Second)
			continue
		}
		backoff.Sleep(ctx, pruneEvery)
		for p, m := range w.all() {
			if _, row := p.in(w.env.Tree); !row && ctx.Err() == nil && m.Age(model.TimeOf(w.env.Now())) > pruneEvery {
				w.mu.Lock()
				delete(w.memories, p)
				w.mu.Unlock()
			}
		}
	}

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), windowSaveTime)
	defer cancel()
	if err := w.save(last); err != nil {
		w.env.Log.Warn("some windows of checks were not stored, and will begin anew", "error", err)
	}
	return nil
}

func (w *windows) deleteStored(ctx context.Context) error {
	for len(w.stored) > 0 {
		var changes []store.Change
		for _, key := range w.stored[:min(len(w.stored), learnedBatch)] {
			changes = append(changes, store.DeleteRecord{Space: windowSpace, Key: key})
		}
		if _, err := w.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
		w.stored = w.stored[len(changes):]
	}
	return nil
}

// save stores as many windows as its limits allow, the shortest first. Short windows belong to
// checks that detect a change, which would otherwise miss it permanently.
func (w *windows) save(ctx context.Context) error {
	memories, now := w.all(), model.TimeOf(w.env.Now())
	sizes := map[Part]int{}
	for p, m := range memories {
		if m.Age(now) <= windowMaxAge {
			sizes[p] = m.Len()
		}
	}

	var changes []store.Change
	batch, total := 0, 0
	parts := slices.SortedFunc(maps.Keys(sizes), func(a, b Part) int { return sizes[a] - sizes[b] })
	for i, p := range parts {
		if key, data := p.key(), memories[p].Save(); data != nil && len(key) <= store.MaxRecordKeyBytes && len(data) <= store.MaxRecordBytes {
			changes = append(changes, store.PutRecord{Space: windowSpace, Key: key, Value: data})
			batch += len(data)
		}

		full := len(changes) >= learnedBatch || batch >= windowBatchBytes
		last := i == len(parts)-1
		if len(changes) == 0 || !full && !last {
			continue
		}

		total += batch
		if total > windowBytes {
			return model.Errorf(model.KindExhausted, "they have more than %d bytes", windowBytes)
		}
		if _, err := w.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
		changes = nil
		batch = 0
	}
	return nil
}
