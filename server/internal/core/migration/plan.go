package migration

import (
	"slices"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// stepsOf has the indexes in steps for each kind.
var stepsOf = func() map[string][]int {
	byKind := map[string][]int{}
	for i := range steps {
		for _, kind := range steps[i].Kinds {
			byKind[kind] = append(byKind[kind], i)
		}
	}
	return byKind
}()

// plan is what the steps do to one context.
type plan struct {
	writes    []store.Setting        // an empty value deletes the stored one
	defaults  map[string]model.Value // of the interim schema
	retired   []model.Setting        // those that are dropped or moved
	additions []addition
}

// planFor returns what remains to be done for a context, which has a kind in this version.
func (e *evidence) planFor(c *tree.Context, kind string) plan {
	p := plan{defaults: map[string]model.Value{}}
	for _, i := range stepsOf[kind] {
		s := &steps[i]
		value := controller.Stored(c, s.Setting)
		switch {
		case !s.concerns(e, c):
		case s.Adds != nil:
			p.additions = append(p.additions, s.Adds(e, c)...)
		case s.PinOf != nil:
			p.pin(c, s.Setting, s.PinOf(e, c))
		case !s.Pin.IsNone():
			p.pin(c, s.Setting, s.Pin)
		default:
			p.retired = append(p.retired, c.Schema.Settings[c.Schema.SettingIndex(s.Setting)])
			p.move(value, s.Setting, s.MoveTo)
		}
	}
	return p
}

// move deletes a stored value, and stores it under another name unless that is empty.
func (p *plan) move(value model.Value, from, to string) {
	if value.IsNone() {
		return
	}
	p.writes = append(p.writes, store.Setting{Name: from})
	if to != "" {
		p.writes = append(p.writes, store.Setting{Name: to, Value: value})
	}
}

func (p *plan) pin(c *tree.Context, setting string, value model.Value) {
	p.defaults[setting] = value
	if controller.Stored(c, setting).IsNone() {
		p.writes = append(p.writes, store.Setting{Name: setting, Value: value})
	}
}

// concerns reports whether the step applies to a context.
func (s *step) concerns(e *evidence, c *tree.Context) bool {
	removes := s.Drop || s.MoveTo != ""
	switch {
	case s.Needs != "" && c.SettingNamed(s.Needs).Text() == "", removes && c.Schema.SettingIndex(s.Setting) < 0:
		return false
	case s.PinOf != nil:
		return controller.Stored(c, s.Setting).IsNone()
	case s.When != nil:
		return s.When(e, c)
	case !s.Pin.IsNone():
		return c.Schema.SettingIndex(s.Setting) < 0 || defaultOf(c.Schema, s.Setting).Equal(s.Pin)
	}
	return true
}

func defaultOf(schema *model.Schema, setting string) model.Value {
	if at := schema.SettingIndex(setting); at >= 0 {
		return schema.Settings[at].Default
	}
	return model.Value{}
}

// interim returns the schema with which a context behaves as if the plan had been carried out.
func (p *plan) interim(current *model.Schema) (*model.Schema, error) {
	schema := *current
	schema.Settings = slices.Clone(current.Settings)
	differs := false
	for name, value := range p.defaults {
		if at := schema.SettingIndex(name); at >= 0 && !schema.Settings[at].Default.Equal(value) {
			schema.Settings[at].Default = value
			differs = true
		}
	}
	for _, s := range p.retired {
		if schema.SettingIndex(s.Name) < 0 {
			schema.Settings = append(schema.Settings, s)
			differs = true
		}
	}
	if !differs {
		return current, nil
	}
	return proto.NewSchema(schema)
}

// writesFor returns those of the plan's writes that a schema has settings for.
func (p *plan) writesFor(schema *model.Schema) []store.Setting {
	return slices.DeleteFunc(slices.Clone(p.writes), func(s store.Setting) bool { return schema.SettingIndex(s.Name) < 0 })
}

// Held returns the pinned values that an interim schema has as its defaults, by setting.
func Held(schema *model.Schema) map[string]model.Value {
	var held map[string]model.Value
	for _, i := range stepsOf[schema.Kind] {
		s := &steps[i]
		value := defaultOf(schema, s.Setting)
		if value.IsNone() || s.PinOf == nil && !value.Equal(s.Pin) {
			continue
		}
		if held == nil {
			held = map[string]model.Value{}
		}
		held[s.Setting] = value
	}
	return held
}

// Hold returns the schema to bind in place of wanted, so that a context keeps the defaults of the interim
// schema that it may have.
func Hold(bound, wanted *model.Schema) (*model.Schema, error) {
	p := plan{defaults: Held(bound)}
	if len(p.defaults) == 0 {
		return wanted, nil
	}
	return p.interim(wanted)
}

// IsPinned reports whether a context stores the value to which the migration pins a setting.
func IsPinned(c *tree.Context, setting string) bool {
	return slices.ContainsFunc(stepsOf[c.Schema.Kind], func(i int) bool {
		s := &steps[i]
		return s.Setting == setting && !s.Pin.IsNone() && controller.Stored(c, setting).Equal(s.Pin)
	})
}
