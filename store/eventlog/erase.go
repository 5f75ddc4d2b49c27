package eventlog

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlite"
)

// ErasureSpace is the record space with each Erasure in JSON. A changed one needs a new key.
const ErasureSpace = "event-erasures"

// Erasure orders every log of a node, on all members of a cluster, to blank some events on disk. They
// keep only their numbers, times and severities. Damaged segments are left as they are.
type Erasure struct {
	Contexts []model.ContextID `json:"contexts,omitempty"`
	Nodes    []model.NodeID    `json:"nodes,omitempty"` // with all their contexts
	// Through spares the events that arrive later, since a restore or a new link can bring the IDs back.
	Through model.Time `json:"through"`
}

// erasureInterval is how often Maintain looks for erasures.
const erasureInterval = 30 * time.Second

// blankContext is the number in the context ID of a blanked event, which no context has.
const blankContext = math.MaxInt64

// erasures is the union of the stored erasures: the last key to erase, by context or by node.
type erasures struct {
	keys     []string
	contexts map[model.ContextID]model.EventKey
	nodes    map[model.NodeID]model.EventKey
}

// through returns the key up to which the events of a context are to be blanked, or 0.
func (e *erasures) through(id model.ContextID) model.EventKey {
	if e == nil || id.Number == blankContext {
		return 0
	}
	return max(e.contexts[id], e.nodes[id.Node])
}

// concern reports whether a dictionary has a context whose events after a key are to be blanked.
func (e *erasures) concern(words []string, after model.EventKey) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		id, err := sqlite.DecodeID([]byte(word))
		return err == nil && e.through(id) > after
	})
}

// IsErased reports whether the events of a context are blank, or are about to be.
func (l *Log) IsErased(id model.ContextID) bool {
	return id.Number == blankContext || l.erasures.Load().through(id) != 0
}

// LoadErasures brings IsErased up to date, and has the next Maintain carry them out.
func (l *Log) LoadErasures(ctx context.Context) error {
	l.erasedAt.Store(0)
	_, err := l.loadErasures(ctx)
	return err
}

// loadErasures returns the same pointer as long as the records are the same.
func (l *Log) loadErasures(ctx context.Context) (*erasures, error) {
	known := l.erasures.Load()
	var keys []string
	err := l.store.Records(ctx, ErasureSpace, "", func(key string, _ []byte) error {
		keys = append(keys, key)
		return nil
	})
	if err != nil || known != nil && slices.Equal(keys, known.keys) {
		return known, err
	}

	all := &erasures{contexts: map[model.ContextID]model.EventKey{}, nodes: map[model.NodeID]model.EventKey{}}
	err = l.store.Records(ctx, ErasureSpace, "", func(key string, value []byte) error {
		var one Erasure
		err := json.Unmarshal(value, &one)
		all.keys = append(all.keys, key)
		for _, id := range one.Contexts {
			all.contexts[id] = max(all.contexts[id], model.EventKeyAt(one.Through))
		}
		for _, node := range one.Nodes {
			all.nodes[node] = max(all.nodes[node], model.EventKeyAt(one.Through))
		}
		return err
	})
	if err == nil {
		l.erasures.CompareAndSwap(known, all) // a concurrent reader may have newer ones
	}
	return all, err
}

// erase carries the erasures out, unless it has done so within an interval.
func (l *Log) erase(ctx context.Context, interval time.Duration) error {
	if time.Since(time.Unix(0, l.erasedAt.Load())) < interval {
		return nil
	}
	l.erasedAt.Store(time.Now().UnixNano())
	all, err := l.loadErasures(ctx)
	if err != nil || len(all.keys) == 0 {
		return err
	}

	l.writing.Lock()
	if l.active != nil && all.concern(slices.Collect(maps.Keys(l.active.ids)), l.active.begin.Key) {
		err = l.sealActive(ctx)
	}
	l.writing.Unlock()
	err = errors.Join(err, l.compactAll(ctx))

	for _, s := range l.segmentList() {
		err = errors.Join(err, l.inBackground(ctx, func() error { return l.rewrite(ctx, s, all) }))
	}
	return err
}

// rewrite replaces a compacted segment that has erased events by one in which they are blank.
func (l *Log) rewrite(ctx context.Context, s *segment, all *erasures) error {
	if s.erased == all || s.blocks.Load() == nil || s.partlyDamaged() {
		return nil
	}
	group := []*segment{s}
	words, err := s.loadWords(ctx)
	if err == nil && all.concern(words, s.begin.Key) {
		err = l.merge(ctx, group, all)
	}
	if errors.Is(err, errMergeLater) || l.indexOfGroup(group) < 0 { // it is being read, or was replaced or dropped
		return nil
	}
	if err == nil || isUnreadable(err) {
		s.erased = all
	}
	return err
}

// blank empties a row if it is erased, and gives it words of the new dictionary.
func (m *mergedRows) blank(r *columnar.Row, from *dictionary) (blanked bool, err error) {
	if m.erased == nil {
		return false, nil
	}
	var e model.Event
	if err := from.resolve(&e, r.Context, r.Source, r.Name); err != nil || model.EventKey(r.Key) > m.erased.through(e.Context) {
		return false, err
	}

	e.Context.Number = blankContext
	r.Message, r.Header, r.Fields = nil, nil, nil
	if r.Context, err = m.to.id(string(sqlite.EncodeID(e.Context))); err != nil {
		return false, err
	}
	r.Name, err = m.to.id("erased")
	r.Source = r.Name
	return true, err
}
