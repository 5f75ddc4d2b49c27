package history

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
)

const (
	// spaceRemarks has a record for each series that has a remark, by its context's ID and its name.
	spaceRemarks = "history-remarks"
	maxRemarks   = 50_000
	// maxRemarkSpans bounds each list of a remark.
	maxRemarkSpans = 16
)

// remark is what a series' rollups or its copy cannot show. Its lists are replaced, never changed.
type remark struct {
	// SameTime lists, in order, the stretches in which readings that share a time were all kept. Each
	// lasts until the end of a day, so that the record is rarely written.
	SameTime [][2]int64 `json:"same_time,omitempty"`
	Units    *copyUnits `json:"units,omitempty"`
}

// remarks holds the remarks of this node's series and copies. It is safe for concurrent use.
type remarks struct {
	changed chan struct{}

	mu      sync.RWMutex // guards the fields below
	all     map[string]remark
	unsaved map[string]bool
}

var _ archive.Remarks = (*remarks)(nil)

func remarkKey(key archive.Key) string { return key.Context.String() + "/" + key.Name }

func (r *remarks) of(key archive.Key) remark {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if len(r.all) == 0 {
		return remark{}
	}
	return r.all[remarkKey(key)]
}

// update changes a remark, and has it stored if change reports true.
func (r *remarks) update(key archive.Key, change func(*remark) bool) {
	name := remarkKey(key)
	r.mu.Lock()
	defer r.mu.Unlock()
	now, known := r.all[name]
	if (known || len(r.all) < maxRemarks) && change(&now) {
		r.all[name], r.unsaved[name] = now, true
		controller.Signal(r.changed)
	}
}

// NoteSameTime implements archive.Remarks.
func (r *remarks) NoteSameTime(key archive.Key, from, until int64) {
	r.update(key, func(now *remark) bool {
		if slices.ContainsFunc(now.SameTime, func(s [2]int64) bool { return s[0] <= from && until <= s[1] }) {
			return false
		}
		added, others := [2]int64{from, (until + archive.Day - 1) / archive.Day * archive.Day}, [][2]int64{}
		for _, s := range now.SameTime {
			if s[0] <= added[1] && added[0] <= s[1]+archive.Hour {
				added = [2]int64{min(s[0], added[0]), max(s[1], added[1])}
			} else {
				others = append(others, s)
			}
		}
		at, _ := slices.BinarySearchFunc(others, added, func(a, b [2]int64) int { return int(a[0] - b[0]) })
		now.SameTime = slices.Insert(others, at, added)
		if len(now.SameTime) > maxRemarkSpans {
			now.SameTime[1][0], now.SameTime = now.SameTime[0][0], now.SameTime[1:]
		}
		return true
	})
}

// SameTime implements archive.Remarks.
func (r *remarks) SameTime(key archive.Key, from, until int64) int64 {
	for _, s := range r.of(key).SameTime {
		if s[0] < until && from < s[1] {
			return max(from, s[0])
		}
	}
	return 0
}

func (h *History) loadRemarks(ctx context.Context) error {
	h.remarks.mu.Lock()
	defer h.remarks.mu.Unlock()
	return h.cfg.Store.Records(ctx, spaceRemarks, "", func(name string, value []byte) error {
		var stored remark
		if json.Unmarshal(value, &stored) == nil {
			h.remarks.all[name] = stored
		}
		return nil
	})
}

// runRemarks stores the remarks that have changed, since the archive cannot wait for a commit.
func (h *History) runRemarks(ctx context.Context) error {
	for {
		select {
		case <-h.remarks.changed:
		case <-ctx.Done():
			return nil
		}
		for part := range slices.Chunk(h.remarks.takeUnsaved(), formerPerCommit) {
			for stored := false; !stored; {
				_, err := h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: part})
				if stored = err == nil; !stored && !backoff.Sleep(ctx, time.Minute) {
					return nil
				}
			}
		}
	}
}

func (r *remarks) takeUnsaved() (changes []store.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name := range r.unsaved {
		value, _ := json.Marshal(r.all[name]) // it has only texts and numbers
		changes = append(changes, store.PutRecord{Space: spaceRemarks, Key: name, Value: value})
	}
	clear(r.unsaved)
	return changes
}
