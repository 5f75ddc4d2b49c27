package notify

import (
	"cmp"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/alerting/notify/pagerduty"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/tags"
)

// mirrorGrace is how long after the start a missing alert of another node is not reported as
// withdrawn. Mirrors are stored asynchronously, so after a crash such an alert can be missing until
// its link is back.
const mirrorGrace = 2 * time.Minute

// vanishGrace is how long an alert of another node may be missing without a record of its end. A
// tier in between that has lost the alert in a crash marks its mirror as stale a moment later.
const vanishGrace = 3 * time.Second

// vanishing is why and when such an alert went missing.
type vanishing struct {
	reason string
	at     time.Time
}

// apply passes changes of alerts to every route.
func (d *dispatcher) apply(changes []alerts.Change) {
	now := d.cfg.Now()
	for _, c := range changes {
		d.journalSources(c.After)
		d.open[c.After.ID] = c.After
		if c.Closed {
			delete(d.open, c.After.ID)
		}
		if c.Closed && (len(d.routes) > 0 || c.After.MayBeMasked()) {
			d.closed[c.After.ID] = c.After
		}
		delete(d.vanished, c.After.ID)
		if len(d.routes) == 0 {
			continue
		}
		if a := c.After; c.Closed && a.Active && len(a.Via) > 0 {
			if _, recorded := d.cfg.Alerts.End(a.ID); !recorded { // closeMissing decides
				d.vanished[a.ID], d.missing = vanishing{a.EndReason, now}, true
				continue
			}
		}
		o := d.observedOf(c.After, c.Closed)
		o.Unseen = c.Unseen
		for _, r := range d.routes {
			if r.tracker != nil {
				r.offer(o, false, now)
			}
		}
	}
}

var clockSkew = model.MustPath("/alerts/clock-skew")

var silencedBy = map[string]paging.Reason{alerts.SuppressedShelved: paging.ReasonShelved, alerts.SuppressedMaintenance: paging.ReasonMaintenance}

