// Package series judges the results of a PromQL query for an alert definition, optionally against a
// seasonal baseline, and renders the texts of Prometheus alerting rules. It knows nothing of an
// alert's life cycle.
package series

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/timeseries/query/lineage"

	"github.com/prometheus/prometheus/promql/parser"
)

// The names of the settings.
const (
	SettingQuery     = "query"
	SettingBaseline  = "baseline"
	settingEvery     = "every"
	settingTolerance = "tolerance"
)

// Limits of one definition.
const (
	maxSeries    = 10_000
	maxBaselines = 1000 // each takes 11 KB for a season of a day, and 75 KB for a week
)

// Settings are those of a definition on a query.
var Settings = []model.Setting{
	model.TextOption(SettingQuery, model.HoldsCode, "Instead of watch: PromQL, like avg_over_time(temperature[1h]) > 80. Each series of the result is an alert, unless when or baseline decides."),
	model.Option(settingEvery, model.Plain, model.Duration(30*time.Second), "How often the query runs, 1s to 24h."),
	model.Option(SettingBaseline, model.Plain, model.Duration(0), "A season such as 24h or 168h: raises the alert when a series of the query is unusual for this time of it. 0 is off."),
	model.Option(settingTolerance, model.Plain, model.Float64(5), "How many standard deviations from the baseline are still normal."),
}

// Placeholders are the names that a message may use.
var Placeholders = []string{"series", "value", "expected", "path", "name", "node", "labels.NAME"}

// Rule is the parsed settings of a definition on a query. It is immutable.
type Rule struct {
	Query    string
	Every    time.Duration
	Group    string
	Alerting *Alerting // nil unless it is a Prometheus alerting rule

	season      time.Duration
	tolerance   float64
	when, clear *condition.OnValue

	// Counts is the range within which the query counts events, or 0 if it does something else.
	Counts time.Duration
}

// NewRule checks the settings, except for the syntax of the query. when and clears may be nil.
func NewRule(get func(string) model.Value, when, clears *condition.OnValue) (*Rule, error) {
	alerting, err := NewAlerting(get)
	r := &Rule{get(SettingQuery).Text(), get(settingEvery).Duration(), get(SettingGroup).Text(), alerting, get(SettingBaseline).Duration(), get(settingTolerance).Float64(), when, clears, 0}
	if r.season == 0 && when == nil {
		r.Counts = countingRange(r.Query)
	}
	switch {
	case err != nil:
		return nil, err
	case r.Every < time.Second || r.Every > 24*time.Hour:
		return nil, invalid.Setting(settingEvery, "use 1s to 24h", "the interval is out of range")
	case r.season != 0 && (r.season < time.Hour || r.season > 168*time.Hour):
		return nil, invalid.Setting(SettingBaseline, "use 1h to 168h, usually 24h or 168h", "the season is out of range")
	case !(r.tolerance > 0):
		return nil, invalid.Setting(settingTolerance, "start with 5", "the tolerance must be positive")
	case clears != nil && r.isFilter():
		return nil, invalid.Setting("clear", "move the threshold from the query to when", "the query alone decides, so clear would never be evaluated")
	}
	for _, c := range []*condition.OnValue{when, clears} {
		if c != nil && r.lacksInputOf(c) {
			return nil, invalid.Setting("when", "use value, path, kind and now, and with a baseline vars.expected and vars.deviation", "a condition on a query cannot read that")
		}
	}
	return r, nil
}

// lacksInputOf reports whether a condition reads something that the rule's series do not have.
func (r *Rule) lacksInputOf(c *condition.OnValue) bool {
	unknown := func(name string) bool {
		ofBaseline := name == "expected" || name == "deviation"
		return r.season == 0 || !ofBaseline
	}
	return c.Previous || len(c.Settings) > 0 || slices.ContainsFunc(c.Vars, unknown)
}

// isFilter reports whether a series raises an alert just by being in the result.
func (r *Rule) isFilter() bool { return r.when == nil && r.season == 0 }

