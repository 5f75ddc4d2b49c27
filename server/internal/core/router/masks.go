package router

import (
	"errors"
	"slices"

	"banyan/access"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// An ordinary setting may contain a secret, such as a key in a URL. It is stored as it was given, and
// masked where it leaves. A mask that comes back is never stored.

// Masked returns the value of a setting with what looks like a secret in it masked.
func Masked(c *tree.Context, name string, v model.Value) model.Value {
	return secrettext.At(c.Schema.Kind, name, c.SettingNamed).Masked(v)
}

// maskedFor is Masked for a setting, unless a user of this node may configure its context. It leaves
// the value of a variable as it is.
func (r *Router) maskedFor(who access.Principal, at model.Address, v model.Value) model.Value {
	if v.Type() != model.TypeString && v.Type() != model.TypeTable {
		return v
	}
	c, there := r.tree.Lookup(at.Path)
	if !there { // it has just been removed
		return secrettext.Place{Setting: at.Name}.Masked(v)
	}
	if c.Schema.VariableIndex(at.Name) >= 0 {
		return v
	}

	masked, entity := Masked(&c, at.Name, v), access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	if masked.Equal(v) || who.Link == "" && r.Decide(who, entity, model.RightConfigure, true).Allowed {
		return v
	}
	return masked
}

// unmasked returns a copy of new settings in which each that was sent back with its masks has its present
// value. c is nil for a new context. Any other text with a mask is refused: to fill in the secret would
// let whoever cannot read it send it to another host.
func unmasked(c *tree.Context, settings []model.Argument) ([]model.Argument, error) {
	settings = slices.Clone(settings)
	for i, a := range settings {
		if !secrettext.HasMask(a.Value) || c != nil && c.Schema.VariableIndex(a.Name) >= 0 {
			continue
		}
		if c == nil || !isUnchanged(c, &a) {
			return nil, &model.Error{
				Kind: model.KindInvalid, Name: a.Name, Detail: a.Name + " has " + secrettext.Mask + " in place of a secret, and is new or changed",
				Remedy: "write the secret there again",
			}
		}
		settings[i].Value = c.SettingNamed(a.Name)
	}
	return settings, nil
}

func isUnchanged(c *tree.Context, a *model.Argument) bool {
	present := c.SettingNamed(a.Name)
	return a.Value.Equal(present) || a.Value.Equal(Masked(c, a.Name, present))
}

// unmaskForwarded applies unmasked to a request for another node. A mask is sent on only if it came from
// there. An owner that masks nothing would store it. It also resolves the paths that are relative
// to a tenant's home.
func (r *Router) unmaskForwarded(q *Request) (err error) {
	resolve := func(op controller.Op, path model.Path, kind string, settings []model.Argument) ([]model.Argument, error) {
		var present *tree.Context
		if c, there := r.tree.Lookup(path); there && op == controller.OpSet {
			present, kind = &c, c.Schema.Kind
		}
		settings, err := unmasked(present, settings)
		return isolation.ResolveForwarded(r.tree, path, r.Kinds.Declared(kind), settings), err
	}

	switch q.Op {
	case controller.OpCreate:
		q.Arguments, err = resolve(q.Op, q.Path, q.Kind, q.Arguments)
	case controller.OpSet:
		var given []model.Argument
		if given, err = resolve(q.Op, q.Path, q.Kind, []model.Argument{{Name: q.Name, Value: q.Value}}); err == nil {
			q.Value = given[0].Value
		}
	case controller.OpApply:
		edits := slices.Clone(q.Edits)
		for i := range edits {
			e := &edits[i]
			if e.Settings, err = resolve(e.Op, e.Path, e.Kind, e.Settings); err != nil {
				refusal, _ := errors.AsType[*model.Error](err)
				refusal.Edit = i + 1
				return refusal
			}
		}
		q.Edits = edits
	}
	return err
}
