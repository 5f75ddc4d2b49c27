package profiles

import (
	"cmp"
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/condition"
	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// MaxChecks is the maximum number of checks in one profile.
const MaxChecks = 1000

var checkName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,63}$`)

// checkKeys are the keys of one check.
type checkKeys struct {
	Table   string `profile:"table"`
	Value   string `profile:"value"`
	Where   string `profile:"where"`
	Unless  string `profile:"unless"`
	Measure string `profile:"measure"`
	Unit    string `profile:"unit"`
	Below   bool   `profile:"below"`
	Strict  bool   `profile:"strict"`

	OK            string `profile:"ok"`
	OKWhen        string `profile:"ok_when"`
	Warning       string `profile:"warning"`
	Critical      string `profile:"critical"`
	WarningWhen   string `profile:"warning_when"`
	CriticalWhen  string `profile:"critical_when"`
	WarningLimit  string `profile:"warning_limit"`
	CriticalLimit string `profile:"critical_limit"`

	Hysteresis float64       `profile:"hysteresis"`
	Delay      time.Duration `profile:"delay"`
	ClearAfter time.Duration `profile:"clear_after"`
	Learn      string        `profile:"learn"`
	Transient  string        `profile:"transient"`
	ClearWhen  string        `profile:"clear_when"`
	DependsOn  []string      `profile:"depends_on"`
	KeepAlert  bool          `profile:"keep_alert"`

	Message     string `profile:"message"`
	Description string `profile:"description"`
	Enabled     bool   `profile:"enabled"`
	Fallback    bool   `profile:"fallback"`
}

// deviceChecks reads the checks section, in which each name has one check or a list of them.
func (p *parser) deviceChecks() {
	if !p.Good() {
		return // types may be missing
	}
	var sources []*Source // of the checks
	for _, e := range p.checkSection.list {
		if !checkName.MatchString(e.Name) {
			p.Add(yamlfile.MarkOf(e.Key), "use up to 64 lower-case letters, digits and -", "%.80q cannot be the name of a check", e.Name)
			continue
		}
		list, _ := p.checkSection.mappings(e, "the check "+e.Name)
		if len(p.profile.Checks)+len(list) > MaxChecks {
			p.Add(yamlfile.MarkOf(e.Key), "split the profile", "at most %d checks are allowed", MaxChecks)
			return
		}
		for i := range list {
			var place struct {
				Table string `profile:"table"`
				Value string `profile:"value,required"`
			}
			head := list[i]
			head.list = slices.DeleteFunc(slices.Clone(head.list), func(e yamlfile.Entry) bool { return e.Name != "table" && e.Name != "value" })
			if head.Decode(&place) {
				p.profile.Checks = append(p.profile.Checks, p.profile.ReadCheck(&list[i], Standard(e.Name, place.Table, place.Value)))
				sources = append(sources, &list[i])
			}
		}
	}
	checkDependencies(p.profile.Checks[len(p.profile.Checks)-len(sources):], sources)
}

// checkDependencies reports unknown names in depends_on. It also reports cycles, because the checks
// in a cycle would suppress each other.
func checkDependencies(checks []DeviceCheck, sources []*Source) {
	parents := map[string][]string{}
	for _, c := range checks {
		parents[c.Name] = append(parents[c.Name], strings.FieldsFunc(c.DependsOn, func(r rune) bool { return r == ',' })...)
	}
	for i, c := range checks {
		if c.DependsOn == "" {
			continue
		}
		for name := range strings.SplitSeq(c.DependsOn, ",") {
			beside := func(o DeviceCheck) bool {
				sameScope := o.Table == "" || o.Table == c.Table || c.Table == ""
				return o.Name == name && sameScope
			}
			// The driver or another profile may have a standard check.
			if !slices.ContainsFunc(checks, beside) && !slices.ContainsFunc(standardChecks, beside) {
				sources[i].Fault("depends_on", "name a check of this profile, on the device or the same table", "there is no check %.80q", name)
			}
		}
		if Reaches(parents, c.Name, c.Name) {
			sources[i].Fault("depends_on", "remove one dependency", "it depends on itself")
		}
	}
}

// Reaches reports whether a check depends on another, directly or indirectly. parents holds the
// direct dependencies.
func Reaches(parents map[string][]string, from, to string) bool {
	seen := map[string]bool{}
	for open := slices.Clone(parents[from]); len(open) > 0; open = open[1:] {
		if !seen[open[0]] {
			seen[open[0]] = true
			open = append(open, parents[open[0]]...)
		}
	}
	return seen[to]
}

// ReadCheck applies the keys of a check to its defaults, and reports mistakes. Only a driver's Check
// may call it, once the points have their types.
func (p *Profile) ReadCheck(s *Source, c DeviceCheck) DeviceCheck {
	k := checkKeys{
		Table: c.Table, Value: c.Variable, Measure: c.Measure, Unit: c.Unit, Below: c.Below, Strict: c.Strict, Hysteresis: c.Hysteresis, Delay: c.Delay,
		ClearAfter: c.ClearAfter, Message: c.Message, Description: c.Description, Enabled: true, Fallback: c.Fallback,
	}
	if !s.Decode(&k) {
		return c
	}
	scope, variable, found := p.checkScope(s, &k)
	if !found {
		return c
	}
	if k.Table != c.Table || k.Value != c.Variable {
		s.Fault("", "leave table and value out", "it watches what its source reads")
	}
	k.checkExpressions(s, scope)
	numeric := k.Measure != "" || variable.Type == model.TypeInt64 || variable.Type == model.TypeFloat64
	if !numeric {
		c.Warning.Threshold = nil
		c.Critical.Threshold = nil
		k.Hysteresis = 0
		k.Unit = ""
	}
	c.Warning = level(s, "warning", c.Warning, k.Warning, k.WarningWhen, k.WarningLimit, numeric)
	c.Critical = level(s, "critical", c.Critical, k.Critical, k.CriticalWhen, k.CriticalLimit, numeric)
	c.OKWhen(All(p.healthyStates(s, &k), k.OKWhen))
	c.Unless = Any(c.Unless, k.Unless)
	c.Transient = cmp.Or(k.Transient, c.Transient)
	c.Where = All(c.Where, k.Where)
	c.Measure = k.Measure
	c.Unit = k.Unit
	c.Below = k.Below
	c.Learn = k.Learn
	c.Hysteresis = k.Hysteresis
	c.Delay = k.Delay
	c.ClearAfter = k.ClearAfter
	c.Message = k.Message
	c.Description = k.Description
	c.Disabled = !k.Enabled
	c.Fallback = k.Fallback
	c.Strict = k.Strict
	c.ClearWhen = k.ClearWhen
	c.KeepAlert = k.KeepAlert
	c.DependsOn = strings.Join(k.DependsOn, ",")
	c.validate(s)
	return c
}

// checkScope returns the variables that a check may name, and the one that it watches.
func (p *Profile) checkScope(s *Source, k *checkKeys) (scope []model.Variable, watched model.Variable, found bool) {
	scope = append(variables(p.Points), p.Derived...)
	if k.Table != "" {
		at := slices.IndexFunc(p.Tables, func(t Table) bool { return t.Name == k.Table })
		if at < 0 {
			s.Fault("table", "name a table of this profile", "there is no table %.80q", k.Table)
			return nil, watched, false
		}
		scope = variables(p.Tables[at].Columns)
	}
	watched, found = variableIn(s, "value", scope, k.Value)
	return scope, watched, found
}

func variableIn(s *Source, key string, scope []model.Variable, name string) (model.Variable, bool) {
	names := make([]string, len(scope))
	for i, v := range scope {
		if v.Name == name {
			return v, true
		}
		names[i] = v.Name
	}
	s.Fault(key, cmp.Or(yamlfile.DidYouMean(name, names), "name a point, or a column of the table"), "there is no %.80q", name)
	return model.Variable{}, false
}

func (k *checkKeys) checkExpressions(s *Source, scope []model.Variable) {
	for _, e := range []struct {
		key, text string
		parse     func(string) (*condition.OnValue, error)
	}{
		{"where", k.Where, condition.ParseCheck}, {"learn", k.Learn, condition.ParseCheck}, {"clear_when", k.ClearWhen, condition.ParseCheck},
		{"unless", k.Unless, condition.ParseCheck}, {"transient", k.Transient, condition.ParseCheck}, {"ok_when", k.OKWhen, condition.ParseCheck},
		{"warning_when", k.WarningWhen, condition.ParseCheck}, {"critical_when", k.CriticalWhen, condition.ParseCheck},
		{"measure", k.Measure, condition.ParseCheckMeasure},
		{"warning_limit", k.WarningLimit, condition.ParseCheckMeasure}, {"critical_limit", k.CriticalLimit, condition.ParseCheckMeasure},
	} {
		if e.text == "" {
			continue
		}
		parsed, err := e.parse(e.text)
		if err != nil {
			wrong := &model.Error{Detail: err.Error()}
			errors.As(err, &wrong)
			s.Fault(e.key, wrong.Remedy, "%s", wrong.Detail)
			continue
		}
		for _, name := range parsed.Vars {
			variableIn(s, e.key, scope, name)
		}
		if why := parsed.Mismatch(&model.Schema{Variables: scope}, k.Value); why != "" {
			s.Fault(e.key, "compare text with text in quotes, and numbers with numbers", "%s %s", e.key, why)
		}
	}
}

// level applies the three keys of a level to its default.
func level(s *Source, key string, l Level, threshold, when, limit string, numeric bool) Level {
	l.When = Any(l.When, when)
	l.Limit = cmp.Or(limit, l.Limit)
	number, err := strconv.ParseFloat(threshold, 64)
	finite := err == nil && !math.IsNaN(number) && !math.IsInf(number, 0)
	switch {
	case threshold == "" && (numeric || limit == ""):
	case threshold == "none":
		l.Threshold = nil
	case threshold != "" && !finite:
		s.Fault(key, "write a number or none; a condition belongs in "+key+"_when", "%s is %.80q", key, threshold)
	case !numeric:
		s.Fault(key, "add a measure that gives a number, or use "+key+"_when", "its value is no number, so it cannot reach a threshold")
	default:
		l.Threshold = &number
	}
	return l
}

// validate reports keys that conflict.
func (c *DeviceCheck) validate(s *Source) {
	warning, critical := c.Warning.Threshold, c.Critical.Threshold
	twoThresholds := warning != nil && critical != nil && *warning != *critical
	hasLevel := c.Warning != Level{} || c.Critical != Level{}
	learnsItsLevel := c.Peak || c.Unchanging
	switch {
	case !hasLevel && !learnsItsLevel:
		s.Fault("", "add ok, warning, critical, warning_when or critical_when", "it can never fail")
	case twoThresholds && (*warning > *critical) != c.Below:
		s.Fault("warning", "give both thresholds, and below: true if low values are bad", "critical (%g) is reached before warning (%g)", *critical, *warning)
	case c.Hysteresis < 0:
		s.Fault("hysteresis", "write 0 or more", "hysteresis is negative")
	case c.Delay < 0 || c.ClearAfter < 0:
		s.Fault("delay", "write 0 or more", "a duration is negative")
	}
}
