package store

import (
	"slices"

	"banyan/model"
)

const (
	// maxStarts limits the epochs of one node whose coverage is tracked. A peer that kept inventing
	// epochs would otherwise fill memory.
	maxStarts = 10_000
	// keptStarts is how many of the newest remain after exceeding that. Older epochs are then no
	// longer fetched.
	keptStarts = maxStarts / 2
	// maxLost limits the gaps recorded per epoch of a node.
	maxLost = 10_000
)

// knownStarts summarises the tracked epochs of another node.
type knownStarts struct {
	count  int
	oldest model.EventSource
}

// openCovered adopts the coverage stored in the newest segment.
func (l *EventLog) openCovered(covered map[model.EventSource]*coverage) {
	l.covered = covered
	l.written = uint64(len(covered))
	l.starts = map[model.NodeID]knownStarts{}
	for source := range covered {
		l.learnStart(source)
	}
}

// learnStart counts a new epoch of a node. The caller holds covering.
func (l *EventLog) learnStart(of model.EventSource) {
	known := l.starts[of.Origin]
	known.count++
	if known.count == 1 || compareSources(of, known.oldest) < 0 {
		known.oldest = of
	}
	l.starts[of.Origin] = known
	if known.count == maxStarts+1 {
		l.crowded = append(l.crowded, of.Origin)
	}
}

// tooOld reports whether an epoch predates all tracked ones of a node that has many, so that its
// coverage may have been forgotten. The caller holds covering or writing.
func (l *EventLog) tooOld(of model.EventSource) bool {
	known := l.starts[of.Origin]
	return known.count >= keptStarts && compareSources(of, known.oldest) < 0
}

// forgetStarts drops the coverage of the oldest epochs of nodes that have too many. Their events
// stay under normal retention. The caller holds writing.
func (l *EventLog) forgetStarts() error {
	for len(l.crowded) > 0 {
		node := l.crowded[0]
		var starts []model.EventSource
		for source := range l.covered {
			if source.Origin == node {
				starts = append(starts, source)
			}
		}
		slices.SortFunc(starts, compareSources)
		old := starts[:len(starts)-keptStarts]
		if err := l.transaction(func(w *segmentWriter) error {
			for _, of := range old {
				err := w.session.exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3",
					of.Origin[:], int64(of.Epoch.Ordinal), int64(of.Epoch.Random))
				if err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
		l.covering.Lock()
		for _, of := range old {
			delete(l.covered, of)
			delete(l.counted, of)
		}
		l.starts[node] = knownStarts{keptStarts, starts[len(old)]}
		l.crowded = l.crowded[1:]
		l.covering.Unlock()
	}
	return nil
}
