package api

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Get returns the current reading of a setting or a variable.
func (a *API) Get(ctx context.Context, q *apiv1.GetRequest) (*apiv1.Reading, error) {
	address, err := model.ParseAddress(q.GetAddress())
	if err != nil {
		return nil, err
	}
	if address.Name == "" {
		return nil, &model.Error{
			Kind: model.KindInvalid, Op: "get", Path: address.Path, Detail: "it names no setting or variable", Remedy: "write PATH:NAME; list shows what is below a path",
		}
	}
	// Freshness comes first: taken after the reading, it could confirm a value that was replaced in between.
	var fresh *apiv1.Freshness
	if c, there := a.node.Tree.Lookup(address.Path); there && !controller.Own(&c) {
		fresh = a.freshnessOf(&c)
	}
	reading, err := a.read(auth.CallerOf(ctx).Principal, "get", address)
	if err != nil {
		return nil, err
	}
	out := toReading(reading)
	out.AsOf = lastConfirmed(&reading, fresh)
	return out, nil
}

// read returns a reading if the principal may see it. Missing and hidden ones get the same error.
func (a *API) read(who access.Principal, op string, address model.Address) (model.Reading, error) {
	c, err := a.Router.Look(who, op, address)
	if err != nil {
		return model.Reading{}, err
	}
	e, there := router.Settable(c.Schema, address.Name)
	if !there {
		return model.Reading{}, access.NotFound(op, address)
	}
	if err := a.Router.Decide(who, e.Entity(&c, address.Name), model.RightView, false).Err(op, address); err != nil {
		return model.Reading{}, err
	}
	if err := a.node.Store.CheckSetting(c.ID, address.Name); err != nil {
		return model.Reading{}, err
	}
	reading, there := a.node.Tree.Read(address)
	if !there {
		return model.Reading{}, access.NotFound(op, address) // it was removed meanwhile
	}
	reading.Sample.Value = a.Router.ShownAt(who, address, reading.Sample.Value)
	return reading, nil
}

// Describe returns a context with its settings, variables and functions.
func (a *API) Describe(ctx context.Context, q *apiv1.DescribeRequest) (*apiv1.ContextInfo, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	who := auth.CallerOf(ctx).Principal
	c, err := a.Router.Look(who, "describe", model.Address{Path: path})
	if err != nil {
		return nil, err
	}
	info := &apiv1.ContextInfo{
		Path: c.Path.String(), Id: c.ID.String(), Kind: c.Schema.Kind, Label: c.Label, Revision: c.Version.String(),
		Description: c.Schema.Description, Via: c.Route.Names(), Position: a.positionOf(who, path),
	}
	tags := a.tagReader(who)
	info.Tags = tags.At(path)
	info.TagSources = tags.Sources(path)
	if o, stale := a.node.Tree.Staleness(path); stale {
		info.Stale = o.Since.String()
		if o.Nodes.On(c.Route) { // while a view changes, the marker may cover contexts from another route
			info.Hop = o.Hop
		}
	}
	info.Freshness = a.freshnessOf(&c)
	for i := range c.Schema.Settings {
		d := &c.Schema.Settings[i]
		if r, err := a.read(who, "describe", model.Address{Path: path, Name: d.Name}); err == nil {
			info.Settings = append(info.Settings, &apiv1.SettingInfo{
				Reading: toReading(r), Description: d.Description, Right: d.Right.String(), Secret: d.Secret, Local: d.Local,
			})
		}
	}
	for i := range c.Schema.Variables {
		d := &c.Schema.Variables[i]
		if r, err := a.read(who, "describe", model.Address{Path: path, Name: d.Name}); err == nil {
			v := &apiv1.VariableInfo{Reading: toReading(r), Description: d.Description, Writable: d.Writable, DeclaredType: d.Type.String()}
			if d.Writable {
				v.Right = d.Right.String()
			}
			info.Variables = append(info.Variables, v)
		}
	}
	info.Functions = functionsOf(&c)
	if len(info.Variables) == len(c.Schema.Variables) { // it would name the hidden ones
		info.Layout = c.Schema.Layout
	}
	return info, nil
}

func functionsOf(c *tree.Context) []*apiv1.FunctionInfo {
	var functions []*apiv1.FunctionInfo
	for i := range c.Schema.Functions {
		f := &c.Schema.Functions[i]
		functions = append(functions, &apiv1.FunctionInfo{
			Name: f.Name, Description: f.Description, Right: f.Right.String(), Idempotent: f.Idempotent, Local: f.Local,
			Parameters: toFields(f.Parameters), Results: toFields(f.Results),
		})
	}
	return functions
}

func toFields(fields []model.Field) []*apiv1.FieldInfo {
	var out []*apiv1.FieldInfo
	for _, f := range fields {
		out = append(out, &apiv1.FieldInfo{Name: f.Name, Type: f.Type.String(), Unit: f.Unit, Description: f.Description, Optional: f.Optional})
	}
	return out
}
