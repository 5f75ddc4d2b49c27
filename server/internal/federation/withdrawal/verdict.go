package withdrawal

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
)

// Distance is the number of links to the node that withholds an entry: 1 is the provider of the
// mount, and 0 means that none does. Only that node, or the owner, can say that it is covered again.
type Distance uint8

// Entry is something stored about a mounted context, or about one of its names.
type Entry struct {
	Path     model.Path
	Context  model.ContextID // zero if unknown
	Kind     string          // empty if unknown
	Name     string          // empty for the context itself
	Sort     model.EntrySort
	Withheld Distance // the distance that the store has recorded so far
}

// State is what the nodes below say about an entry.
type State uint8

// The states. The first two leave an entry as it is, whether hidden or not.
const (
	Undecided State = iota // a node on the way did not answer
	Unchanged              // they know of no withdrawal, but do not say that it is exported
	Covered                // every export on the way covers it
	Withheld               // it was withdrawn, and must be hidden
	Purged                 // it was withdrawn, and must be deleted
)

// Verdict is the answer for one entry.
type Verdict struct {
	State    State
	Distance Distance // if it is withdrawn
}

// Withdrawn reports whether the entry is withheld or purged.
func (v Verdict) Withdrawn() bool { return v.State == Withheld || v.State == Purged }

// After returns the distance of the node that withholds an entry, given the distance before.
func (v Verdict) After(before Distance) Distance {
	switch {
	case v.State == Covered:
		return 0
	case v.Withdrawn():
		return max(before, v.Distance)
	}
	return before
}

// combineVerdicts combines a node's own verdict on a mounted entry with that of its provider.
func combineVerdicts(own, provider Verdict, held Distance) Verdict {
	switch {
	case provider.Withdrawn():
		return Verdict{provider.State, provider.Distance + 1}
	case own.Withdrawn():
		return own
	case provider.State == Undecided:
		return provider
	case held > 1: // a node further down has withheld it, so that one decides
		return provider
	}
	return own
}

// encodeVerdicts fills in an answer.
func encodeVerdicts(verdicts []Verdict, answer *linkv1.WithdrawnResponse) {
	for _, v := range verdicts {
		retention := linkv1.Retention_RETENTION_KEEP
		if v.Withdrawn() {
			retention = linkv1.Retention_RETENTION_DELETE
		} else if v.State == Undecided {
			retention = linkv1.Retention_RETENTION_UNSPECIFIED
		}
		answer.Entries = append(answer.Entries, retention)
		answer.Covered = append(answer.Covered, v.State == Covered)
		answer.Purged = append(answer.Purged, v.State == Purged)
		answer.Distances = append(answer.Distances, uint32(v.Distance))
	}
}

// decodeVerdict reads the answer for entry i. An older provider says neither that something is
// covered or purged, nor who has withdrawn it.
func decodeVerdict(answer *linkv1.WithdrawnResponse, i int, ownedByProvider bool) Verdict {
	isSet := func(flags []bool) bool { return i < len(flags) && flags[i] }
	switch answer.GetEntries()[i] {
	case linkv1.Retention_RETENTION_KEEP:
		if isSet(answer.GetCovered()) {
			return Verdict{State: Covered}
		}
		return Verdict{State: Unchanged}

	case linkv1.Retention_RETENTION_DELETE:
		v := Verdict{Withheld, 1}
		if isSet(answer.GetPurged()) {
			v.State = Purged
		}
		if i < len(answer.GetDistances()) {
			v.Distance = max(1, decodeDistance(answer.GetDistances()[i]))
		} else if !ownedByProvider {
			v.Distance = 2
		}
		return v

	default:
		return Verdict{}
	}
}

func decodeDistance(wire uint32) Distance { return Distance(min(wire, access.MaxHops)) }
