package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/condition"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/tree"
)

const timeout = 2 * time.Minute

// Function is the function of a definition that replays it.
var Function = model.Function{
	Name: "test", Right: model.RightView, Idempotent: true,
	Description: "Lists the alerts that the definition would have raised in the past, with the caller's rights. It changes nothing.",
	Parameters: []model.Field{
		{Name: "from", Type: model.TypeTime, Optional: true, Description: "The default is a day before until."},
		{Name: "until", Type: model.TypeTime, Optional: true, Description: "The default is now."},
		{Name: "changes", Type: model.TypeString, Optional: true, Description: "Settings to try instead of the stored ones, one NAME=VALUE a line."},
	},
	Results: []model.Field{
		{Name: "alerts", Type: model.TypeTable, Description: "subject, raised, cleared and the value that raised it, oldest first."},
		{Name: "series", Type: model.TypeInt64, Description: "How many variables or series had data."},
		{Name: "notes", Type: model.TypeString, Description: "What limits the result, one note a line."},
		{Name: "missing", Type: model.TypeString, Description: "The nodes that did not answer, separated by commas."},
	},
}

// Definition is what a replay needs of an alert definition: either Rule and Query, or the rest.
type Definition struct {
	Policy lifecycle.Policy
	Rule   *series.Rule
	Query  series.Range

	Watch       string
	Mounted     bool
	When, Clear *condition.OnValue
	MissingFor  time.Duration
	IsDevice    func(*model.Schema) bool
	// SilenceIsUnnoticed reports whether a variable could stop without raising blind-limit.
	SilenceIsUnnoticed func(model.Address) bool
}

// Source is the past as one user may see it.
type Source struct {
	Tree    *tree.Tree
	History *history.History
	Decider *access.Decider
	Who     access.Principal
}

// Settings returns the settings of a definition with the changes of a call applied.
func Settings(at *tree.Context, given controller.Arguments) (func(string) model.Value, error) {
	changed := *at
	changed.Settings = make([]model.Value, len(at.Schema.Settings))
	copy(changed.Settings, at.Settings)
	for line := range strings.Lines(given.Text("changes", "")) {
		name, text, found := strings.Cut(strings.TrimSpace(line), "=")
		i := at.Schema.SettingIndex(name)
		if !found || i < 0 {
			return nil, model.Errorf(model.KindInvalid, "%.80q is not NAME=VALUE for a setting of the definition", strings.TrimSpace(line))
		}
		var err error
		if changed.Settings[i], err = model.ParseText(at.Schema.Settings[i].Type, text); err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", name, err)
		}
	}
	return changed.SettingNamed, nil
}

// run is one replay.
type run struct {
	player
	*Definition
	from, until time.Time
	notes       map[string]bool
	absent      map[string]bool // names of nodes
}

func newRun(d *Definition, from, until time.Time) *run {
	return &run{player{policy: d.Policy, tracks: map[string]*track{}}, d, from, until, map[string]bool{}, map[string]bool{}}
}

// Run answers a call of Function.
func (s *Source) Run(ctx context.Context, d *Definition, given controller.Arguments, now time.Time) ([]model.Argument, error) {
	until := min(cmp.Or(given["until"].Time(), model.TimeOf(now)), model.TimeOf(now))
	from := cmp.Or(given["from"].Time(), until-model.Time(24*time.Hour))
	if from >= until || from <= 0 {
		return nil, model.Errorf(model.KindInvalid, "the period must begin after 1970, before it ends, and before now")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r := newRun(d, from.Std(), until.Std())
	var err error
	switch {
	case d.Rule != nil:
		err = r.query(ctx)
	case d.Watch != "":
		err = r.variables(ctx, s)
	default:
		err = &model.Error{Kind: model.KindUnsupported, Detail: "only definitions with watch or query can be replayed", Remedy: "for events, use banyan events search"}
	}
	if err != nil {
		return nil, err
	}
	found, err := r.finish(until)
	table := &model.Table{Columns: []model.Column{
		{Name: "subject", Type: model.TypeString}, {Name: "raised", Type: model.TypeTime}, {Name: "cleared", Type: model.TypeTime}, {Name: "value", Type: model.TypeString},
	}}
	for _, o := range found {
		table.Rows = append(table.Rows, []model.Value{
			model.String(o.subject), model.Instant(o.raised), controller.InstantOrNone(o.cleared), model.String(valueText(o.value)),
		})
	}
	return []model.Argument{
		{Name: "alerts", Value: model.TableValue(table)}, {Name: "series", Value: model.Int64(int64(len(r.tracks)))},
		{Name: "notes", Value: model.String(strings.Join(slices.Sorted(maps.Keys(r.notes)), "\n"))},
		{Name: "missing", Value: model.String(strings.Join(slices.Sorted(maps.Keys(r.absent)), ", "))},
	}, err
}

func valueText(v model.Value) string {
	if v.Type() == model.TypeFloat64 {
		return fmt.Sprintf("%.7g", v.Float64())
	}
	return controller.Clip(v.String(), 60)
}

func (r *run) missing(node string) {
	r.absent[node] = true
	r.notes["the node "+node+" did not answer, so its history is incomplete"] = true
}

func (r *run) query(ctx context.Context) error {
	step := r.Rule.Every
	if coarse := (r.until.Sub(r.from) / series.MaxSteps).Truncate(time.Second) + time.Second; coarse > step {
		step = coarse
		r.notes[fmt.Sprintf("the period is long, so the query ran every %s instead of every %s", coarse, r.Rule.Every)] = true
	}
	e, learning := series.NewEvaluator(r.Rule, r.Query), map[string]bool{}
	err := e.Replay(ctx, r.from, r.until, step, func(at time.Time, s *series.Sample) {
		learning[s.Name] = learning[s.Name] || s.Reason == series.Learning
		r.observe(s.Name, model.TimeOf(at), s.Verdict, model.Float64(s.Value))
	})
	maps.DeleteFunc(learning, func(_ string, is bool) bool { return !is })
	if len(learning) > 0 {
		r.notes[fmt.Sprintf("%d series could not be judged at times: a baseline needs three seasons of history", len(learning))] = true
	}
	for reason := range e.Lacks {
		r.notes["the history that the query reads is incomplete ("+reason+")"] = true
	}
	for _, name := range e.Missing {
		r.missing(name)
	}
	return err
}
