package models

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/models/formula"
	"banyan/store"
	"banyan/tree"
)

const (
	// minPause is the minimum time between two evaluations of a model that other models wake.
	minPause = 100 * time.Millisecond
	// timeout bounds one evaluation, and so how long the previous results stay good.
	timeout    = 10 * time.Second
	maxProblem = 500
)

var (
	misconfigured = model.Quality{Level: model.Bad, Reason: model.ReasonNotSet}
	outOfRange    = model.Quality{Level: model.Bad, Reason: model.ReasonRange}
)

// runner computes one model until its settings change.
type runner struct {
	*spec
	m        *Models
	id       model.ContextID
	settings []model.Value
	invalid  error // set if its settings, which another version may have accepted, are invalid
	plan     atomic.Pointer[plan]
	wake     chan struct{}
	cancel   context.CancelFunc
	done     chan struct{}

	recorder *recorder     // nil for a model with formulas
	budget   *budget       // nil outside of tenants
	waited   time.Duration // for queries, in the evaluation that is running
	bindings bindings
	previous []model.Sample // nil until something is published
	problem  string
	units    []string // of the results so far; a variable that names no unit has that of its inputs

	warning, nextWarning string // as last published, and of the evaluation that is running

	seenGood map[model.Address]bool // the inputs of good() that have been good, in the first minutes after a start
}

// plan holds the parts of a runner's state that depend on the other models.
type plan struct {
	cyclic  []bool    // for each variable
	readers []*runner // are woken when a result changes
}

func (m *Models) newRunner(c *tree.Context) *runner {
	r := &runner{m: m, id: c.ID, settings: c.Settings, wake: make(chan struct{}, 1), done: make(chan struct{})}
	r.spec, r.invalid = m.specOf(c.Path, c.SettingNamed)
	if !r.scope.IsRoot() {
		r.budget = cmp.Or(m.budgets[r.scope], &budget{})
		m.budgets[r.scope] = r.budget
	}
	if r.records != nil && r.enabled {
		r.recorder = newRecorder(r)
	}
	return r
}

func (r *runner) run(ctx context.Context) {
	defer close(r.done)
	ticker := time.NewTicker(r.interval)
	defer ticker.Stop()
	for declared := false; ; {
		if !declared {
			err := r.declare(ctx)
			r.previous = nil // its variables have new slots
			if declared = err == nil; !declared && ctx.Err() == nil {
				r.m.Log.Warn("the variables of a model cannot be declared now", "path", r.path, "error", err)
			}
		}
		if r.recorder != nil && declared {
			r.recorder.run(ctx)
		}
		results, problem := r.evaluate(ctx)
		if ctx.Err() != nil {
			return
		}
		r.publish(results, problem)
		select {
		case <-time.After(minPause):
		case <-ctx.Done():
		}
		select {
		case <-ticker.C:
		case <-r.wake:
		case <-ctx.Done():
			return
		}
	}
}

// declare binds the context to a schema that has its variables.
func (r *runner) declare(ctx context.Context) error {
	own := schema
	own.Variables = nil
	for i := range r.variables {
		v := &r.variables[i]
		own.Variables = append(own.Variables, model.Variable{Name: v.Name, Type: v.Type, Unit: v.Unit, Description: "Computed by the model."})
	}
	own.Variables = append(own.Variables, schema.Variables...)
	if r.hasWarning() {
		own.Variables = append(own.Variables, warningVariable)
	}
	encoded, err := proto.NewSchema(own)
	c, exists := r.m.Tree.Lookup(r.path)
	gone := !exists || c.ID != r.id
	if err != nil || gone || c.Schema.Hash == encoded.Hash {
		return err
	}
	r.clearChangedUnits(&c)
	_, err = r.m.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{
		store.PutSchema{Schema: encoded}, store.Rebind{Target: controller.Target(&c), Schema: encoded.Hash},
	}})
	return err
}

// clearChangedUnits clears the values whose unit is about to change, because values survive a change
// of schema.
func (r *runner) clearChangedUnits(c *tree.Context) {
	var batch tree.Batch
	for slot, old := range c.Schema.Variables {
		if slices.ContainsFunc(r.variables, func(v variable) bool { return v.Name == old.Name && v.Unit != old.Unit }) {
			batch.Add(c.Slots.First+tree.Slot(slot), model.Sample{Quality: model.QualityNotRead, Source: model.TimeOf(r.m.Now())})
		}
	}
	if len(batch.Slots) > 0 {
		r.m.Tree.Publish(&batch)
	}
}

