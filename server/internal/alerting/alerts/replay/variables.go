package replay

import (
	"context"
	"maps"
	"slices"
	"sort"
	"time"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"
)

const (
	maxVariables = 1000
	maxSamples   = 5_000_000
	// maxRhythms is the number of variables for which weeks of history are read to detect a
	// reporting interval.
	maxRhythms = 10

	clockNote = "the condition reads the time, but is evaluated only where there are samples"
)

// watched is one variable with everything that its conditions read.
type watched struct {
	at       model.Address
	context  tree.Context
	past     *history.Past
	vars     map[string]*history.Past
	settings map[string]model.Value
	check    *checkState // nil for a definition
}

// variables replays a definition on variables.
func (r *run) variables(ctx context.Context, s *Source) error {
	var all []*watched
	seen := map[model.Address]bool{}
	for _, item := range controller.SplitList(r.Watch) {
		selection, err := query.ParseVariables(item)
		if err != nil {
			return err
		}
		selection.Each(s.Tree, s.Decider, s.Who, func(c *tree.Context, v *model.Variable) {
			at := model.Address{Path: c.Path, Name: v.Name}
			leftOut := r.LeavesOut != nil && r.LeavesOut(at)
			covered := !leftOut && (r.Mounted || controller.Own(c))
			if covered && !seen[at] && archive.Recordable(v.Type) {
				seen[at] = true
				all = append(all, &watched{at: at, context: *c})
			}
		})
	}
	if len(all) == 0 {
		r.notes["watch matches no variable that you may see and that can be recorded"] = true
	}
	isUnnoticed := func(w *watched) bool { return r.SilenceIsUnnoticed != nil && r.SilenceIsUnnoticed(w.at) }
	if r.MissingFor == 0 && slices.ContainsFunc(all[:min(len(all), maxRhythms)], isUnnoticed) {
		r.advice = "silence would go unnoticed: the value is sent by its device, and no steady rhythm is known yet; set missing_for to be told"
	}

	var vars, settings []string
	for _, c := range []*condition.OnValue{r.When, r.Clear} {
		if c == nil {
			continue
		}
		vars = append(vars, c.Vars...)
		settings = append(settings, c.Settings...)
		if c.Clock {
			r.notes[clockNote] = true
		}
	}
	return r.playAll(ctx, all, func(w *watched) error { return r.load(ctx, s, w, vars, settings) })
}

// playAll loads and plays one variable at a time, within the limits.
func (r *run) playAll(ctx context.Context, all []*watched, load func(*watched) error) error {
	if len(all) > maxVariables {
		tooMany := model.Errorf(model.KindExhausted, "a test covers at most %d variables: try a narrower watch", maxVariables)
		if err := r.tolerate(ctx, tooMany); err != nil {
			return err
		}
		all = all[:maxVariables]
	}

	for _, w := range all {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := load(w); err != nil {
			return err
		}
		r.samples += len(w.past.Points)
		if r.samples > maxSamples {
			return model.Errorf(model.KindExhausted, "a test covers at most %d samples: try a shorter period or a narrower watch", maxSamples)
		}
		r.play(w)
		*w = watched{}
	}
	return nil
}

// load reads the history of a variable, and the other variables and settings that are named.
func (r *run) load(ctx context.Context, s *Source, w *watched, vars, settings []string) (err error) {
	if w.past, err = s.History.Read(ctx, s.Who, w.at, r.from, r.until, 0); err != nil {
		return err
	}
	if w.past.Missing != nil {
		r.missing(w.past.Missing.GetName())
	}
	r.hasHistory = r.checkCoverage(w.past) || r.hasHistory

	w.vars = map[string]*history.Past{}
	for _, name := range vars {
		past, err := s.History.Read(ctx, s.Who, model.Address{Path: w.at.Path, Name: name}, r.from, r.until, 0)
		if err == nil {
			w.vars[name] = past
			r.checkCoverage(past)
		} else if model.KindOf(err) != model.KindNotFound {
			return err
		}
	}

	w.settings = map[string]model.Value{}
	for _, name := range settings {
		entity := access.Entity{Path: w.at.Path, Kind: w.context.Schema.Kind, Sort: model.EntrySetting, Name: name}
		v := w.context.SettingNamed(name)
		if archive.Recordable(v.Type()) && s.Decider.Decide(access.Question{Principal: s.Who, Entity: entity, Need: model.RightView}).Allowed {
			w.settings[name] = secrettext.At(w.context.Schema.Kind, name, w.context.SettingNamed).Masked(v)
		}
	}
	return nil
}