// observedOf converts an alert. Long texts are clipped, so that a notification has a bounded size.
func (s *Service) observedOf(a *alerts.Alert, closed bool) *observed {
	o := &observed{path: a.Path, definition: a.Definition, original: s.cfg.Subjects.OriginalOf(a.Definition), severity: a.Severity, peak: a.Peak, limits: s.limitsOf(a)}
	o.Observation = paging.Observation{
		Inherited: a.AcknowledgedBy != "" && a.AcknowledgedAt == a.Since, Quiet: a.Quiet, Stale: a.Unreachable, Silenced: silencedBy[a.Suppressed],
		Facts: paging.Facts{Serial: a.Serial, Worsened: a.Worsened, Closed: closed, Mounted: len(a.Via) > 0, Site: outageSiteOf(a), Blind: a.Blind, Covers: a.Covers},
	}
	o.InputSilent = a.UnknownReason == lifecycle.InputSilent
	o.Lapsed = pagerduty.Lapsed(a)
	o.visibility = func(r *route) visibility { return s.visibilityOf(r, a) }

	o.Alert = Alert{
		ID: a.ID, Key: a.Context.String(), Path: a.Path.String(), Variable: a.Variable, Definition: a.Definition.String(), Node: a.Node,
		Severity: a.Severity.String(), Message: clip(a.Message, maxMessageBytes), Value: clip(a.Value, maxValueBytes), Affected: a.Affected,
		Since: a.Since.Std().UTC(), Active: a.Active, Unknown: a.Unknown, AcknowledgedBy: a.AcknowledgedBy, Comment: a.Comment, Flapping: a.Flapping,
		Site: s.siteOf(a), Label: a.Label, Unit: a.Unit, Limit: a.Limit, Description: a.Description, Runbook: a.Runbook,
		Reason: clip(a.UnknownReason, maxMessageBytes), Tags: tags.NewNodeReader(s.cfg.Tree).At(a.Path),
	}

	s.nameTenant(&o.Alert, a.Path)

	if !a.Active || closed {
		o.Alert.Reason = a.EndReason
		o.Alert.Unknown = false
		o.Alert.Ended = cmp.Or(a.ClearedAt, model.TimeOf(s.cfg.Now())).Std().UTC()
	}
	began, ceased := a.Fault()
	if began > 0 {
		o.Alert.Began = began.Std().UTC()
	}
	if ceased > 0 {
		o.Alert.Ceased = ceased.Std().UTC()
	}
	o.Alert.Derived = a.Labels["check"] != "" && a.Limit != "" && a.Thresholds == lifecycle.Thresholds{}
	if !a.Unknown {
		o.Alert.Current = a.Current
	}
	if a.Missing { // the last value before the silence would read as if all were well
		o.Alert.Value = ""
	}
	if len(a.Labels) > 0 {
		o.Alert.Labels = a.Labels
	}

	if a.Suppressed == alerts.SuppressedRootCause {
		o.Cause = a.Cause
	}
	if a.InMaintenance() {
		o.Window, _ = model.ParsePath(a.Cause)
	}
	if a.Affected > 0 {
		o.affected = func(r *route) int {
			_, rights := s.authorshipOf(r)
			return a.AffectedFor(s.cfg.Tree, rights, r.author.Principal)
		}
	}

	if a.MayBeMasked() {
		o.mask = func(r *route, sent *Alert) {
			_, rights := s.authorshipOf(r)
			maskSources(sent, a, reader{rights, r.author.Principal})
		}
	}

	if len(a.Covers) > 0 {
		o.Began = s.lostAt(a)
		o.Upstream = dependents.Ancestors(s.cfg.Tree, a.Path)
		covers := sync.OnceValue(func() []model.Path { return s.withDependents(a) })
		o.reaches = func(r *route) bool { return s.reaches(r, covers()) }
	}
	if skew, err := a.Root.Join(clockSkew); err == nil && skew == a.Definition { // about a link, but of the sites behind it
		o.reaches = func(r *route) bool { return s.reaches(r, s.cfg.Subjects.MountedOver(a.Path)) }
	}
	if a.Definition.Base() == builtin.NotStored { // it stands for every alert of its site
		o.reaches = func(r *route) bool { return s.reaches(r, []model.Path{a.Path.Parent()}) }
	}

	for _, p := range a.Pending {
		switch {
		case p.Action == "shelve":
			o.Silenced = paging.ReasonShelved
		case p.Action == "acknowledge" && o.Alert.AcknowledgedBy == "":
			o.Alert.AcknowledgedBy = p.By
			o.Alert.Comment = p.Comment
			o.AckPending = true
		}
	}
	return o
}

// restarting is Tracker.Restarting.
func (d *dispatcher) restarting(a *Alert, lost time.Duration) bool {
	if lost >= peering.RestartGrace {
		return false
	}
	path, err := model.ParsePath(a.Path)
	return err == nil && peering.StoppedForRestart(d.cfg.Tree, path)
}

// lostAt returns when the link or device of an active root cause was lost, or zero.
func (s *Service) lostAt(a *alerts.Alert) time.Time {
	var at model.Time
	if a.Covers[0] == a.Path {
		r, _ := s.cfg.Tree.Read(model.Address{Path: a.Path, Name: devices.VariableStateSince})
		if r.Sample.Value.Type() == model.TypeTime {
			at = r.Sample.Value.Time()
		}
	} else if overlay, stale := s.cfg.Tree.Staleness(a.Covers[0]); stale && overlay.Path == a.Covers[0] {
		at = overlay.Since
	}

	// A much earlier time means that this node itself was down, or that the alert has another
	// cause.
	const maxDelay = 5 * time.Minute
	if ahead := time.Duration(a.Since - at); !a.Active || ahead < 0 || ahead > maxDelay {
		return time.Time{}
	}
	return at.Std().UTC()
}

// outageSiteOf returns the subtree whose faults may have a cause in common with an alert. Tenants share
// nothing but the uplink to their probes.
func outageSiteOf(a *alerts.Alert) model.Path {
	tenants, err := a.Root.Join(isolation.Root)
	if err != nil || a.CutsOff(model.Root) {
		return a.Root
	}
	for path := a.Path; !path.IsRoot(); path = path.Parent() {
		if path.Parent() == tenants {
			return path
		}
	}
	return a.Root
}

