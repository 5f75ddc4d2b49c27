package index

import (
	"cmp"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/isolation"
)

// derive builds an Alert from a record and from local state: staleness, maintenance windows, root
// causes and pending actions.
func (x *Index) derive(s *alertEntry, now model.Time) *Alert {
	a := &Alert{
		ID: s.id, Path: s.Path, Variable: s.Variable, Definition: s.Definition, Context: s.context, Node: x.Name, Via: s.route.Names(),
		Severity: s.Severity, Message: s.Message, Value: s.Value, Labels: s.Labels, Since: s.Since, Updated: s.Updated, Count: s.Count,
		Affected: s.Affected, Active: s.Active, ClearedAt: s.ClearedAt, Flapping: s.Flapping, Escalated: s.Escalated, UnknownReason: s.Unknown,
		AcknowledgedBy: s.AcknowledgedBy, AcknowledgedAt: s.AcknowledgedAt, AssignedTo: s.AssignedTo, Pending: x.queued.pendingFor(s), record: s,
		Root: s.root, Label: s.Label, Unit: s.Unit, Limit: s.Limit, Description: s.Description, Runbook: s.Runbook,
		Covers: s.Covers, Worsened: s.Worsened, Levels: s.Levels, Quiet: s.Quiet, Current: lifecycle.Shorten(s.Current, lifecycle.MaxValueBytes), Missing: s.Missing,
		Thresholds: s.Thresholds, Named: s.Named, Divisible: s.Divisible, Sources: s.Sources, stray: s.Stray, Blinded: s.Blinded, Peak: min(max(s.Severity, s.Peak.Severity), model.SeverityCritical),
	}
	if subject := x.Subjects.Of(s.context); subject != nil {
		a.unwatched = subject.Patterns
	}

	end := s.End()
	a.Active = s.Active || end.Withdrawn
	a.EndReason = lifecycle.Shorten(end.Reason, lifecycle.MaxMessageBytes)
	if s.AcknowledgedBy != "" {
		a.Comment = lifecycle.Shorten(s.Latest(lifecycle.Acknowledged).Text, lifecycle.MaxCommentBytes)
	}
	if n := len(s.Timeline); n > 0 {
		a.Serial = s.Timeline[n-1].Serial
	}
	for _, e := range s.Timeline {
		if e.Alert == s.ID {
			a.Timeline = append(a.Timeline, Entry{e.Time, e.Kind, e.By, e.Via, e.Text})
		}
	}

	behind, window := s.Behind, s.Maintenance
	if len(a.Via) > 0 {
		a.Node = a.Via[len(a.Via)-1]
		if overlay, stale := x.Tree.Staleness(s.context); stale && overlay.Before == 0 {
			if a.Active { // one that has cleared is not shown as if it might not have
				a.UnknownReason = a.Node + " is unreachable since " + overlay.Since.Std().Format(time.RFC3339)
			}
			behind = overlay.Path
			a.Unreachable = true
			if end := s.MaintenanceEnd; end > now {
				x.expiry = min(cmp.Or(x.expiry, end), end)
			} else if end != 0 { // the window has ended, which the unreachable owner cannot report
				window = model.Root
			}
		}
		if x.moving[s.context] == s {
			a.Unreachable = true
			a.UnknownReason = map[bool]string{true: isolation.ReasonMoving}[a.Active]
		}
		window = cmp.Or(x.ownWindowOf(s), window)
	}
	if a.IsCall() { // maintenance is for equipment
		window = model.Root
	}

	a.Unknown = a.UnknownReason != ""
	a.Blind = !behind.IsRoot()
	realWindow := !window.IsRoot() && !a.isQuietSwitch(window)
	hiddenWindow := s.QuietInWindow && !a.Unreachable
	a.InWindow = realWindow || hiddenWindow

	switch cause := x.causeOf(s, behind); {
	case s.ShelvedUntil > now:
		a.Suppressed = SuppressedShelved
		a.ShelvedUntil = s.ShelvedUntil
		x.expiry = min(cmp.Or(x.expiry, s.ShelvedUntil), s.ShelvedUntil)
	case !window.IsRoot():
		a.Suppressed = SuppressedMaintenance
		a.Cause = window.String()
	case cause != nil:
		a.Suppressed = SuppressedRootCause
		a.Cause = cause.id
		a.cause = cause
	}
	return a
}

// lateEvent is the age beyond which an event that arrives has happened during an outage of the link.
const lateEvent = 5 * time.Minute

