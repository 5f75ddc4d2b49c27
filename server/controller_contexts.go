package server

import (
	"banyan/access"
	"banyan/model"
	"banyan/store"
	"banyan/tree"
)

// own reports whether a context is this node's: only then does its kind mean anything here.
func own(c *tree.Context) bool { return len(c.Route) == 0 }

// directlyBelow are the own contexts one level below a path.
func directlyBelow(t View, path model.Path) []tree.Context {
	var found []tree.Context
	t.Walk(path, func(at model.Path) bool { return at == path }, func(c *tree.Context) bool {
		if c.Path != path && own(c) {
			found = append(found, *c)
		}
		return true
	})
	return found
}

// target names a context by its ID, with its path for messages.
func target(c *tree.Context) store.Target { return store.Target{ID: c.ID, Path: c.Path} }

// sees reports whether a context may be seen.
func sees(d *access.Decider, who access.Principal, c *tree.Context) bool {
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	return d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
}

func misplaced(kind string, where model.Path) error {
	return model.Errorf(model.KindInvalid, "a %s is directly below %s", kind, where)
}

// variable is the latest value of a variable of an own context.
func (e *Env) variable(path model.Path, name string) model.Value {
	r, _ := e.Tree.Read(model.Address{Path: path, Name: name})
	return r.Sample.Value
}

// systemSetting is a setting of the node's own context.
func (e *Env) systemSetting(name string) model.Value {
	c, there := e.Tree.Lookup(systemPath)
	if !there {
		return model.Value{}
	}
	return c.SettingNamed(name)
}

// ownWhere are the own contexts that are wanted. It goes through the whole tree, which wanted must not call.
func ownWhere(t *tree.Tree, wanted func(*tree.Context) bool) []tree.Context {
	var found []tree.Context
	t.Walk(model.Root, nil, func(c *tree.Context) bool {
		if own(c) && wanted(c) {
			found = append(found, *c)
		}
		return true
	})
	return found
}

// variableState is by what devices and links say how they are.
const variableStateName = "state"

const variableDetail = "detail"
