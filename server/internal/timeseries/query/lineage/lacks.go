package lineage

import (
	"iter"
	"slices"
	"strings"

	"banyan/model"
)

// Kind says why an input is missing.
type Kind uint8

// The kinds, from the one that says most about an outage to the one that says least.
const (
	Unanswered Kind = iota // its node does not answer
	Gap                    // its history is incomplete, or its recording rule holds it back
	Failed                 // it has no good value now, as when its device is down, but has not ended
)

// Lack is an input that was missing from the computation of a result.
type Lack struct {
	Kind   Kind
	Reason string     // of a Gap
	Path   model.Path // the input's context; the root if the caller may not know it
	// Absence is set if the result is there because the input is not, as with absent().
	Absence bool
	// OnlyAdds is set if, in addition, the missing input cannot be the reason that a series is not in the result.
	OnlyAdds bool
}

func (l Lack) isLike(other Lack) bool {
	return l.Kind == other.Kind && l.Absence == other.Absence && l.OnlyAdds == other.OnlyAdds
}

// Lacks says which inputs each series of a result lacks, whether or not it is in the result. For
// each pattern it keeps one example of each kind. The zero value and nil lack nothing.
type Lacks struct {
	shapes map[string]*shape
	kinds  [Failed + 1]bool
}

// shape holds the patterns that know the same set of labels, indexed by the values of those.
type shape struct {
	names   []string
	entries map[string][]entry
}

type entry struct {
	pattern Pattern
	Lack
}

// Add notes that the series which match a pattern lack an input.
func (l *Lacks) Add(p Pattern, lack Lack) {
	names := p.names()
	id := strings.Join(names, unknown)
	if l.shapes == nil {
		l.shapes = map[string]*shape{}
	}
	if l.shapes[id] == nil {
		l.shapes[id] = &shape{names, map[string][]entry{}}
	}
	l.kinds[lack.Kind] = true

	s, key := l.shapes[id], keyOf(p.labels, names)
	list := s.entries[key]
	i := slices.IndexFunc(list, func(e entry) bool { return e.isLike(lack) && e.pattern.equal(p) })
	if i < 0 {
		s.entries[key] = append(list, entry{p, lack})
	} else if compare(lack, list[i].Lack) < 0 {
		list[i].Lack = lack
	}
}

// AddInput notes that a series of the route's selector is lacking. Without a route, all series lack it.
func (l *Lacks) AddInput(r *Route, input Pattern, lack Lack) {
	if r == nil {
		r = &Route{steps: []step{everything}}
	}
	lack.OnlyAdds = !lack.Absence && r.showsAbsence(false) && r.monotone
	lack.Absence = r.showsAbsence(lack.Absence)
	l.Add(r.follow(input), lack)
}

// AddUnknown is AddInput for series that were never stored, and of which only some labels are known. They
// matter only where series are mixed. Elsewhere the pattern would wrongly match their stored siblings.
func (l *Lacks) AddUnknown(r *Route, inputs Pattern, lack Lack) {
	if r == nil || r.mixes {
		l.AddInput(r, inputs, lack)
	}
}

// compare orders the most informative lack first. The order does not depend on which node answers first.
func compare(a, b Lack) int {
	if a.Kind != b.Kind {
		return int(a.Kind) - int(b.Kind)
	}
	if a.Path != b.Path {
		return a.Path.Compare(b.Path)
	}
	return strings.Compare(a.Reason, b.Reason)
}

// Of returns what the series with these labels lacks, in the order of the kinds.
func (l *Lacks) Of(labels map[string]string) (found []Lack) {
	if l == nil {
		return nil
	}

	for _, s := range l.shapes {
		for _, e := range s.entries[keyOf(labels, s.names)] {
			if e.pattern.Matches(labels) {
				found = append(found, e.Lack)
			}
		}
	}
	slices.SortFunc(found, compare)
	return found
}

// Determined returns the labels of the series that lack an input and whose labels are all known.
func (l *Lacks) Determined() (found []map[string]string) {
	for e := range l.all() {
		if p := e.pattern; p.complete && len(p.names()) == len(p.labels) && !e.OnlyAdds {
			found = append(found, p.labels)
		}
	}
	return found
}

// Has reports whether any series lacks an input in this way.
func (l *Lacks) Has(kind Kind) bool { return l != nil && l.kinds[kind] }

// Empty reports whether no series lacks anything.
func (l *Lacks) Empty() bool { return l == nil || len(l.shapes) == 0 }

func (l *Lacks) all() iter.Seq[entry] {
	return func(yield func(entry) bool) {
		if l == nil {
			return
		}
		for _, s := range l.shapes {
			for _, list := range s.entries {
				for _, e := range list {
					if !yield(e) {
						return
					}
				}
			}
		}
	}
}

// Labelled returns the lacks of the series after a recording rule has set these labels.
func (l *Lacks) Labelled(labels map[string]string) *Lacks {
	if len(labels) == 0 {
		return l
	}

	labelled := &Lacks{}
	for e := range l.all() {
		labelled.Add(e.pattern.labelled(labels), e.Lack)
	}
	return labelled
}

// Recorded is what the series of a recording rule lack.
type Recorded struct {
	Name  string
	Lacks *Lacks
	// Visible reports whether the reader of the series may know a path.
	Visible func(model.Path) bool
}

// Inherit adds the inputs that a query lacks because the recorded series that it selects lack them. That
// includes series that were never recorded, and so have no history that could show it.
func (l *Lacks) Inherit(routes Routes, from Recorded) {
	for e := range from.Lacks.all() {
		e.pattern = e.pattern.open() // a query may add Banyan's labels
		if !from.Visible(e.Path) {
			e.Path = model.Root
		}

		for _, r := range routes {
			if r.maySelect(from.Name, e.pattern) {
				l.AddInput(r, e.pattern, e.Lack)
			}
		}
	}
}
