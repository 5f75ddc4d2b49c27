package eventlog

import (
	"slices"

	"banyan/model"
)

const (
	// maxEpochs limits the epochs of one node whose coverage is tracked. A peer that kept inventing
	// epochs would otherwise fill memory.
	maxEpochs = 10_000
	// retainedEpochs is how many of the newest remain after exceeding that. Older epochs are then no
	// longer fetched.
	retainedEpochs = maxEpochs / 2
	// maxLost limits the gaps recorded per epoch of a node.
	maxLost = 10_000
)

// trackedEpochs summarises the tracked epochs of another node.
type trackedEpochs struct {
	count  int
	oldest model.EventSource
}

// openCovered adopts the coverage stored in the newest segment.
func (l *Log) openCovered(covered map[model.EventSource]*coverage) {
	l.covered = covered
	l.written = uint64(len(covered))
	l.tracked = map[model.NodeID]trackedEpochs{}
	for source := range covered {
		l.trackEpoch(source)
	}
}

// trackEpoch counts a new epoch of a node. The caller holds covering.
func (l *Log) trackEpoch(source model.EventSource) {
	known := l.tracked[source.Origin]
	known.count++
	if known.count == 1 || compareSources(source, known.oldest) < 0 {
		known.oldest = source
	}
	l.tracked[source.Origin] = known
	if known.count == maxEpochs+1 {
		l.overLimit = append(l.overLimit, source.Origin)
	}
}

// tooOld reports whether an epoch predates all tracked ones of a node that has many, so that its
// coverage may have been forgotten. The caller holds covering or writing.
func (l *Log) tooOld(source model.EventSource) bool {
	known := l.tracked[source.Origin]
	return known.count >= retainedEpochs && compareSources(source, known.oldest) < 0
}

// forgetOldEpochs drops the coverage of the oldest epochs of nodes that have too many. Their events
// stay under normal retention. The caller holds writing.
func (l *Log) forgetOldEpochs() error {
	for len(l.overLimit) > 0 {
		node := l.overLimit[0]
		var epochs []model.EventSource
		for source := range l.covered {
			if source.Origin == node {
				epochs = append(epochs, source)
			}
		}
		slices.SortFunc(epochs, compareSources)
		old := epochs[:len(epochs)-retainedEpochs]
		if err := l.transaction(func(w *segmentWriter) error {
			for _, source := range old {
				err := w.session.Exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3",
					source.Origin[:], int64(source.Epoch.Ordinal), int64(source.Epoch.Random))
				if err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
		l.covering.Lock()
		for _, source := range old {
			delete(l.covered, source)
			delete(l.counted, source)
		}
		l.tracked[node] = trackedEpochs{retainedEpochs, epochs[len(old)]}
		l.overLimit = l.overLimit[1:]
		l.covering.Unlock()
	}
	return nil
}
