package alerts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/core/controller"
)

// longWindow is the length beyond which a maintenance window has probably been forgotten.
const longWindow = 7 * 24 * time.Hour

// Supposed is an alert that the failure of a device or a link would raise.
type Supposed struct {
	Definition model.Path     `json:"definition"`
	Severity   model.Severity `json:"severity"`
	RootCause  bool           `json:"root_cause,omitempty"`
	Local      bool           `json:"local,omitempty"`
	Silenced   bool           `json:"silenced,omitempty"`  // it would be shelved, or in maintenance at its owner
	Uncertain  bool           `json:"uncertain,omitempty"` // its condition cannot be evaluated in advance
}

// Watch describes how this node's checks and definitions cover one device or link.
type Watch struct {
	OnFailure []Supposed
	// Checks counts the checks that notify. Definitions lists those that watch more than its
	// reachability.
	Checks      int
	Definitions []model.Path
	// Awaited means that only an answer of the device can show whether a further check applies.
	Awaited bool
	// QuietBy is the context whose switch keeps some of its checks from notifying, or the root.
	QuietBy model.Path
	// Unnoticed is a definition that would not learn that one of its values has stopped, or the root.
	Unnoticed model.Path
	// Blind is a definition that cannot judge one of its values now, or the root.
	Blind model.Path
	// Limits lists those of the Definitions that have report_blind set.
	Limits []SupposedLimit
	// Topics has the same for the contexts of a broker's MQTT devices, if anything watches them.
	Topics map[model.Path]*Watch
}

// reachability lists the variables that only say whether a device answers.
var reachability = []string{
	devices.VariableState, devices.VariableStateSince, devices.VariableLastError, devices.VariablePolls,
	devices.VariableLastPollDuration, devices.VariableScrapeUp,
}

// Watches maps devices and links to what watches them.
type Watches map[model.Path]*Watch

// above returns the entry for a path or its nearest ancestor, or nil. itself is true for the
// former.
func (all Watches) above(path model.Path) (w *Watch, itself bool) {
	for at := path; !at.IsRoot(); at = at.Parent() {
		if w := all[at]; w != nil {
			return w, at == path
		}
	}
	return nil, false
}

// withTopic returns w, and the Watch of a context too if that holds the values of an MQTT device.
func (w *Watch) withTopic(path model.Path, kind string) []*Watch {
	if !strings.HasPrefix(kind, "mqtt.") || kind == devices.KindAvailability {
		return []*Watch{w}
	}
	if w.Topics == nil {
		w.Topics = map[model.Path]*Watch{}
	}
	if w.Topics[path] == nil {
		w.Topics[path] = &Watch{}
	}
	return []*Watch{w, w.Topics[path]}
}

func (w *Watch) addDefinition(path model.Path) {
	if !slices.Contains(w.Definitions, path) {
		w.Definitions = append(w.Definitions, path)
	}
}

func (w *Watch) addAlert(a Supposed) {
	if !slices.Contains(w.OnFailure, a) {
		w.OnFailure = append(w.OnFailure, a)
	}
}

// Suppose fills in the monitoring coverage of each device and link, and raises nothing. It counts
// only the variables that who may see; the caller filters the definitions.
func (s *Service) Suppose(who access.Principal, all Watches) {
	e, viewer := s.engine, &author{Principal: who}
	queries := map[model.Path]*spec{}

	e.lock()
	e.sync()
	e.refreshChecks(true)
	for path, list := range e.byPath {
		w, itself := all.above(path)
		for i := 0; i < len(list) && w != nil; i++ {
			for _, into := range w.withTopic(path, list[i].kind) {
				e.suppose(list[i], into, itself, viewer)
			}
		}
	}
	e.supposeBlindness(all, viewer)
	limits := e.supposedLimits()
	for path, d := range e.definitions {
		if d.rule != nil && d.author != nil && d.running() {
			queries[path] = d.spec
		}
	}
	e.mu.Unlock()
	controller.Signal(e.reschedule)

	for path, d := range queries {
		s.supposeQuery(path, d, all, viewer)
	}
	for _, w := range all {
		w.addLimits(limits)
	}
}

// suppose adds one instance to w. itself means that the instance is on the device or link itself,
// not on one of its parts.
func (e *engine) suppose(in *instance, w *Watch, itself bool, viewer *author) {
	d := in.def
	visible := func() bool { return viewer.sees(e.decider, in.path, in.kind, model.EntryVariable, in.variable) }
	if c := in.check; c != nil {
		isUndecided := c.Where != "" && !c.applied && !c.memo.Expected
		switch quiet := e.Checks.Quiet(in.path); {
		case !in.watchesDevice() || !visible():
		case isUndecided && in.quality.Level != model.Good:
			w.Awaited = true
		case quiet.IsRoot() || c.supersededBy != nil:
			w.Checks++
		default:
			w.QuietBy = quiet
		}
		return
	}

	ofState := itself && in.variable == devices.VariableState
	ofReachability := itself && slices.Contains(reachability, in.variable)
	a := Supposed{Definition: d.path, Severity: d.severity, RootCause: d.rootCause, Local: d.local}
	switch {
	case in.typeMismatch:
		return
	case ofState && e.raisedByFailure(in):
		a.Silenced = e.wouldBeSilenced(in)
		w.addAlert(a)
	case d.missingFor != 0, ofReachability && !ofState:
		a.Uncertain = true
		w.addAlert(a)
	}

	if !ofReachability && d.builtin == "" && visible() {
		w.addDefinition(d.path)
	}
}