// evaluate computes all variables. A problem is something that the model's author has to correct.
// An input of bad quality is not a problem.
func (r *runner) evaluate(ctx context.Context) (results []model.Sample, problem string) {
	all := func(q model.Quality) []model.Sample {
		return slices.Repeat([]model.Sample{{Quality: q}}, len(r.variables))
	}
	switch {
	case r.invalid != nil:
		return nil, r.invalid.Error()
	case !r.enabled:
		return all(model.Quality{Level: model.Bad, Reason: model.ReasonDisabled}), ""
	case !r.author.Present(r.m.Tree, r.m.Decider(), r.path, kind):
		return all(misconfigured), "its author no longer has access; set its formulas again to take it over"
	case r.budget.isSpent():
		return all(misconfigured), problemBudget
	}

	began := time.Now()
	r.waited = 0
	defer func() { r.budget.spend(time.Since(began) - r.waited) }()

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r.bind()
	results = all(misconfigured)
	r.units = make([]string, len(r.variables))
	for i := range r.variables {
		v := &r.variables[i]
		err := errors.New("it depends on itself")
		if !r.plan.Load().cyclic[i] {
			results[i], err = r.compute(ctx, i, results)
		}
		if err != nil {
			problem = cmp.Or(problem, v.Name+": "+series.WithoutLabels(err))
		}
	}
	return results, problem
}

// compute gives the result the worst quality of the inputs, and no value if one of them has none.
func (r *runner) compute(ctx context.Context, index int, earlier []model.Sample) (model.Sample, error) {
	v := &r.variables[index]
	values := make([]any, len(v.inputs))
	units := make([][]string, len(v.inputs))
	quality := model.QualityGood
	for i := range v.inputs {
		value, q, err := r.fetch(ctx, &v.inputs[i], earlier, &units[i])
		if err != nil {
			return model.Sample{Quality: misconfigured}, err
		}
		values[i], quality = value, worse(quality, q)
	}
	if quality.Level == model.Bad || slices.ContainsFunc(values, func(v any) bool { return v == nil }) {
		return model.Sample{Quality: quality}, nil
	}

	unit, err := v.Reconcile(values, units)
	if err != nil {
		return model.Sample{Quality: misconfigured}, err
	}
	value, err := v.Eval(ctx, values)
	if err == nil && v.Type == model.TypeFloat64 {
		var declared float64
		declared, err = v.Declared(value.Float64(), unit)
		value = model.Float64(declared)
		r.units[index] = cmp.Or(v.Unit, unit)
	}

	switch {
	case errors.Is(err, formula.ErrNotFinite):
		return model.Sample{Quality: outOfRange}, nil
	case err != nil:
		return model.Sample{Quality: misconfigured}, err
	}
	return model.Sample{Value: value, Quality: quality}, nil
}

// publish publishes the results by the context's actual schema, which is an older one while declare
// fails.
func (r *runner) publish(results []model.Sample, problem string) {
	c, exists := r.m.Tree.Lookup(r.path)
	if !exists || c.ID != r.id {
		return
	}
	var batch tree.Batch
	now := model.TimeOf(r.m.Now())
	for slot, declared := range c.Schema.Variables {
		sample := model.Sample{Quality: misconfigured}
		i := slices.IndexFunc(r.variables, func(v variable) bool {
			return v.Name == declared.Name && v.Type == declared.Type && v.Unit == declared.Unit
		})
		isWarning := declared.Name == warningVariable.Name && declared.Type == model.TypeString && r.hasWarning()
		switch {
		case isWarning && r.previous != nil && r.nextWarning == r.warning:
			continue
		case isWarning:
			sample = model.Sample{Value: model.String(r.nextWarning)}
		case declared.Name == variableProblem && r.previous != nil && problem == r.problem:
			continue
		case declared.Name == variableProblem:
			sample = model.Sample{Value: model.String(controller.Clip(problem, maxProblem))}
		case i >= 0:
			sample = results[i]
		}
		sample.Source = now
		batch.Add(c.Slots.First+tree.Slot(slot), sample)
	}
	if len(batch.Slots) > 0 {
		r.m.Tree.Publish(&batch)
	}
	if !slices.EqualFunc(results, r.previous, func(a, b model.Sample) bool { return a.Quality == b.Quality && a.Value.Equal(b.Value) }) {
		for _, reader := range r.plan.Load().readers {
			controller.Signal(reader.wake)
		}
	}
	r.previous, r.problem = results, problem
	r.warning, r.nextWarning = r.nextWarning, ""
}