// siteOf names the site that an alert is about: by the label of its node, or else by its name.
func (s *Service) siteOf(a *alerts.Alert) string {
	name, root := a.Node, a.Root
	if c, there := s.cfg.Tree.Lookup(a.Path); there && len(c.Route) > len(a.Via) { // a definition on mounted variables
		name = c.Route[len(c.Route)-1].Name
		for root = a.Path; !root.IsRoot(); root = root.Parent() {
			if _, isNode := s.nodeLabel(root); isNode {
				break
			}
		}
		if root.IsRoot() {
			return name
		}
	}
	label, _ := s.nodeLabel(root)
	if label == "This node" { // the default, which names no site
		label = ""
	}
	return clip(cmp.Or(label, name), maxValueBytes)
}

// nodeLabel returns the label of the node whose tree is at root.
func (s *Service) nodeLabel(root model.Path) (string, bool) {
	path, _ := root.Join(controller.SystemPath) // too long a path gives the root, which is no context
	c, there := s.cfg.Tree.Lookup(path)
	return c.Label, there && c.Schema.Kind == controller.KindNode
}

// addCurrent adds to each alert the value that its variable has now, if that is good.
func (s *Service) addCurrent(list []Alert) {
	for i := range list {
		path, err := model.ParsePath(list[i].Path)
		raisedWithoutValue := list[i].Active && list[i].Value == ""
		if err != nil || list[i].Variable == "" || raisedWithoutValue {
			continue
		}
		r, there := s.cfg.Tree.Read(model.Address{Path: path, Name: list[i].Variable})
		if there && !r.Setting && r.Sample.Quality.Level == model.Good {
			list[i].Current = template.Text(r.Sample.Value)
		}
	}
}

// ended fills in how an alert that is no longer open ended, and reports whether a record of that
// exists.
func (s *Service) ended(a *Alert) bool {
	at, _ := model.ParsePath(a.Key)
	end, known := s.cfg.Alerts.EndAt(a.ID, at)
	if known = known && (a.Key == "" || a.Key == end.Context.String()); known {
		a.Active, a.Unknown = end.Withdrawn, false
		a.Reason, a.Ended = end.Reason, end.At.Std().UTC()
	}
	return known
}

// closeMissing ends what the routes have sent about alerts that closed while this node was down.
func (d *dispatcher) closeMissing(now time.Time) {
	mayReturn := func(a *Alert) bool {
		path, _ := model.ParsePath(a.Definition)
		overlay, stale := d.cfg.Tree.Staleness(path)
		unreachable := stale && overlay.Before == 0 || isolation.IsMoving(d.cfg.Tree, path)
		if gone, seen := d.vanished[a.ID]; seen {
			a.Reason = gone.reason
			return now.Sub(gone.at) < vanishGrace || unreachable
		}
		a.Reason = alerts.ReasonUnseen
		awaitsMirror := a.Node != d.cfg.Name && now.Sub(d.cfg.Started) < mirrorGrace
		return awaitsMirror || unreachable
	}

	d.missing = false
	for _, r := range d.routes {
		if r.tracker != nil && r.tracker.CloseMissing(func(id string) bool { return d.open[id] != nil }, mayReturn) {
			d.missing = true
		}
	}
	if !d.missing {
		clear(d.vanished)
	}
}

// retagEvery is the minimum interval at which routes that select by tags are matched again.
const retagEvery = 2 * time.Second

// retag offers open alerts to the routes that select by tags, which can change while an alert does not.
func (d *dispatcher) retag(now time.Time) {
	head := d.cfg.Tree.ChangeHead()
	if head == d.retagged.change || now.Sub(d.retagged.at).Abs() < retagEvery {
		return
	}
	d.retagged = coverage{change: head, at: now}
	reader := tags.NewNodeReader(d.cfg.Tree)
	for _, r := range d.routes {
		if !r.works() || r.route.tags.IsZero() {
			continue
		}
		for id, a := range d.open {
			if a.Active && r.tracker.Entry(id) == nil && r.route.tags.Matches(reader.At(a.Path)) {
				r.offer(d.observedOf(a, false), true, now)
			}
		}
	}
}
