package checks

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/devices/profiles"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
)

// Limits of a page.
const (
	pageRows  = 2000
	pageBytes = 512 << 10
)

// Columns that a forwarding node reads.
const (
	columnPath     = 0
	columnVariable = 4
)

var columns = []model.Column{
	{Name: "path", Type: model.TypeRef}, {Name: "device", Type: model.TypeRef}, {Name: "label", Type: model.TypeString},
	{Name: "check", Type: model.TypeString}, {Name: "variable", Type: model.TypeString}, {Name: "state", Type: model.TypeString},
	{Name: "value", Type: model.TypeString}, {Name: "unit", Type: model.TypeString},
	{Name: "warning", Type: model.TypeFloat64}, {Name: "critical", Type: model.TypeFloat64}, {Name: "hysteresis", Type: model.TypeFloat64},
	{Name: "below", Type: model.TypeBool}, {Name: "delay", Type: model.TypeDuration},
	{Name: "source", Type: model.TypeString}, {Name: "warning_source", Type: model.TypeString}, {Name: "critical_source", Type: model.TypeString},
	{Name: "overrides", Type: model.TypeString}, {Name: "learns", Type: model.TypeBool}, {Name: "alert", Type: model.TypeString},
	{Name: "detail", Type: model.TypeString}, {Name: "description", Type: model.TypeString}, {Name: "threshold_unit", Type: model.TypeString},
	{Name: "plain", Type: model.TypeBool}, {Name: "where", Type: model.TypeString}, {Name: "by_state", Type: model.TypeBool},
	{Name: "lost", Type: model.TypeBool}, {Name: "severity", Type: model.TypeString}, {Name: "strict", Type: model.TypeBool},
}

// list returns a page of the checks that the caller may see. Offsets count all checks, not only the
// problems, so that a state that changes between two pages does not shift the rest.
func (s *Service) list(by access.Principal, path model.Path, offset int, problems bool) ([]model.Argument, error) {
	if offset < 0 {
		return nil, invalid.Input("pass the result next of the previous page", "the offset is negative")
	}

	d := s.cfg.Router.Decider()
	states := append(s.cfg.Engine().CheckStates(path), s.awaitedStates(path)...)
	if problem := s.cfg.Engine().ChecksProblem(path); problem != "" {
		return nil, &model.Error{Kind: model.KindUnavailable, Detail: "checks do not run: " + problem, Remedy: "see `banyan get " + Beside(path, DefinitionPath).String() + "` on that node"}
	}

	visible := make([]*State, 0, len(states))
	for i := range states {
		if state := &states[i]; may(d, by, state.Path, state.Kind, state.Rule.Variable, model.RightView) {
			visible = append(visible, state)
		}
	}
	slices.SortFunc(visible, func(a, b *State) int {
		if a.Path != b.Path {
			return a.Path.Compare(b.Path)
		}
		return cmp.Or(strings.Compare(a.Rule.Name, b.Rule.Name), strings.Compare(a.Rule.Variable, b.Rule.Variable))
	})

	table := &model.Table{Columns: columns}
	next := 0
	size := 0
	for i := offset; i < len(visible) && next == 0; i++ {
		switch state := visible[i]; {
		case problems && slices.Contains([]string{rule.OK.String(), StateDisabled, StateUnused}, state.State):
		case len(table.Rows) >= pageRows || size >= pageBytes:
			next = i
		default:
			row := s.row(state)
			table.Rows = append(table.Rows, row)
			size += 2 * len(state.Path.String())
			for _, cell := range row {
				size += 8 + len(cell.Text())
			}
		}
	}
	return []model.Argument{
		{Name: "checks", Value: model.TableValue(table)}, {Name: "next", Value: model.Int64(int64(next))},
		{Name: "unwatched", Value: model.String(s.unwatched(path, visible))},
	}, nil
}

// awaitedStates returns an unknown state for each device whose checks are not known yet, which
// would otherwise look healthy.
func (s *Service) awaitedStates(path model.Path) (states []State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for d := range s.awaited {
		inScope := path.Contains(d.path) || d.path.Contains(path)
		if c, there := s.cfg.Tree.Lookup(d.path); there && !d.disabled && inScope {
			states = append(states, State{
				Rule: rule.New(&rule.Check{DeviceCheck: &profiles.DeviceCheck{}}, d.path, nil), Reading: rule.Unread, Path: d.path, Kind: c.Schema.Kind,
				State: StateUnknown, Detail: "its checks are not known until it answers",
			})
		}
	}
	return states
}

