package timeline

import "slices"

// overrules returns why an arriving entry has no effect, or "".
func (in *Incident) overrules(e *Entry) string {
	switch e.Kind {
	case KindState:
		return in.overrulesState(e)
	case KindAlert:
		if in.Member(e.Alert.ID) != nil {
			return "the incident already had this alert"
		}
	case KindEscalated:
		if in.State == Resolved && e.Round <= in.Round {
			return "it was already resolved"
		}
	}

	field := e.field()
	if field == "" {
		return ""
	}
	if previous := in.Last(func(other *Entry) bool { return other.field() == field }); previous != nil && !e.supersedes(previous) {
		return "it was changed again after this was written"
	}
	return ""
}

// field names what an entry sets, if the last writer wins. It is empty for other entries.
func (e *Entry) field() string {
	switch e.Kind {
	case KindOwner, KindSeverity, KindTitle:
		return string(e.Kind)
	case KindDone, KindUndone:
		return "step " + e.Value
	case KindMerged, KindUnmerged:
		return "incident " + e.Value
	}
	return ""
}

// overrulesState is overrules for a change of state. It needs no clock: a state moves only forward,
// and reopening begins a new round.
func (in *Incident) overrulesState(e *Entry) string {
	switch {
	case e.Round < in.Round:
		return "it was reopened meanwhile"
	case Before(Acknowledged, e.Value) && in.hasUnseenAlert(e):
		return "an alert came or got worse meanwhile, and is still active"
	case e.Round > in.Round, in.answersEscalation(e), in.answersRaise(e):
		return ""
	case Before(e.Value, in.State):
		return "it was already " + in.State
	}
	return ""
}

// hasUnseenAlert reports whether an alert is active that the entry's writer did not know of.
func (in *Incident) hasUnseenAlert(e *Entry) bool {
	return slices.ContainsFunc(in.Members, func(m *Member) bool {
		addedByWriter := m.Latest.By == e.By && m.Latest.Written <= e.Written && e.Source == ""
		return m.Active && m.Latest.Arrived > e.Seen && !addedByWriter
	})
}

// answersEscalation reports whether a change of state comes from a user who knew of the escalation,
// at the tier that it went to or a higher one.
func (in *Incident) answersEscalation(e *Entry) bool {
	call := in.Escalation
	fromAbove := call.Tier > 0 && e.tier() >= call.Tier
	return fromAbove && e.Value != Open && e.Seen >= call.Arrived
}
