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
	"banyan/internal/condition"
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
		{Name: "check", Type: model.TypeString, Optional: true, Description: "For /alerts/checks: only this check. changes are then settings of an override, such as warning=70."},
	},
	Results: []model.Field{
		{Name: "alerts", Type: model.TypeTable, Description: "subject, raised, cleared and the value that raised it, oldest first."},
		{Name: "series", Type: model.TypeInt64, Description: "How many variables or series had data."},
		{Name: "notes", Type: model.TypeString, Description: "What limits the result, one note a line."},
		{Name: "missing", Type: model.TypeString, Description: "The nodes that did not answer, separated by commas."},
		{Name: "state", Type: model.TypeString, Description: "complete; partial if a limit was reached or some history is missing; unknown if there is none."},
	},
}

// Definition is what a replay needs of an alert definition: Rule with Query and Inputs, or Checks,
// or Watch and what follows it.
type Definition struct {
	Policy lifecycle.Policy
	Rule   *series.Rule
	Query  series.Range
	Inputs func() ([]model.Address, error) // the variables that the query selects

	OfChecks bool
	Checks   []Check
	Caveats  []string // why the result may differ from what the node would have done

	Watch       string
	LeavesOut   func(model.Address) bool // may be nil
	Mounted     bool
	When, Clear *condition.OnValue
	MissingFor  time.Duration
	IsDevice    func(*model.Schema) bool
	// SilenceIsUnnoticed reports whether a variable could stop without raising blind-limit. It may be nil.
	SilenceIsUnnoticed func(model.Address) bool
}

// Source gives access to history with one user's rights.
type Source struct {
	Tree    *tree.Tree
	History *history.History
	Decider *access.Decider
	Who     access.Principal
}

// Changed returns a copy of a context with the changes of a call applied.
func Changed(at *tree.Context, given controller.Arguments) (*tree.Context, error) {
	changed := *at
	changed.Settings = make([]model.Value, len(at.Schema.Settings))
	copy(changed.Settings, at.Settings)
	for line := range strings.Lines(given.Text("changes", "")) {
		name, text, found := strings.Cut(strings.TrimSpace(line), "=")
		i := at.Schema.SettingIndex(name)
		if !found || i < 0 {
			return nil, model.Errorf(model.KindInvalid, "%.80q is not NAME=VALUE for a setting of the %s", strings.TrimSpace(line), nounOf(at))
		}
		var err error
		if changed.Settings[i], err = model.ParseText(at.Schema.Settings[i].Type, text); err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", name, err)
		}
	}
	return &changed, nil
}

func nounOf(c *tree.Context) string {
	if c.Schema.Kind == access.KindOverride {
		return "check"
	}
	return "definition"
}

// run is one replay.
type run struct {
	player
	*Definition
	from, until time.Time
	notes       map[string]bool // each makes the result partial
	advice      string
	absent      map[string]bool // names of nodes
	hasHistory  bool
	samples     int
	tolerant    bool // a limit makes the result partial, instead of failing the call
}

func newRun(d *Definition, from, until time.Time) *run {
	return &run{
		player: player{policy: d.Policy, tracks: map[string]*track{}}, Definition: d, from: from, until: until,
		notes: map[string]bool{}, absent: map[string]bool{}, tolerant: d.OfChecks,
	}
}

// periodOf reads the parameters from and until.
func periodOf(given controller.Arguments, now time.Time) (from, until time.Time, err error) {
	end := min(cmp.Or(given["until"].Time(), model.TimeOf(now)), model.TimeOf(now))
	start := cmp.Or(given["from"].Time(), end-model.Time(24*time.Hour))
	if start >= end || start <= 0 {
		err = model.Errorf(model.KindInvalid, "the period must begin after 1970, before it ends, and before now")
	}
	return start.Std(), end.Std(), err
}

// replay returns the alerts of the period.
func (r *run) replay(ctx context.Context, s *Source) ([]occurrence, error) {
	for _, caveat := range r.Caveats {
		r.notes[caveat] = true
	}

	var err error
	switch {
	case r.OfChecks:
		err = r.checks(ctx, s)
	case r.Rule != nil:
		err = r.query(ctx)
		r.hasHistory = len(r.tracks) > 0
		if err == nil {
			r.checkInputCoverage(ctx, s)
		}
	case r.Watch != "":
		err = r.variables(ctx, s)
	default:
		err = &model.Error{Kind: model.KindUnsupported, Detail: "only definitions with watch or query can be replayed", Remedy: "for events, use banyan events search"}
	}
	if err = r.tolerate(ctx, err); err != nil {
		return nil, err
	}

	found, err := r.finish(model.TimeOf(r.until))
	return found, r.tolerate(ctx, err)
}

// tolerate turns the error of a limit into a note, if the run is tolerant.
func (r *run) tolerate(ctx context.Context, err error) error {
	switch {
	case err == nil, !r.tolerant:
		return err
	case ctx.Err() != nil:
		r.notes["the replay ran out of time: try a shorter period"] = true
	case model.KindOf(err) == model.KindExhausted:
		r.notes[err.Error()] = true
	default:
		return err
	}
	return nil
}

// Run answers a call of Function.
func (s *Source) Run(ctx context.Context, d *Definition, given controller.Arguments, now time.Time) ([]model.Argument, error) {
	from, until, err := periodOf(given, now)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r := newRun(d, from, until)
	found, err := r.replay(ctx, s)
	if err != nil {
		return nil, err
	}

	notes := slices.Sorted(maps.Keys(r.notes))
	if r.advice != "" {
		notes = append(notes, r.advice)
	}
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
		{Name: "notes", Value: model.String(strings.Join(notes, "\n"))},
		{Name: "missing", Value: model.String(strings.Join(slices.Sorted(maps.Keys(r.absent)), ", "))},
		{Name: "state", Value: model.String(r.state())},
	}, nil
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

// query replays a definition on a query.
func (r *run) query(ctx context.Context) error {
	step := r.Rule.Every
	if coarse := (r.until.Sub(r.from) / series.MaxSteps).Truncate(time.Second) + time.Second; coarse > step {
		step = coarse
		r.notes[fmt.Sprintf("the period is long, so the query ran every %s instead of every %s", coarse, r.Rule.Every)] = true
	}

	e := series.NewEvaluator(r.Rule, r.Query)
	learning := map[string]bool{}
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
