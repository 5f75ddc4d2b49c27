package controller

import (
	"banyan/access"
	"banyan/model"
	"banyan/store"
	"banyan/tree"
)

// Own reports whether a context belongs to this node, rather than being mounted. Only own contexts
// have a controller here.
func Own(c *tree.Context) bool { return len(c.Route) == 0 }

// DirectlyBelow returns the own contexts that are direct children of path.
func DirectlyBelow(t View, path model.Path) []tree.Context {
	each := func(visit func(*tree.Context)) {
		t.Walk(path, func(at model.Path) bool { return at == path }, func(c *tree.Context) bool {
			if c.Path != path && Own(c) {
				visit(c)
			}
			return true
		})
	}

	// Count first. Growing the slice would leave three times its size as garbage, which is half of
	// all allocations while a thousand probes join.
	count := 0
	each(func(*tree.Context) { count++ })
	if count == 0 {
		return nil
	}

	found := make([]tree.Context, 0, count)
	each(func(c *tree.Context) { found = append(found, *c) })
	return found
}

// Target names a context by its ID, with its path for messages.
func Target(c *tree.Context) store.Target { return store.Target{ID: c.ID, Path: c.Path} }

// Sees reports whether the principal may view a context.
func Sees(d *access.Decider, who access.Principal, c *tree.Context) bool {
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	return d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
}

// Misplaced returns the error for a context that is not directly below its kind's folder.
func Misplaced(kind string, where model.Path) error {
	return model.Errorf(model.KindInvalid, "a %s must be directly below %s", kind, where)
}

// Variable returns the latest value of a variable of an own context.
func (e *Env) Variable(path model.Path, name string) model.Value {
	r, _ := e.Tree.Read(model.Address{Path: path, Name: name})
	return r.Sample.Value
}

// SystemSetting returns a setting of /system.
func (e *Env) SystemSetting(name string) model.Value {
	c, there := e.Tree.Lookup(SystemPath)
	if !there {
		return model.Value{}
	}
	return c.SettingNamed(name)
}

// OwnWhere returns the own contexts for which wanted is true. It walks the whole tree, and wanted
// must not call the tree.
func OwnWhere(t *tree.Tree, wanted func(*tree.Context) bool) []tree.Context {
	var found []tree.Context
	t.Walk(model.Root, nil, func(c *tree.Context) bool {
		if Own(c) && wanted(c) {
			found = append(found, *c)
		}
		return true
	})
	return found
}

// VariableStateName is the variable in which devices and links report their state.
const VariableStateName = "state"

// VariableDetail is the variable that explains the state.
const VariableDetail = "detail"

// PublishText sets a string variable of an own context, unless it already has that value.
func (e *Env) PublishText(c *tree.Context, variable, text string) {
	value := model.String(text)
	shown, _ := e.Tree.Read(model.Address{Path: c.Path, Name: variable})
	if shown.Sample.Quality.Level == model.Good && shown.Sample.Value.Equal(value) {
		return
	}

	// If the context was removed meanwhile, its slots may now belong to another one.
	now, there := e.Tree.Lookup(c.Path)
	if !there || now.ID != c.ID {
		return
	}
	if i := now.Schema.VariableIndex(variable); i >= 0 {
		var batch tree.Batch
		batch.Add(now.Slots.First+tree.Slot(i), model.Sample{Value: value, Source: model.TimeOf(e.Now())})
		e.Tree.Publish(&batch)
	}
}
