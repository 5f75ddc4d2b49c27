package api

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"

	"google.golang.org/protobuf/types/known/structpb"
)

// maxResponseMargin is the maximum time that is reserved before the caller's deadline for the response.
const maxResponseMargin = 250 * time.Millisecond

// execute runs a request. It times out shortly before the caller's deadline, so that the caller
// learns which node did not respond.
func (a *API) execute(ctx context.Context, who access.Principal, q router.Request) (router.Response, error) {
	if deadline, limited := ctx.Deadline(); limited {
		left := time.Until(deadline)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, left-min(maxResponseMargin, left/10))
		defer cancel()
	}
	q.Direct = true
	response, err := a.Router.Execute(ctx, who, q)
	return response, remoteAuthAsDenied(err)
}

// remoteAuthAsDenied turns a failed authentication at a device or another node into a denial.
// Otherwise a client would assume that its own session has ended, log in again, and retry.
func remoteAuthAsDenied(err error) error {
	var e *model.Error
	if !errors.As(err, &e) || e.Kind != model.KindUnauthenticated {
		return err
	}
	denied := *e
	denied.Kind = model.KindDenied
	return &denied
}

// Execute runs a request as the caller, for the services of other modules.
func (a *API) Execute(ctx context.Context, q router.Request) (router.Response, error) {
	return a.execute(ctx, auth.CallerOf(ctx).Principal, q)
}

// Set sets a setting or a writable variable at its owner.
func (a *API) Set(ctx context.Context, q *apiv1.SetRequest) (*apiv1.SetResponse, error) {
	address, err := model.ParseAddress(q.GetAddress())
	if err != nil {
		return nil, err
	}
	if address.Name == "" {
		return nil, model.Errorf(model.KindInvalid, "%s names no setting or variable: write PATH:NAME", address.Path)
	}
	who := auth.CallerOf(ctx).Principal
	c, err := a.Router.Look(who, "set", address)
	if err != nil {
		return nil, err
	}
	e, there := router.Settable(c.Schema, address.Name)
	if !there {
		return nil, a.hintSecret(access.NotFound("set", address), c.Path, c.Schema.Kind, address.Name)
	}
	request := router.Request{Op: controller.OpSet, Path: address.Path, Name: address.Name, Confirm: q.GetConfirm()}
	texts, err := a.plainThresholds(who, c.Path, c.Schema.Kind, nil, map[string]string{address.Name: q.GetText()})
	if err != nil {
		return nil, controller.About(err, "set", address)
	}
	if request.Value, err = fromValue(e.Typ, q.GetValue(), texts[address.Name], q.GetText() != "" || q.GetValue() == nil && e.Typ == model.TypeString); err != nil {
		return nil, controller.About(err, "set", address)
	}
	if request.Expected, err = model.ParsePosition(q.GetExpected()); err != nil {
		return nil, err
	}
	if request.ID, err = ParseID(q.GetId()); err != nil {
		return nil, err
	}
	if request.Until, request.Async, err = a.parseDeadline(q.GetUntil(), q.GetAsync()); err != nil {
		return nil, err
	}
	done, err := a.execute(ctx, who, request)
	if err != nil {
		return nil, err
	}
	return &apiv1.SetResponse{
		Revision: done.Revision.String(), Mirrored: done.Mirrored, Via: done.Via, Request: a.queuedInfo(ctx, &done), Command: done.Command,
	}, nil
}

// ParseID parses a request ID of 32 hexadecimal digits. Empty text is the zero ID.
func ParseID(text string) (id [16]byte, err error) {
	if text == "" {
		return id, nil
	}
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(id) || [16]byte(raw) == [16]byte{} {
		return id, model.Errorf(model.KindInvalid, "the ID of a request has 32 hexadecimal digits, not all of them 0")
	}
	return [16]byte(raw), nil
}

