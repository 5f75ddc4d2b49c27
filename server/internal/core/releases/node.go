package releases

import (
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"banyan/internal/release/formats"
	"banyan/store"
)

// Node knows the versions that concern one node. It is safe for concurrent use. A nil Node is a new node
// that is not in a cluster.
type Node struct {
	history History
	shared  atomic.Pointer[Version]
}

// NewNode returns a Node for a history, which must include the running version.
func NewNode(history History) *Node { return &Node{history: history} }

// Open returns the Node for a start of this program on a store. Unless the returned changes are empty,
// they must be committed no later than any change of a stored schema.
func Open(ctx context.Context, s *store.Store, program string, now time.Time) (*Node, []store.Change, error) {
	stored, err := Read(ctx, s)
	if err != nil {
		return nil, nil, err
	}

	before := formats.Held()
	n := NewNode(stored.With(Run{Release: Current, Program: program, Since: now.UTC(), OnTrial: before != nil}))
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
var fresh = NewNode(nil)

func (n *Node) orFresh() *Node {
	if n == nil {
		return fresh
	}
	return n
}

// History returns the versions that the node has run. The caller must not change it.
func (n *Node) History() History { return n.orFresh().history }

// AllRun reports whether every member of the cluster runs a release or a later one. During the trial of an
// upgrade, the version before it counts as a member.
func (n *Node) AllRun(r Release) bool {
	v := n.Shared()
	return v == nil || v.Release >= r
}

// The record in which a cluster stores its Version.
const (
	VersionSpace = "cluster"
	VersionKey   = "version"
)

// ClusterRuns is AllRun for any member of a cluster, from its store. It is false until the cluster has
// stored a version, and during a trial.
func ClusterRuns(ctx context.Context, s *store.Store, r Release) bool {
	var v Version
	raw, found, err := s.Record(ctx, VersionSpace, VersionKey)
	if err != nil || !found || json.Unmarshal(raw, &v) != nil {
		return false
	}
	return formats.Held() == nil && v.Release >= r
}

// CanStore reports whether every member knows a setting that the node is about to store by itself. Settings
// that users store are checked by the router's gate.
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

// Shared returns the last version that all members of the cluster ran, or the one before a trial. It
// is nil on a single node that is not on trial, and until a new cluster has stored one.
func (n *Node) Shared() *Version { return n.orFresh().shared.Load() }

// SetShared changes what Shared returns.
func (n *Node) SetShared(v *Version) { n.shared.Store(v) }