// watchesDevice reports whether a check could find a fault of its device.
func (in *instance) watchesDevice() bool {
	switch c := in.check; {
	case !c.Enabled, !in.listed(), c.unused():
		return false

	// These are about the monitoring itself.
	case c.countsLosses(), c.Name == "series-left-out":
		return false

	// These only say more about reachability.
	case c.countsFailedPolls(), c.Incidental:
		return false
	}
	return in.quality.Reason != model.ReasonNotSet && in.quality.Reason != model.ReasonUnsupported
}

// raisedByFailure evaluates the condition on the state of a device or a link that no longer answers.
func (e *engine) raisedByFailure(in *instance) bool {
	failed := instance{def: in.def, path: in.path, variable: in.variable, input: in.input}
	failed.previous = in.value
	failed.value = model.String(devices.StateNoResponse)
	if !in.device {
		failed.value = model.String("connecting")
	}

	raise, err := e.holds(&failed, in.def.when)
	return err == nil && raise
}

// wouldBeSilenced reports whether shelving or maintenance would suppress the instance's alert now.
func (e *engine) wouldBeSilenced(in *instance) bool {
	if in.Record != nil && max(in.Record.ShelvedUntil, in.Record.Shelf.Until) > e.now {
		return true
	}
	if in.device && in.suspended() { // it is not polled, so only the alert of its parent can tell anybody
		cause := e.downAncestor(in.path)
		isSilenced := func(parent *instance) bool {
			return parent.def == in.def && !parent.suspended() && e.wouldBeSilenced(parent)
		}
		if slices.ContainsFunc(e.byPath[cause], isSilenced) {
			return true
		}
	}

	open := e.openWindows.Load()
	if len(*open) == 0 {
		return false
	}

	var covers []model.Path
	if in.def.rootCause && in.path.Parent() == controller.LinksPath {
		covers, _ = dependents.MountedOver(e.Tree, in.path.Base())
	}
	return !open.Covering(e.decider, in.context(), in.path, covers).IsRoot()
}

// supposeQuery adds a definition on a query to the entries whose variables the query selects. A
// query that cannot run adds nothing.
func (s *Service) supposeQuery(path model.Path, d *spec, all Watches, viewer *author) {
	selectors, err := s.Query.Selectors(d.rule.Query)
	if err != nil {
		return
	}
	inputs, err := s.Query.AllInputs(d.author.Principal, selectors)
	if err != nil {
		return
	}

	for i := range inputs {
		at := inputs[i].Address
		w, itself := all.above(at.Path)
		if w == nil {
			continue
		}

		ofReachability := itself && slices.Contains(reachability, at.Name)
		if ofReachability || strings.Contains(d.rule.Query, "absent") {
			w.addAlert(Supposed{Definition: path, Severity: model.SeverityCritical, Local: d.local, Uncertain: true})
		}
		if !ofReachability && viewer.sees(s.Router.Decider(), at.Path, inputs[i].Kind, model.EntryVariable, at.Name) {
			for _, into := range w.withTopic(at.Path, inputs[i].Kind) {
				into.addDefinition(path)
			}
		}
	}
}

// WouldSilence reports whether a maintenance window of this node covers an alert now.
func (s *Service) WouldSilence(a *Alert) bool {
	return !s.engine.openWindows.Load().Covering(s.Router.Decider(), a.Context, a.Path, a.Covers).IsRoot()
}

// LongWindows returns this node's maintenance windows that last more than a week without a break, and
// have yet to end.
func (s *Service) LongWindows() (long []model.Path) {
	e := s.engine
	e.lock()
	defer e.mu.Unlock()
	for path, w := range e.windows {
		c, _ := e.Tree.Lookup(path)
		if c.Schema == nil {
			continue
		}
		from := e.now
		if c.SettingNamed("at").Text() == "" { // that of a recurring window is not when it last opened
			from = cmp.Or(c.SettingNamed("from").Time(), e.now)
		}
		if at := max(from, e.now); w.Open(at) && time.Duration(w.End(at)-from) > longWindow {
			long = append(long, path)
		}
	}
	slices.SortFunc(long, model.Path.Compare)
	return long
}
