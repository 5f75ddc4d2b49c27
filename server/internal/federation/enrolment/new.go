package enrolment

import (
	"context"

	"banyan/model"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
)

// Enrolment makes links: by invitation, by joining, and by recovery.
type Enrolment struct {
	*links.Links
	shelf      *offsite.KeptShelf
	rotateRoot func(ctx context.Context, who, why string) error
	recoveries recoveries
	hashes     invitedHashes
	cached     reusableCache

	// HasHistory reports whether this node has copied history from below a path. It must be set
	// before the node runs.
	HasHistory func(ctx context.Context, below model.Path) (bool, error)
	// IsNamed reports whether a setting of this node names a path, or one below it. It must be set too.
	IsNamed func(model.Path) bool
}

// New returns the enrolment part of a node's federation module. rotateRoot replaces the node's root
// CA.
func New(l *links.Links, shelf *offsite.KeptShelf, rotateRoot func(ctx context.Context, who, why string) error) *Enrolment {
	e := &Enrolment{Links: l, shelf: shelf, rotateRoot: rotateRoot}
	e.recoveries.open = make(map[string]*openRecovery)
	return e
}
