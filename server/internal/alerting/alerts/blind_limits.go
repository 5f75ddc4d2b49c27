package alerts

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/timeseries/query"
)

// listInputsEvery is how often the variables that a query selects are listed, unless their number changes.
const listInputsEvery = 5 * time.Minute

// queryInput is a variable that a definition's query selects.
type queryInput struct {
	kind        string
	blindHandle blind.Handle
}

// blindDefinition returns the definition for the blind limits of the node or a tenant, if that runs.
func (e *engine) blindDefinition(within model.Path) *definition {
	d := e.definitions[checks.Beside(within, builtin.BlindLimitPath)]
	if d == nil || d.builtin != builtin.BlindLimit || !d.running() {
		return nil
	}
	return d
}

// mayGoBlind reports whether the values of a definition are monitored for blind limits. Among the
// built-in definitions, this applies only to values that checks evaluate.
func (e *engine) mayGoBlind(d *definition) bool {
	return d.asksForBlindLimit() && e.blindDefinition(d.path) != nil
}

// asksForBlindLimit is false for a Prometheus rule and for a query with absent(), which expect
// series to end.
func (d *definition) asksForBlindLimit() bool {
	switch {
	case !d.running(), !d.reportBlind, d.onEvents:
		return false
	case d.rule != nil:
		return d.rule.Alerting == nil && !strings.Contains(d.rule.Query, "absent")
	}
	return true
}

// scanBlindLimits passes every watched value to the blind-limit monitor, and applies its findings.
func (e *engine) scanBlindLimits() {
	e.lastBlindScan = e.now
	e.acceptCleared()
	e.blind.Begin(e.now)
	for _, d := range e.definitions {
		switch {
		case !e.mayGoBlind(d):
		case d.rule != nil:
			e.scanQuery(d)
		default:
			e.scanVariables(d)
		}
	}
	e.applyFindings(e.blind.Conclude())
}

// limitOf describes a definition to the blind-limit monitor.
func (d *definition) limitOf() blind.Limit {
	l := blind.Limit{Blinded: lifecycle.Blinded{Definition: d.path, Severity: d.severity}, Local: d.local}
	if d.author != nil {
		l.Author = &d.author.Principal
	}
	if d.levels != nil {
		l.Severity = highestSeverity(!math.IsNaN(d.levels.Critical))
	}
	return l
}

func highestSeverity(hasCritical bool) model.Severity {
	if hasCritical {
		return model.SeverityCritical
	}
	return model.SeverityWarning
}

// scanVariables passes the variables of a definition to the blind-limit monitor.
func (e *engine) scanVariables(d *definition) {
	limit := d.limitOf()
	for _, in := range d.instances {
		watchesReachability := in.device && slices.Contains(reachability, in.variable)
		ofUser := in.check == nil && d.builtin == "" && !watchesReachability
		if !in.bound || !ofUser && !e.checkMayBeBlind(in) {
			continue
		}

		input := blind.Input{
			Limit: limit, At: model.Address{Path: in.path, Name: in.variable}, Kind: in.kind, Quality: in.quality,
			Fault: in.fault(), Unfit: in.typeMismatch, Wildcard: in.check != nil || !d.namesExactly(in),
		}
		if in.isProvisional() {
			input.Quality = model.QualityGood
		}
		for other := e.bySlot[in.slot]; other != nil; other = other.sibling {
			input.MissingFor = input.MissingFor || other.def.missingFor > 0
		}
		if c := in.check; c != nil {
			limits, _, _ := c.Limits(&c.reading)
			input.Check = c.Name
			input.Severity = cmp.Or(c.Severity, highestSeverity(c.Critical.When != "" || !math.IsNaN(limits.Critical)))
			input.WasGood = true
		}
		e.scanInput(d, &in.blindHandle, &input)
	}
}

// checkMayBeBlind reports whether the value of a check must be passed to the monitor now. Parts
// that are gone or unreadable are left out, because the part-lost check reports them.
func (e *engine) checkMayBeBlind(in *instance) bool {
	c := in.check
	applies := c != nil && c.Enabled && c.memo.Expected
	if !applies || c.presence == lost || c.supersededBy != nil {
		return false
	}
	needsScan := in.isPushed() || in.blindHandle.Tracked() || c.state == checks.StateUnknown
	return needsScan && e.Checks.Quiet(in.path).IsRoot()
}

// namesExactly reports whether the definition names the instance's variable without a wildcard.
func (d *definition) namesExactly(in *instance) bool {
	return slices.ContainsFunc(d.watches, func(w watch) bool { return w.exact == model.Address{Path: in.path, Name: in.variable} })
}

// fault says why the latest sample cannot be judged although its quality is good, or is empty.
func (in *instance) fault() string {
	switch {
	case in.quality.Level != model.Good, in.Verdict() != lifecycle.Unknown:
		return ""
	case in.value.IsNone():
		return "has no value"
	case in.typ == model.TypeFloat64 && math.IsNaN(in.value.Float64()):
		return "is not a number"
	case in.typeMismatch:
		return "has changed its type"
	case in.lacksOtherInput:
		return "is judged with another value that is not good"
	}
	return ""
}

// scanQuery passes the variables that a definition's query selects to the blind-limit monitor.
func (e *engine) scanQuery(d *definition) {
	if d.poll == nil {
		return
	}
	limit := d.limitOf()
	for at, in := range d.poll.inputs {
		r, there := e.Tree.Read(at)
		if !there {
			continue
		}

		e.scanInput(d, &in.blindHandle, &blind.Input{Limit: limit, At: at, Kind: in.kind, Quality: r.Sample.Quality, Wildcard: true})
		e.blind.Sample(&in.blindHandle, e.now, r.Sample)
	}
}

// listInputs returns the variables that a definition's query selects. It is called without the lock.
func (e *engine) listInputs(p *poll) []query.Input {
	selectors, err := e.Query.Selectors(p.spec.rule.Query)
	if err != nil {
		return nil
	}
	inputs, _ := e.Query.AllInputs(p.Who, selectors) // the query fails too, which has an alert of its own
	return inputs
}

// setInputs replaces the variables that the query selects, keeping the state of known ones.
func (p *poll) setInputs(inputs []query.Input) {
	known := p.inputs
	p.inputs = make(map[model.Address]*queryInput, len(inputs))
	for i := range inputs {
		in := &inputs[i]
		if !isReachability(in.Address) {
			p.inputs[in.Address] = cmp.Or(known[in.Address], &queryInput{kind: in.Kind})
		}
	}
}

func isReachability(at model.Address) bool { return slices.Contains(reachability, at.Name) }

// selectsForBlind is blind.Config.Selects.
func (e *engine) selectsForBlind(definition model.Path, at model.Address) bool {
	d := e.definitions[definition]
	if d == nil || !e.mayGoBlind(d) {
		return false
	}

	kind := ""
	if c, there := e.Tree.Lookup(at.Path); there {
		kind = c.Schema.Kind
	}
	isWatched := d.watchesVariable(at.Path, at.Name) || d.readsThroughModel(at)
	selected := d.rule != nil || d.builtin != "" || isWatched
	return selected && d.author.sees(e.decider, at.Path, kind, model.EntryVariable, at.Name)
}

// outageAt is blind.Config.Outage.
func (e *engine) outageAt(path model.Path) model.Path {
	if overlay, stale := e.Tree.Staleness(path); stale && overlay.Before == 0 {
		return path
	}
	if device, down := e.downDevice(path); down {
		return device
	}
	if status := e.offlinePart(path); status != path {
		return status
	}
	return model.Root
}