// Call calls a function at the owner.
func (a *API) Call(ctx context.Context, q *apiv1.CallRequest) (*apiv1.CallResponse, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	if err := model.CheckName(q.GetFunction()); err != nil {
		return nil, err
	}
	address := model.Address{Path: path, Name: q.GetFunction()}
	who := auth.CallerOf(ctx).Principal
	c, err := a.Router.Look(who, "call", address)
	if err != nil {
		return nil, err
	}
	function := a.Router.Function(&c, address.Name)
	if function == nil {
		return nil, access.NotFound("call", address)
	}
	request := router.Request{Op: controller.OpCall, Path: path, Name: address.Name, Confirm: q.GetConfirm()}
	if request.Arguments, err = arguments(fieldTypes(function.Parameters), fieldNames(function.Parameters), q.GetArguments(), q.GetTexts()); err != nil {
		return nil, controller.About(err, "call", address)
	}
	if request.ID, err = ParseID(q.GetId()); err != nil {
		return nil, err
	}
	if request.Until, request.Async, err = a.parseDeadline(q.GetUntil(), q.GetAsync()); err != nil {
		return nil, err
	}
	done, err := a.execute(ctx, who, request)
	if err != nil {
		return nil, err
	}
	return &apiv1.CallResponse{Via: done.Via, Results: a.results(who, done.Results, function), Request: a.queuedInfo(ctx, &done), Command: done.Command}, nil
}

// results converts a function's results, with its declared units and without references that the
// caller may not see. function is nil if it no longer exists.
func (a *API) results(who access.Principal, answered []model.Argument, function *model.Function) []*apiv1.Result {
	var out []*apiv1.Result
	for _, r := range answered {
		result := &apiv1.Result{Name: r.Name, Type: r.Value.Type().String(), Value: toValue(a.Router.Shown(who, r.Value))}
		if function != nil {
			for _, f := range function.Results {
				if f.Name == r.Name {
					result.Unit = f.Unit
				}
			}
		}
		out = append(out, result)
	}
	return out
}

// typeLookup finds the type of a setting or parameter by its name.
type typeLookup func(name string) (model.Type, bool)

func fieldTypes(fields []model.Field) typeLookup {
	return func(name string) (model.Type, bool) {
		for _, f := range fields {
			if f.Name == name {
				return f.Type, true
			}
		}
		return model.TypeNone, false
	}
}

func settingTypes(s *model.Schema) typeLookup {
	return func(name string) (model.Type, bool) {
		if i := s.SettingIndex(name); i >= 0 {
			return s.Settings[i].Type, true
		}
		return model.TypeNone, false
	}
}

func fieldNames(fields []model.Field) []string {
	names := make([]string, len(fields))
	for i := range fields {
		names[i] = fields[i].Name
	}
	return names
}

func settingNames(s *model.Schema) []string {
	names := make([]string, len(s.Settings))
	for i := range s.Settings {
		names[i] = s.Settings[i].Name
	}
	return names
}

// arguments parses named values and sorts them by name, so that a repeated request has the same
// digest. suggestions lists the names to suggest for an unknown one; nil suggests none.
func arguments(types typeLookup, suggestions []string, values map[string]*structpb.Value, texts map[string]string) ([]model.Argument, error) {
	var list []model.Argument
	names := slices.Collect(maps.Keys(values))
	for name := range texts {
		if _, both := values[name]; !both {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		t, known := types(name)
		if !known {
			unknown := &model.Error{Kind: model.KindInvalid, Code: model.CodeUnknownSetting, Subject: ":" + name, Detail: fmt.Sprintf("there is no %.64q here", name)}
			if suggestions != nil {
				unknown.Remedy = yamlfile.DidYouMean(name, suggestions)
			}
			return nil, unknown
		}
		typed, isTyped := texts[name]
		value, err := fromValue(t, values[name], typed, isTyped)
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", name, err)
		}
		list = append(list, model.Argument{Name: name, Value: value})
	}
	return list, nil
}

