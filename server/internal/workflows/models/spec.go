package models

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/workflows/models/formula"
	"banyan/tree"
)

// spec holds the parsed settings of a model. It is immutable.
type spec struct {
	path      model.Path
	scope     model.Path // its tenant, or the root
	enabled   bool
	interval  time.Duration
	author    *runas.Author
	variables []variable
	records   *records // nil for a model with formulas
}

type variable struct {
	formula.Formula
	inputs []input
}

type input struct {
	formula.Input
	selection query.Variables
	tags      tags.Selector
	selectors query.Selectors
	earlier   int // index of the variable
}

func (s *spec) usesQueries() bool {
	return slices.ContainsFunc(s.variables, func(v variable) bool {
		return slices.ContainsFunc(v.inputs, func(in input) bool { return in.Sort == formula.PromQL })
	})
}

// specOf parses a model's settings. With an error, it returns a spec without variables.
func (m *Models) specOf(path model.Path, get func(string) model.Value) (*spec, error) {
	s := &spec{path: path, scope: isolation.ScopeOf(m.Tree, path), enabled: get(settingEnabled).Bool(), interval: get(settingInterval).Duration()}
	if s.interval < 100*time.Millisecond || s.interval > 24*time.Hour {
		s.interval = time.Hour
		return s, &model.Error{Kind: model.KindInvalid, Name: settingInterval, Detail: "the interval is out of range", Remedy: "use 100ms to 24h"}
	}
	var err error
	if s.author, err = runas.ParseWatcher(get(runas.SettingPrincipal).Text()); err != nil {
		return s, err
	}
	if s.records, err = m.recordsOf(get); err != nil || s.records != nil {
		return s, err
	}
	if s.variables, err = m.compile(get(settingFormulas).Text()); err != nil {
		named := model.Error{Kind: model.KindInvalid, Name: settingFormulas, Detail: err.Error()}
		if known := (*model.Error)(nil); errors.As(err, &known) {
			named.Detail, named.Remedy = known.Detail, known.Remedy
		}
		return s, &named
	}
	return s, nil
}

// compile caches its results, since each check for cycles needs the formulas of all models.
func (m *Models) compile(text string) ([]variable, error) {
	m.mu.Lock()
	all, known := m.compiled[text]
	m.mu.Unlock()
	if known {
		return all, nil
	}
	formulas, err := formula.Parse(text)
	if err != nil {
		return nil, err
	}

	for _, f := range formulas {
		if schema.SettingIndex(f.Name) >= 0 || f.Name == variableProblem {
			return nil, fmt.Errorf("a variable cannot be called %s: every model has that name already", f.Name)
		}
		v := variable{Formula: f}
		for _, given := range f.Inputs {
			in, err := m.inputOf(given, all)
			if err != nil {
				return nil, fmt.Errorf("%s: %s(): %s", f.Name, given.Sort, err.Error())
			}
			v.inputs = append(v.inputs, in)
		}
		all = append(all, v)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.compiled) > len(m.stored)+maxModels {
		clear(m.compiled)
	}
	m.compiled[text] = all
	return all, nil
}

func (m *Models) inputOf(given formula.Input, earlier []variable) (in input, err error) {
	in.Input = given
	switch in.Sort {
	case formula.Earlier:
		in.earlier = slices.IndexFunc(earlier, func(v variable) bool { return v.Name == in.Text })
	case formula.PromQL:
		in.selectors, err = m.Query.Selectors(in.Text)
	default:
		if (in.Sort == formula.Value || in.Sort == formula.Text) && strings.Contains(in.Text, "*") {
			return in, errors.New("it reads one variable; use values() for a pattern")
		}
		if in.selection, err = query.ParseVariables(in.Text); err == nil {
			in.tags, err = tags.ParseSelector(in.Tags)
		}
	}
	return in, err
}

// Check refuses formulas that are wrong or would form a cycle, and records their author.
func (m *Models) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(p.Path) }) {
		return &model.Error{Kind: model.KindInvalid, Detail: "a model cannot be at this path", Remedy: "choose one like /models/NAME"}
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}

	rewritten := p.Op == controller.OpCreate || slices.ContainsFunc(p.Settings, func(a model.Argument) bool {
		return a.Name == settingFormulas || a.Name == settingRecords || a.Name == settingReceiver
	})
	if rewritten {
		if err := runas.Sign(p); err != nil {
			return err
		}
	}
	s, err := m.specOf(p.Path, p.After)
	if err != nil {
		return err
	}
	if tenant, inside := isolation.Above(p.Tree, p.Path); inside {
		s.scope = tenant.Path // the batch may create it
		err = m.checkInTenant(p, &tenant, s)
	}
	if err != nil || !rewritten {
		return err
	}

	var others []tree.Context
	p.Tree.Walk(s.scope, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == kind && controller.Own(c) && c.Path != p.Path {
			others = append(others, *c)
		}
		return true
	})
	ofNode := 0
	for i := range others {
		if isolation.ScopeOf(p.Tree, others[i].Path).IsRoot() {
			ofNode++
		}
	}
	if s.scope.IsRoot() && ofNode >= maxModels {
		return model.Errorf(model.KindExhausted, "a node has at most %d models", maxModels)
	}

	g := m.newGraph(p.Rights)
	g.models = append(g.models, s)
	for i := range others {
		other, _ := m.specOf(others[i].Path, others[i].SettingNamed) // one that is invalid reads nothing
		g.models = append(g.models, other)
	}
	return g.refuseCycles(s)
}