// heldAt returns the point that holds at a time, if it is good.
func heldAt(past *history.Past, at int64) (archive.Point, bool) {
	i := sort.Search(len(past.Points), func(i int) bool { return past.Points[i].Time > at }) - 1
	if i < 0 {
		return archive.Point{}, false
	}
	return past.Points[i], past.Points[i].Good()
}

// play judges a variable at each of its samples, and at those of the other variables that it reads.
func (r *run) play(w *watched) {
	if len(w.past.Points) == 0 {
		return
	}

	var times []int64
	for _, past := range append(slices.Collect(maps.Values(w.vars)), w.past) {
		for _, p := range past.Points {
			times = append(times, max(p.Time, r.from.UnixMilli()))
		}
	}
	if w.check != nil {
		for _, p := range w.check.states.Points {
			times = append(times, max(p.Time, r.from.UnixMilli(), w.past.Points[0].Time))
		}
	}
	slices.Sort(times)

	subject := w.at.String()
	if w.check != nil {
		subject = w.check.Rule.Key(w.at.Path)
		r.policy = w.check.Policy
	}

	in := condition.Input{Path: w.at.Path, Kind: w.context.Schema.Kind, Device: r.IsDevice(w.context.Schema), Settings: w.settings}
	var current int64
	lastGoodAt := model.TimeOf(time.UnixMilli(times[0]))
	// silent reports whether missing_for has passed at a time, and raises the alert when it first
	// has.
	silent := func(now model.Time) bool {
		due := lastGoodAt + model.Time(r.MissingFor)
		if r.MissingFor > 0 && due < now && due > in.Now {
			r.observe(subject, due, lifecycle.Raise, model.Value{})
		}
		return r.MissingFor > 0 && due < now
	}

	for _, at := range slices.Compact(times) {
		now := model.TimeOf(time.UnixMilli(at))
		missing := silent(now)
		p, good := heldAt(w.past, at)
		in.Now = now
		if good && p.Time != current {
			if !r.machine(subject, now).Pending() { // as in the engine, previous stays while a delay runs
				in.Previous = in.Value
			}
			current = p.Time
			in.Value = p.Value(w.past.Type)
			if in.Previous.IsNone() {
				in.Previous = in.Value
			}
			lastGoodAt = now
			missing = false
		}
		switch {
		case missing:
		case good && w.check != nil:
			in.Vars = w.varsAt(at)
			r.observe(subject, now, r.checkVerdict(w.check, &in, lastGoodAt, r.machine(subject, now).Active()), in.Value)
		case w.check != nil && w.check.endsWithItsPart() && isUnsupported(w.past, at):
			r.observe(subject, now, inapplicable, model.Value{})
		case good:
			in.Vars = w.varsAt(at)
			r.observe(subject, now, r.verdict(&in), in.Value)
		default:
			r.observe(subject, now, lifecycle.Unknown, model.Value{})
		}
	}
	silent(model.TimeOf(r.until))
}

// varsAt returns the other variables that are good at a time. For a check, what the device does
// not have is null.
func (w *watched) varsAt(at int64) map[string]model.Value {
	vars := make(map[string]model.Value, len(w.vars))
	for name, past := range w.vars {
		if p, good := heldAt(past, at); good {
			vars[name] = p.Value(past.Type)
		}
	}
	if w.check == nil {
		return vars
	}

	for _, name := range w.check.Rule.Vars {
		if past := w.vars[name]; past == nil || isUnsupported(past, at) {
			vars[name] = model.Value{}
		}
	}
	return vars
}

func (r *run) failed(err error) {
	if len(r.notes) < 10 {
		r.notes["the condition could not be evaluated on some samples: "+controller.Clip(err.Error(), 200)] = true
	}
}

func (r *run) verdict(in *condition.Input) lifecycle.Verdict {
	holds := func(c *condition.OnValue) (bool, error) {
		if holds, decided := c.Quick(in.Value); decided {
			return holds, nil
		}
		return c.Holds(in)
	}
	raise, err := holds(r.When)
	clears := !raise
	if err == nil && clears && r.Clear != nil {
		clears, err = holds(r.Clear)
	}
	switch {
	case err != nil:
		r.failed(err)
		return lifecycle.Unknown
	case raise:
		return lifecycle.Raise
	case clears:
		return lifecycle.Clear
	}
	return lifecycle.Hold
}
