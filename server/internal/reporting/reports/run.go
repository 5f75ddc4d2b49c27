package reports

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/usage"
	"banyan/tree"
)

// Limits of making a report.
const (
	maxRunning  = 2 // others wait, which counts against maxDuration
	maxDuration = 2 * time.Minute
	maxContexts = 200_000
)

// run holds the state of making one document with one user's rights.
type run struct {
	*spec
	cfg        *Config
	who        access.Principal
	authorizer *access.Decider
	doc        *document.Document
	recorder   *usage.Recorder
	bill       *bill // nil without a price list

	lacksSeries bool // some series that belong in the report could not be read

	mu      sync.Mutex                          // guards the rest
	missing map[string]*apiv1.MissingNode       // by ID
	read    map[sourceEntry]map[model.Path]bool // the sources of the document; nil unless spec.traced
}

// render makes a document and writes it in a format.
func (s *Service) render(ctx context.Context, who access.Principal, sp *spec, format string) (*run, []byte, error) {
	if sp.kind != kindTable && sp.period.Length() <= 0 {
		return nil, nil, invalid.Setting(settingPeriod, "choose a past one, like yesterday or last-month", "it has not begun yet")
	}
	ctx, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-ctx.Done():
		return nil, nil, model.Errorf(model.KindTimeout, "the report waited too long: %d others are running", maxRunning)
	}

	var r *run
	err := s.guard.Run(ctx, func(ctx context.Context) (err error) {
		r, err = s.compose(ctx, who, sp)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	if err := s.guard.Check(r.doc.RenderBytes(format)); err != nil {
		return nil, nil, err
	}
	content, err := r.doc.Render(format)
	return r, content, err
}

// compose makes a document.
func (s *Service) compose(ctx context.Context, who access.Principal, sp *spec) (*run, error) {
	r := &run{spec: sp, cfg: &s.cfg, recorder: s.recorder, who: who, authorizer: s.cfg.Router.Decider(), missing: map[string]*apiv1.MissingNode{}}
	if sp.traced {
		r.read = map[sourceEntry]map[model.Path]bool{}
	}
	r.doc = &document.Document{
		From: sp.period.From, Until: sp.period.Until, Subtitle: sp.period.String() + ", " + zoneName(sp.period.Until),
		Origin: fmt.Sprintf("Made by Banyan at %s on %s, with the rights of %s.", s.cfg.Name, s.cfg.Now().In(sp.at.Location()).Format("2006-01-02 15:04 MST"), who.Chain),
	}

	if err := r.loadPrices(); err != nil {
		return nil, err
	}
	fill := map[string]func(context.Context) error{
		kindTable: r.table, kindAvailability: r.availability, kindAlerts: r.alerts, kindConsumption: r.consumption, kindQuery: r.promQL,
		kindUsage: r.tenantUsage,
	}[sp.kind]
	if err := fill(ctx); ctx.Err() != nil {
		return nil, &model.Error{Kind: model.KindTimeout, Detail: "the report ran out of time; the limit is " + maxDuration.String(), Remedy: "select fewer contexts or a shorter period"}
	} else if err != nil {
		return nil, err
	}
	r.doc.Title = cmp.Or(sp.title, r.doc.Title)
	for _, m := range slices.SortedFunc(maps.Values(r.missing), func(a, b *apiv1.MissingNode) int { return cmp.Compare(a.GetName(), b.GetName()) }) {
		r.doc.Missing = append(r.doc.Missing, describeMissing(m))
		at, _ := model.ParsePath(m.GetPath())
		r.addSource(at, "", "", model.EntryUnknown)
	}

	r.present(ctx)
	if sp.traced && sp.kind == kindQuery {
		if err := r.addQuerySources(ctx); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func zoneName(t time.Time) string {
	if t.Location() == time.Local {
		return t.Format("MST")
	}
	return t.Location().String()
}

func (r *run) addMissing(nodes ...*apiv1.MissingNode) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range nodes {
		r.missing[m.GetId()] = m
	}
}

func (r *run) addFigure(label string, value any) {
	r.doc.Figures = append(r.doc.Figures, document.Figure{Label: label, Value: cmp.Or(document.Text(value), "-")})
}

func (r *run) addTable(title string, columns ...document.Column) *document.Table {
	t := &document.Table{Title: title, Columns: columns, Rows: []document.Row{}}
	r.doc.Tables = append(r.doc.Tables, t)
	return t
}

func textColumn(name string) document.Column { return document.Column{Name: name} }

func numberColumn(name, unit string) document.Column {
	return document.Column{Name: name, Unit: unit, Numeric: true}
}

func barColumn(name, unit string) document.Column {
	return document.Column{Name: name, Unit: unit, Numeric: true, Bar: true}
}

// mayRead reports whether the user may read a variable or a setting of a context. A secret is never read.
func (r *run) mayRead(c *tree.Context, name string) bool {
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
	if c.Schema.VariableIndex(name) < 0 {
		i := c.Schema.SettingIndex(name)
		if i < 0 || c.Schema.Settings[i].Secret {
			return false
		}
		entity.Sort = model.EntrySetting
		entity.Local = c.Schema.Settings[i].Local
	}
	return r.authorizer.Decide(access.Question{Principal: r.who, Entity: entity, Need: model.RightView}).Allowed
}

// subject is a context, with the names of its selected entries that the user may read.
type subject struct {
	tree.Context
	names []string
	owner tree.Hop
}

// subjects returns the selected contexts that have entries, in the order of their paths. A context
// that is mounted twice counts once, so that sums are right.
func (r *run) subjects(entries func(*model.Schema) []string) ([]subject, error) {
	var found []subject
	named, seen := map[*model.Schema][]string{}, map[model.ContextID]int{}
	descend := func(at model.Path) bool {
		return r.authorizer.MayMatchBelow(r.who, at) && slices.ContainsFunc(r.paths, func(p model.Pattern) bool { return p.MayMatchBelow(at) })
	}
	r.cfg.Tree.Walk(model.Root, descend, func(c *tree.Context) bool {
		names, known := named[c.Schema]
		if !known {
			names = entries(c.Schema)
			named[c.Schema] = names
		}
		if len(names) == 0 || !r.covers(c.Path) || !controller.Sees(r.authorizer, r.who, c) {
			return true
		}
		s := subject{*c, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !r.mayRead(c, name) }), r.cfg.History.Owner(c)}
		if r.kind == kindTable && !slices.ContainsFunc(s.names, r.isFirst) {
			return true
		}
		if i, twice := seen[c.ID]; !twice && len(s.names) > 0 {
			seen[c.ID] = len(found)
			found = append(found, s)
		} else if twice && len(s.names) > len(found[i].names) {
			found[i] = s
		}
		return len(found) <= maxContexts
	})
	if len(found) > maxContexts {
		return nil, model.Errorf(model.KindExhausted, "paths selects more than %d contexts: narrow it", maxContexts)
	}
	if len(found) == 0 {
		r.doc.Warn("Nothing that you may see matches paths and variables. To include what is in a folder, write /** after its path.")
	}

	slices.SortFunc(found, func(a, b subject) int { return a.Path.Compare(b.Path) })
	for i := range found {
		for _, name := range found[i].names {
			r.addEntrySource(&found[i], name)
		}
	}
	return found, nil
}

// variablesOf returns a schema's selected variables that have a wanted type, in the order of the selection.
func (r *run) variablesOf(schema *model.Schema, wanted func(model.Type) bool) (names []string) {
	for _, pattern := range r.variables {
		for _, v := range schema.Variables {
			if wanted(v.Type) && matches(pattern, v.Name) && !slices.Contains(names, v.Name) {
				names = append(names, v.Name)
			}
		}
	}
	return names
}