// Message is the default message.
func (r *Rule) Message() string {
	if r.season != 0 {
		return "{series} is {value}, and usually {expected}"
	}
	if r.asksForAbsence() { // its value is always 1
		return "no data for {series}"
	}
	return "{series} is {value}"
}

func (r *Rule) asksForAbsence() bool {
	expression, _ := parser.NewParser(parser.Options{}).ParseExpr(r.Query) // nil if it is malformed
	call, is := expression.(*parser.Call)
	return is && (call.Func.Name == "absent" || call.Func.Name == "absent_over_time")
}

// Range runs the rule's query for each step from start to end.
type Range func(ctx context.Context, start, end time.Time, step time.Duration) (*apiv1.QueryResponse, error)

// Sample is the value of one series at one time, and the verdict on it.
type Sample struct {
	Name            string // identifies the series
	Labels          map[string]string
	Value, Expected float64
	Verdict         lifecycle.Verdict
	Reason          string         // for Unknown
	Caveat          string         // ends the alert's message if the value is incomplete or estimated
	Texts           *Texts         // of an alerting rule, if the verdict is Raise or Hold
	Absences        []lineage.Lack // the inputs whose lack is why it is in the result, as with absent()
	asked           []string       // the queries that its templates have run
	lacking         bool           // one of its inputs had no good value at the time of the evaluation
}

// Text is the value as the Prometheus API writes it.
func (s *Sample) Text() string { return strconv.FormatFloat(s.Value, 'e', -1, 64) }

// nameOf is a variable's address, or the labels of an aggregate. Tags are not part of an address,
// so changing them does not replace the alert.
func nameOf(labels map[string]string) string {
	if path, variable := pathOf(labels), labels["__name__"]; path != "" && variable != "" {
		return path + ":" + variable
	} else if path != "" {
		return path
	}
	return fullName(labels)
}

// fullName names a series by all its labels.
func fullName(labels map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, fmt.Sprintf("%s=%q", name, labels[name]))
	}
	if pairs == nil {
		return "the result"
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

// NamesOf names the series of an answer. Those that would share a name get all their labels.
func NamesOf(all []*apiv1.QuerySeries) []string {
	names, uses := make([]string, len(all)), map[string]int{}
	for i, s := range all {
		names[i] = nameOf(s.GetLabels())
		uses[names[i]]++
	}
	for i, s := range all {
		if uses[names[i]] > 1 {
			names[i] = fullName(s.GetLabels())
		}
	}
	return names
}

// judge fills in the verdict. b is nil without a baseline.
func (r *Rule) judge(s *Sample, at time.Time, b *baseline) error {
	path, _ := model.ParsePath(s.Labels["path"])
	in := &condition.Input{Value: model.Float64(s.Value), Path: path, Kind: s.Labels["kind"], Now: model.TimeOf(at)}
	s.Verdict = lifecycle.Unknown
	s.Reason = "its value is not a number"
	if math.IsNaN(s.Value) {
		return nil
	}

	raise := true
	if b != nil {
		expected, deviation, known := b.compare(at, s.Value)
		b.add(at, s.Value)
		if !known {
			s.Reason = Learning
			return nil
		}
		s.Expected = expected
		raise = math.Abs(deviation) > r.tolerance
		in.Vars = map[string]model.Value{"expected": model.Float64(expected), "deviation": model.Float64(deviation)}
	}

	var err error
	if raise && r.when != nil {
		raise, err = r.when.Holds(in)
	}
	clears := !raise
	if err == nil && clears && r.clear != nil {
		clears, err = r.clear.Holds(in)
	}
	switch {
	case err != nil:
		s.Reason = "its condition cannot be evaluated"
	case raise:
		s.Verdict = lifecycle.Raise
	case clears:
		s.Verdict = lifecycle.Clear
	default:
		s.Verdict = lifecycle.Hold
	}
	return err
}

// Learning is the reason why a series with too little history is not judged.
const Learning = "its baseline needs three seasons of history"