// row formats a state as a table row, in the order of columns.
func (s *Service) row(state *State) []model.Value {
	r := state.Rule
	c, _ := s.cfg.Tree.Lookup(state.Path)
	l, warning, critical := r.Limits(&state.Reading)
	source := cmp.Or(warning, critical, rule.FromDefault)
	if warning != "" && critical != "" && warning != critical {
		source += ", " + critical
	} else if warning+critical == "" && len(r.Overrides) > 0 {
		source = rule.FromOverride
	}

	unit, value := r.Unit, ""
	if unit == "" && c.Schema != nil && c.Schema.VariableIndex(r.Variable) >= 0 {
		unit = c.Schema.Variables[c.Schema.VariableIndex(r.Variable)].Unit
	}
	thresholdUnit := unit
	switch {
	case state.State == StateUnknown || state.Value.IsNone():
	case !math.IsNaN(state.Reading.Measure):
		value = Rounded(state.Reading.Measure)
	default:
		value = controller.Clip(state.Value.String(), 200)
		if r.Measure != "" {
			unit = "" // the unit is that of the measure, which is missing
		}
	}
	if !rule.HasNumber(r.DeviceCheck) {
		l.Hysteresis = rule.None
	}

	detail := state.explanation(&l)
	severity := ""
	if r.Severity != 0 {
		severity = r.Severity.String()
	}
	text := model.String
	return []model.Value{
		model.Ref(model.Address{Path: state.Path}), model.Ref(model.Address{Path: r.Device}), text(cmp.Or(c.Label, state.Label, state.Path.Base())),
		text(r.Name), text(r.Variable), text(state.State), text(value), text(unit),
		number(l.Warning), number(l.Critical), number(l.Hysteresis), model.Bool(l.Below), model.Duration(r.Wait),
		text(string(source)), text(string(warning)), text(string(critical)),
		text(strings.Join(r.Overrides, ",")), model.Bool(r.Learn != "" && !state.InUse || warning == rule.FromLearned), text(state.Alert), text(detail), text(r.Description), text(thresholdUnit),
		model.Bool(plain(r.DeviceCheck)), text(selected(r.DeviceCheck)), model.Bool(r.Warning.When+r.Critical.When != ""),
		model.Bool(state.Lost), text(severity), model.Bool(l.Strict),
	}
}

// explanation is the detail that a list shows beside a state, given its thresholds. It may be empty.
func (s *State) explanation(l *rule.Limits) string {
	r := s.Rule
	overridden := len(r.Overrides) > 0 && r.Severity == 0
	readsState := r.Warning.When+r.Critical.When != ""

	switch {
	case s.Detail != "":
		return s.Detail
	case l.Reversed():
		return "the warning threshold has no effect, because it is beyond the critical one"

	// A user who has changed the threshold expects the check to pass.
	case overridden && readsState && s.failsWithin(l):
		return "the device itself reports this state, whatever the limit; change it on the device, or disable the check"
	}
	return ""
}

// failsWithin reports whether a check is at a level whose threshold its measure does not reach.
func (s *State) failsWithin(l *rule.Limits) bool {
	measure := s.Reading.Measure
	for _, level := range []rule.Level{rule.Warning, rule.Critical} {
		if s.State == level.String() {
			known := !math.IsNaN(measure) && !math.IsNaN(l.At(level))
			return known && l.Level(measure, level) < level
		}
	}
	return false
}

// plain reports whether the thresholds of a check apply directly to its variable. An alert
// definition with the same limits, and Where as its condition, would then raise the same alerts.
func plain(c *profiles.DeviceCheck) bool {
	derived := c.Measure != "" || c.Learn != ""
	timed := c.ClearAfter != 0 || c.Window != 0
	return rule.HasNumber(c) && !derived && !timed
}

// selected is the condition for the rows that a check judges.
func selected(c *profiles.DeviceCheck) string {
	if c.Unless == "" {
		return c.Where
	}
	return profiles.All(c.Where, "!("+c.Unless+")")
}

func number(n float64) model.Value {
	if math.IsNaN(n) {
		return model.Value{}
	}
	return model.Float64(n)
}

// Rounded formats a measure with two decimals, or three digits if it is small. NaN gives no text.
func Rounded(n float64) string {
	switch {
	case math.IsNaN(n):
		return ""
	case math.Abs(n) < 1:
		return strconv.FormatFloat(n, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(n*100)/100, 'f', -1, 64)
}
