package releases

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"banyan/model"
	"banyan/store"
)

// The record of the history. Like any record, it is replicated in a cluster and is in backups, and
// the releases that do not know it leave it alone.
const (
	recordSpace = "upgrade"
	historyKey  = "history"
)

// unconfirmedFor is how long a trial can be confirmed by an ordinary start. It is longer than any
// trial takes.
const unconfirmedFor = 24 * time.Hour

// Run is a version that a node has run. Later versions read it as JSON, so fields are only added.
type Run struct {
	Release Release `json:"release"`
	// OrEarlier marks a first run that was not recorded. An earlier release may have created the node.
	OrEarlier bool `json:"or_earlier,omitempty"`
	// Program is the whole version, as `banyan --version` prints it. It is empty if it was not recorded.
	Program string `json:"program,omitempty"`
	// Since is when the node first ran it, or zero if that is not known.
	Since time.Time `json:"since,omitzero"`
	// OnTrial means that the node may still go back to the version before.
	OnTrial bool `json:"on_trial,omitempty"`
}

// History lists the versions that a node has run, beginning with the one that created it.
type History []Run

// Read returns the history of a stored node. For a node of a release that recorded none, it looks at
// the stored schemas, so Records must be committed no later than a change of those.
func Read(ctx context.Context, s *store.Store) (History, error) {
	raw, found, err := s.Record(ctx, recordSpace, historyKey)
	if err != nil {
		return nil, err
	}
	if !found {
		return readUnrecorded(ctx, s)
	}

	var h History
	if err := json.Unmarshal(raw, &h); err != nil {
		return nil, model.Errorf(model.KindCorrupt, "the node's history of versions cannot be read: %w", err)
	}
	return h, nil
}

// Records returns the changes that store the history.
func (h History) Records() []store.Change {
	raw, _ := json.Marshal(h) // it fails only for a year after 9999
	return []store.Change{store.PutRecord{Space: recordSpace, Key: historyKey, Value: raw}}
}

// With returns the history after a version has started. It drops a trial that was not followed by
// an ordinary start of that version, so that the version's changes still count as new at the next
// attempt.
func (h History) With(start Run) History {
	h = slices.DeleteFunc(slices.Clone(h), func(r Run) bool {
		confirmed := !start.OnTrial && r.Program == start.Program && start.Since.Sub(r.Since) < unconfirmedFor
		return r.OnTrial && !confirmed
	})

	if len(h) == 1 && h[0].Release == start.Release && h[0].Program == "" { // the version was not recorded at creation
		h[0].Program = start.Program
	}

	at := slices.IndexFunc(h, func(r Run) bool { return r.Release == start.Release && r.Program == start.Program })
	if at < 0 {
		return append(h, start)
	}
	h[at].OnTrial = false
	return h
}

// Upgraded returns when the node first ran its latest release, or zero if it was created with it.
func (h History) Upgraded() time.Time {
	if len(h) == 0 {
		return time.Time{}
	}
	return h.Reached(h[len(h)-1].Release)
}

// Predates reports whether the node is older than a release, such as "0.5.0".
func (h History) Predates(release string) bool {
	r, _ := Parse(release) // no node is older than a bad one
	return len(h) > 0 && h[0].Release < r
}

// HasRun reports whether the node has run a release, such as "0.5.0".
func (h History) HasRun(release string) bool {
	return slices.ContainsFunc(h, func(run Run) bool { return run.Release.String() == release })
}

// Reached returns when an upgrade brought the node to a release, or past it. That is zero if the node
// was created with it, has not reached it, or did not record when.
func (h History) Reached(r Release) time.Time {
	at := slices.IndexFunc(h, func(run Run) bool { return run.Release >= r })
	if at <= 0 {
		return time.Time{}
	}
	return h[at].Since
}
