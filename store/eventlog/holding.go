package eventlog

import (
	"database/sql"
	"slices"

	"banyan/model"
	"banyan/store"
	"banyan/store/internal/extent"
)

// Holding says which events a log has, by their keys. The members of a cluster agree on keys, so
// they can compare holdings although their files begin and end at different events.
type Holding struct {
	After   model.EventKey `json:"after"` // retention has dropped the events up to here
	Through model.EventKey `json:"through"`
	// Lost lists the first and last key of each range whose files are missing or damaged.
	Lost [][2]uint64 `json:"lost,omitempty"`
}

func (h *Holding) lost() numberSet {
	var spans []span
	for _, keys := range h.Lost {
		spans = append(spans, span{keys[0], keys[1]})
	}
	return union(spans)
}

// Supplies returns the key of the newest event that this log has and the other has lost, or 0.
func (h *Holding) Supplies(other *Holding) model.EventKey {
	if h.Through <= h.After {
		return 0
	}
	both := other.lost().within(uint64(h.After)+1, uint64(h.Through)).without(h.lost())
	if len(both) == 0 {
		return 0
	}
	return model.EventKey(both[len(both)-1].last)
}

// Holding checks that the log's files are still there, and returns what it has.
func (l *Log) Holding() Holding {
	l.mu.RLock()
	listed := slices.Clone(l.segments)
	l.mu.RUnlock()
	gone := map[*segment]bool{}
	for _, s := range listed {
		if isGone(s.file) {
			gone[s] = true
		}
	}

	l.mu.RLock() // retention takes a segment off the list before it removes the file
	defer l.mu.RUnlock()
	h := Holding{After: l.keptAfter.Key, Through: l.Last()}
	var lost []span
	for i, s := range l.segments {
		end := h.Through
		if i+1 < len(l.segments) {
			end = l.segments[i+1].begin.Key
		}
		damaged := s.unreadable || gone[s] || s.partlyDamaged()
		if damaged && s.begin.Key < end {
			lost = append(lost, span{uint64(s.begin.Key) + 1, uint64(end)})
		}
	}
	for _, s := range union(lost).without(numberSet{{0, uint64(h.After)}}) {
		h.Lost = append(h.Lost, [2]uint64{s.first, s.last})
	}
	return h
}

// putKept stores how far retention has come in a replicated log. The row names the applied entry,
// because older versions apply entries and drop segments without updating it.
func (w *segmentWriter) putKept(applied store.Stamp, after *extent.Counters) error {
	if applied.Index == 0 || after == nil {
		return nil
	}
	raw := extent.AppendCounters(extent.AppendFixed(nil, applied.Index), after)
	return w.session.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES ('kept_after', ?1)", raw)
}

// loadKept reads what putKept stored. The applied entry must have been loaded first.
func (w *segmentWriter) loadKept() error {
	return w.session.Query(func(rows *sql.Rows) error {
		var raw []byte
		err := rows.Scan(&raw)
		if r := extent.FixedReader(raw); len(r) == 8+len(extent.AppendCounters(nil, &extent.Counters{})) && r.Next() == w.applied.Index {
			w.keptAfter = new(r.Counters())
		}
		return err
	}, "SELECT value FROM meta WHERE key = 'kept_after'")
}
