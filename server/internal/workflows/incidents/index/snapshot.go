package index

import (
	"cmp"
	"slices"
	"sync"

	"banyan/model"
	"banyan/server/internal/workflows/incidents/timeline"
)

// Snapshot holds all incidents at one time. It is immutable.
type Snapshot struct {
	// ByID has each incident once for every route by which it is mounted, the shortest first.
	ByID map[string][]*Stored
	// Own are the incidents that live at this node, oldest first.
	Own []*Stored
	// Folders are the contexts that hold the incidents of a node or a tenant.
	Folders []model.Path
	// Policies are those of this node and of its tenants, in the order of their paths.
	Policies []model.Path

	including map[string][]*Stored
	byAlert   func() map[string][]*Stored
}

func newSnapshot(all []*Stored, folders []model.Path) *Snapshot {
	slices.SortFunc(all, func(a, b *Stored) int {
		return cmp.Or(cmp.Compare(a.Tier(), b.Tier()), cmp.Compare(a.OpenedAt, b.OpenedAt), a.Context.Path.Compare(b.Context.Path))
	})
	renameDuplicates(all)

	s := &Snapshot{ByID: make(map[string][]*Stored, len(all)), Folders: folders, including: map[string][]*Stored{}}
	for _, in := range all {
		s.ByID[in.ID] = append(s.ByID[in.ID], in)
		if in.Tier() == 0 {
			s.Own = append(s.Own, in)
		}
		for _, id := range in.Includes {
			s.including[id] = append(s.including[id], in)
		}
	}

	s.byAlert = sync.OnceValue(func() map[string][]*Stored {
		byAlert := map[string][]*Stored{}
		for _, in := range all {
			for _, m := range in.Members {
				byAlert[m.ID] = append(byAlert[m.ID], in)
			}
		}
		return byAlert
	})
	return s
}

// renameDuplicates gives new IDs to mounted incidents that share one with a different incident. IDs
// are random, so only a faulty or hostile node repeats one. That node must not get the notes that
// are meant for the other incident.
func renameDuplicates(all []*Stored) {
	first := make(map[string]*Stored, len(all))
	contested := map[string]bool{}
	for _, in := range all {
		if other := first[in.ID]; other == nil {
			first[in.ID] = in
		} else if other.Context.ID != in.Context.ID {
			contested[in.ID] = true
		}
	}

	for i, in := range all {
		if contested[in.ID] && in.Tier() > 0 {
			renamed := *in
			renamed.ID += "-" + timeline.Digest(in.Context.ID)
			all[i] = &renamed
		}
	}
}

// WithAlert returns the incidents that name an alert's ID.
func (s *Snapshot) WithAlert(id string) []*Stored { return s.byAlert()[id] }

// Including returns the incidents into which one was merged.
func (s *Snapshot) Including(id string) []*Stored {
	return slices.DeleteFunc(slices.Clone(s.including[id]), func(parent *Stored) bool { return !s.Reaches(parent, id) })
}

// Reaches reports whether an incident is in the tree of another's node, which may then include it.
func (s *Snapshot) Reaches(parent *Stored, id string) bool {
	return slices.ContainsFunc(s.ByID[parent.ID], func(above *Stored) bool {
		return slices.ContainsFunc(s.ByID[id], func(in *Stored) bool { return above.Root.Contains(in.Context.Path) })
	})
}

// Family returns an incident and all that it includes, directly or not. choose returns the route to
// use for an ID, or nil to leave that incident out.
func (s *Snapshot) Family(head *Stored, choose func(id string) *Stored) []*Stored {
	family, listed := []*Stored{head}, map[string]bool{head.ID: true}
	for i := 0; i < len(family); i++ {
		for _, id := range family[i].Includes {
			if listed[id] || !s.Reaches(family[i], id) {
				continue
			}
			listed[id] = true
			if in := choose(id); in != nil {
				family = append(family, in)
			}
		}
	}
	return family
}

// Nearest returns an incident by its shortest route, or nil.
func (s *Snapshot) Nearest(id string) *Stored {
	if routes := s.ByID[id]; len(routes) > 0 {
		return routes[0]
	}
	return nil
}