// Create creates a context at the owner of the path.
func (a *API) Create(ctx context.Context, q *apiv1.CreateRequest) (*apiv1.CreateResponse, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	if err := model.CheckName(q.GetKind()); err != nil {
		return nil, err
	}
	who := auth.CallerOf(ctx).Principal
	entity := access.Entity{Path: path, Kind: q.GetKind()}
	if err := a.Router.Decide(who, entity, model.RightConfigure, true).Err("create", model.Address{Path: path}); err != nil {
		return nil, err
	}
	schema, err := a.schemaOf(who, path, q.GetKind())
	if err != nil {
		return nil, controller.About(err, "create", model.Address{Path: path})
	}
	request := router.Request{Op: controller.OpCreate, Path: path, Kind: q.GetKind(), Label: q.GetLabel()}
	texts, err := a.plainThresholds(who, path, q.GetKind(), q.GetSettings(), q.GetTexts())
	if err != nil {
		return nil, controller.About(err, "create", model.Address{Path: path})
	}
	if request.Arguments, err = arguments(settingTypes(schema), settingNames(schema), q.GetSettings(), texts); err != nil {
		return nil, a.hintSettings(controller.About(err, "create", model.Address{Path: path}), path, q.GetKind(), q)
	}
	if request.ID, err = ParseID(q.GetId()); err != nil {
		return nil, err
	}
	if request.Until, request.Async, err = a.parseDeadline(q.GetUntil(), q.GetAsync()); err != nil {
		return nil, err
	}
	done, err := a.execute(ctx, who, request)
	if err != nil {
		return nil, a.hintSettings(err, path, q.GetKind(), q)
	}
	answer := &apiv1.CreateResponse{Revision: done.Revision.String(), Mirrored: done.Mirrored, Via: done.Via, Request: a.queuedInfo(ctx, &done)}
	if !done.ID.IsZero() { // zero if the request is still queued
		answer.Id = done.ID.String()
	}
	return answer, nil
}

// schemaOf returns the schema for creating a kind at a path. Below a mount point it prefers that of
// the owner's existing contexts, because the owner's kind may differ from the local one of that
// name.
func (a *API) schemaOf(who access.Principal, path model.Path, kind string) (*model.Schema, error) {
	if !a.Router.Forward.Mounted(path) {
		if k, known := a.Router.Kinds[kind]; known {
			return k.Schema, nil
		}
		return nil, a.Router.NoKind(who, path, kind)
	}
	top := path
	for above := path.Parent(); a.Router.Forward.Mounted(above); above = above.Parent() {
		top = above
	}
	var found *model.Schema
	decider := a.Router.Decider()
	a.node.Tree.Walk(top, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == kind && controller.Sees(decider, who, c) {
			found = c.Schema
		}
		return found == nil
	})
	if found != nil {
		return found, nil
	}
	if k, known := a.Router.Kinds[kind]; known {
		return k.Schema, nil
	}
	return nil, model.Errorf(model.KindInvalid, "no context of the kind %q is known below %s", kind, top)
}

// Remove removes a context at its owner.
func (a *API) Remove(ctx context.Context, q *apiv1.RemoveRequest) (*apiv1.RemoveResponse, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	request := router.Request{Op: controller.OpRemove, Path: path, Below: q.GetBelow()}
	if request.Expected, err = model.ParsePosition(q.GetExpected()); err != nil {
		return nil, err
	}
	if request.ID, err = ParseID(q.GetId()); err != nil {
		return nil, err
	}
	if request.Until, request.Async, err = a.parseDeadline(q.GetUntil(), q.GetAsync()); err != nil {
		return nil, err
	}
	done, err := a.execute(ctx, auth.CallerOf(ctx).Principal, request)
	if err != nil {
		return nil, err
	}
	return &apiv1.RemoveResponse{Mirrored: done.Mirrored, Via: done.Via, Request: a.queuedInfo(ctx, &done)}, nil
}