// ownWindowOf returns the local maintenance window that covers a mounted alert. A momentary alert
// stays in the window in which its event happened.
func (x *Index) ownWindowOf(s *alertEntry) model.Path {
	window := x.inputs.windows.Covering(x.inputs.decider, s.context, s.Path, s.Related())
	if !s.Active || s.Happened == 0 {
		return window
	}

	if s.event.happened != s.Happened {
		s.event = momentaryEvent{happened: s.Happened, window: window}
		s.event.isLate = s.Happened < model.TimeOf(x.Started) || x.Now().Sub(s.Happened.Std()) > lateEvent
	}
	if s.event.isLate && s.event.window.IsRoot() && s.event.searched != x.inputs.windows {
		s.event.searched = x.inputs.windows
		s.event.window = x.WindowsAt(s.Happened).Covering(x.inputs.decider, s.context, s.Path, s.Related())
	}
	return cmp.Or(window, s.event.window)
}

// causeOf returns the active root-cause alert that covers the path behind, or nil.
func (x *Index) causeOf(s *alertEntry, behind model.Path) *alertEntry {
	for ; !behind.IsRoot(); behind = behind.Parent() {
		for _, cause := range x.covering[behind] {
			if cause.mayExplain(s) {
				return cause
			}
		}
	}
	return nil
}

// mayExplain reports whether a root cause can suppress another alert.
func (s *alertEntry) mayExplain(other *alertEntry) bool {
	switch {
	case s.id == other.id:
		return false

	// Two alerts on the same subject must not silence each other.
	case s.Path == other.Path:
		return s.Unknown == "" && len(other.Covers) == 0
	}
	return true
}

// HasCause reports whether an active root-cause alert, local or mounted, covers a path.
func (x *Index) HasCause(path model.Path) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	for ; !path.IsRoot(); path = path.Parent() {
		if len(x.covering[path]) > 0 {
			return true
		}
	}
	return false
}

// noteEnds indexes the ended occurrences in the record at a path.
func (x *Index) noteEnds(path model.Path, s *alertEntry) {
	if s == nil {
		return
	}
	if s.Previous.ID != "" {
		x.ends[s.Previous.ID] = s
	}
	if !s.Open() {
		x.closed[path] = s
		x.ends[s.ID] = s
	}
}

// forgetEnds undoes noteEnds for the record at a path.
func (x *Index) forgetEnds(path model.Path) {
	if s := cmp.Or(x.entries[path], x.closed[path]); s != nil {
		for _, id := range []string{s.ID, s.Previous.ID} {
			if x.ends[id] == s {
				delete(x.ends, id)
			}
		}
	}
	delete(x.closed, path)
}

// End returns how an alert that is no longer open ended, if a record of it remains.
func (x *Index) End(id string) (End, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.endOf(id)
}

// EndAt is End for an alert whose context is known. It also finds an occurrence that several later
// ones have followed.
func (x *Index) EndAt(id string, context model.Path) (End, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if end, known := x.endOf(id); known {
		return end, true
	}

	later := cmp.Or(x.entries[context], x.closed[context])
	if later == nil {
		return End{}, false
	}
	end, known := later.EndOfEarlier(id)
	return End{end, context}, known
}

// endOf is End without locking.
func (x *Index) endOf(id string) (End, bool) {
	s := x.ends[id]
	if s == nil {
		return End{}, false
	}
	end := s.Previous
	if s.ID == id {
		end = s.End()
	}
	end.Reason = lifecycle.Shorten(end.Reason, lifecycle.MaxMessageBytes)
	return End{end, s.context}, true
}

// finalState returns the last state of an alert that is no longer open. The alert counts as
// recovered only if its own context says so; otherwise it is withdrawn.
func (x *Index) finalState(last *Alert, now model.Time) *Alert {
	id, contextID := last.record.ID, last.record.contextID
	end, known := x.endOf(id)
	known = known && x.ends[id].contextID == contextID
	if known && x.ends[id].ID == id { // its own closed record is there
		a := x.derive(x.ends[id], now)
		a.ID = last.ID
		return a
	}

	if later := cmp.Or(x.entries[last.Context], x.closed[last.Context]); !known && later != nil && later.contextID == contextID {
		end.End, known = later.EndOfEarlier(id)
	}

	final := *last
	switch _, defined := x.Tree.Lookup(last.Definition); {
	// It had cleared before it closed.
	case !last.Active:

	// A later occurrence says how it ended.
	case known && !end.Withdrawn:
		final.Active = false
		final.Unknown = false
		final.UnknownReason = ""
		final.ClearedAt = end.At
		final.EndReason = end.Reason
	case known:
		final.EndReason = end.Reason

	// No record has its end, so it counts as withdrawn.
	case !defined && len(last.Via) == 0:
		final.EndReason = "its definition was removed"
	case !defined:
		final.EndReason = "its definition was removed, or is no longer exported to " + x.Name
	default:
		final.EndReason = ReasonUnseen
	}
	return &final
}
