package releases

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"banyan/internal/formats"
	"banyan/model"
	"banyan/store"
)

// Node answers what the table means for one node. It is safe for concurrent use. A nil Node is a new
// node that is not in a cluster.
type Node struct {
	rows    []Row
	history History
	shared  atomic.Pointer[Version]
}

// NewNode returns a Node for a history, which must include the running version. rows is Table(), to
// which a test may append.
func NewNode(history History, rows []Row) *Node { return &Node{rows: rows, history: history} }

// Open returns the Node for a start of this program on a store. Unless the returned changes are empty,
// they must be committed no later than any change of a stored schema.
func Open(ctx context.Context, s *store.Store, program string, now time.Time) (*Node, []store.Change, error) {
	stored, err := Read(ctx, s)
	if err != nil {
		return nil, nil, err
	}

	before := formats.Held()
	n := NewNode(stored.With(Run{Release: Current, Program: program, Since: now.UTC(), OnTrial: before != nil}), table)
	if before != nil { // like a cluster with one member that is not upgraded yet
		release, _ := Parse(before.Release) // zero from a release that does not say
		n.SetShared(&Version{Program: before.Program, Kinds: before.Kinds, Release: release})
	}
	if slices.Equal(n.history, stored) {
		return n, nil, nil
	}
	return n, n.history.Records(), nil
}

// fresh is what a nil Node stands for.
var fresh = NewNode(nil, table)

func (n *Node) orFresh() *Node {
	if n == nil {
		return fresh
	}
	return n
}

// History returns the versions that the node has run. The caller must not change it.
func (n *Node) History() History { return n.orFresh().history }

// Keeps reports whether the node keeps the behaviour from before a change. The answer does not change
// while the node runs.
func (n *Node) Keeps(c Change) bool { return n.orFresh().keeps(&table[c]) }

func (n *Node) keeps(r *Row) bool {
	imposed := r.Imposed && n.history.hasRun(r.Release)
	return n.history.predates(r.Release) && !imposed
}

// NewSince returns when an upgrade brought a change to the node, or zero if it has always had it.
func (n *Node) NewSince(c Change) time.Time {
	r := &table[c]
	if r.Restored && !n.History().hasRun(r.Release.previous()) {
		return time.Time{}
	}
	return n.History().Reached(r.Release)
}

// AllCan reports whether every member of the cluster has a change. During the trial of an upgrade, the
// version before it counts as a member.
func (n *Node) AllCan(c Change) bool {
	v := n.Shared()
	return v == nil || v.release() >= table[c].Release
}

// The record in which a cluster stores its Version.
const (
	VersionSpace = "cluster"
	VersionKey   = "version"
)

// ClusterCan is AllCan for any member of a cluster, from its store. It is false until the cluster has
// stored a version, and during a trial.
func ClusterCan(ctx context.Context, s *store.Store, c Change) bool {
	var v Version
	raw, found, err := s.Record(ctx, VersionSpace, VersionKey)
	if err != nil || !found || json.Unmarshal(raw, &v) != nil {
		return false
	}
	return formats.Held() == nil && v.release() >= table[c].Release
}

// CanStore is AllCan for a setting that the node is about to store by itself. Settings that users
// store are checked by the router's gate.
func (n *Node) CanStore(kind, setting string) bool {
	v := n.Shared()
	return v == nil || slices.Contains(v.Kinds[kind], setting)
}

// Version is a version of the program with what it can store. Later versions read it as JSON, so
// fields are only added.
type Version struct {
	Program string              `json:"program"`
	Kinds   map[string][]string `json:"kinds"`             // with their settings
	Release Release             `json:"release,omitempty"` // zero from a release that does not say
}

func (v *Version) release() Release {
	if v.Release == 0 {
		return releaseBySettings(v.Kinds)
	}
	return v.Release
}

// Shared returns the last version that all members of the cluster ran, or the one before a trial. It
// is nil on a single node that is not on trial, and until a new cluster has stored one.
func (n *Node) Shared() *Version { return n.orFresh().shared.Load() }

// SetShared changes what Shared returns.
func (n *Node) SetShared(v *Version) { n.shared.Store(v) }

// EarlierDefaults returns the defaults that the contexts of a kind may keep on this node, by setting.
// There is one set for each release that has changed any, and the oldest comes first. Each set names
// only the settings that this or a later release has changed.
func (n *Node) EarlierDefaults(kind string) (sets []map[string]model.Value) {
	n = n.orFresh()
	var newer Release
	for i := len(n.rows) - 1; i >= 0; i-- {
		r := &n.rows[i]
		appliesToKind := r.Effect == KeptByContext && slices.Contains(r.Kinds, kind)
		if !appliesToKind || r.Imposed && !n.keeps(r) {
			continue
		}

		if r.Release != newer {
			sets = slices.Insert(sets, 0, map[string]model.Value{})
			if len(sets) > 1 {
				maps.Copy(sets[0], sets[1])
			}
			newer = r.Release
		}
		for _, name := range r.Settings {
			sets[0][name] = r.Old
		}
	}
	return sets
}

// InitialSettings returns what a new node stores in its built-in context of a kind.
func InitialSettings(kind string) (settings []store.Setting) {
	for _, r := range table {
		if r.Effect != SetOnNewNodes || !slices.Contains(r.Kinds, kind) {
			continue
		}
		for _, name := range r.Settings {
			settings = append(settings, store.Setting{Name: name, Value: r.New})
		}
	}
	return settings
}
