package api

import (
	"context"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/auth"
	"banyan/tree/subscription"

	"connectrpc.com/connect"
	protobuf "google.golang.org/protobuf/proto"
)

// Limits of a message of definitions.
const (
	maxDefinitions = 512
	maxVariables   = 4096
)

// Follow streams a subtree: definitions with keys, then samples by key, packed by column. It is the
// hot path: a batch is encoded once for all subscribers with the same view, and sent unchanged.
//
// A context's samples follow its definition, starting with the latest. A slow reader gets only the
// latest sample of each variable, and is told for how many variables. A path that a message names
// as stale stays so until a newer sample arrives or a later message omits it.
func (a *API) Follow(ctx context.Context, q *apiv1.FollowRequest, to *connect.ServerStream[apiv1.FollowResponse]) error {
	ctx, leave, err := a.enterStream(ctx)
	if err != nil {
		return err
	}
	defer leave()
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return err
	}
	caller := auth.CallerOf(ctx)
	if !path.IsRoot() && !a.seesAny(caller.Principal, path) {
		return notFollowed(path)
	}
	view, err := a.Follows.acquire(a.node.Auth.Policies, caller.Principal, path)
	if err != nil {
		return err
	}
	defer a.Follows.release(view)
	defer a.node.Peers.Look(nil, []model.Path{path})()
	s := &followStream{api: a, caller: caller, view: view, follower: view.NewFollower(subscription.Start{}), to: to, json: speaksJSON(ctx)}
	defer s.follower.Close()
	return s.run(ctx)
}

// speaksJSON reports whether the caller needs JSON, and so cannot take pre-encoded protobuf.
func speaksJSON(ctx context.Context) bool {
	info, known := connect.CallInfoForHandlerContext(ctx)
	return !known || strings.Contains(info.RequestHeader().Get("Content-Type"), "json")
}

// followStream is one stream of Follow.
type followStream struct {
	api      *API
	caller   auth.Caller
	view     *followedView
	follower *subscription.Follower
	to       *connect.ServerStream[apiv1.FollowResponse]
	json     bool

	listed  bool // the end of the initial definitions has been sent
	waiting *waitingStaleness
	raw     []byte // reused buffer for encoded samples
	out     apiv1.FollowResponse
}

// waitingStaleness is staleness that must not be sent before the given change and sample positions.
type waitingStaleness struct {
	stale            []subscription.Stale
	changes, samples uint64
}

func (s *followStream) run(ctx context.Context) error {
	alive := time.NewTicker(authCheckInterval)
	defer alive.Stop()
	for {
		progressed, err := s.step()
		if err != nil {
			return err
		}
		if s.follower.Lost() {
			return &model.Error{Kind: model.KindUnavailable, Detail: "too many contexts were removed since the last response to send only the changes", Remedy: "follow anew"}
		}
		if progressed {
			select {
			case <-alive.C:
				err = s.check()
			case <-ctx.Done():
				err = context.Cause(ctx)
			default:
			}
		} else if pause := s.follower.Gather(); pause > 0 {
			time.Sleep(pause) // too short to be worth a select
		} else {
			select {
			case <-s.follower.Wake():
			case <-alive.C:
				err = s.check()
			case <-ctx.Done():
				err = context.Cause(ctx)
			}
		}
		if err != nil {
			return err
		}
	}
}

// check ends the stream if the caller's session or rights have changed.
func (s *followStream) check() error {
	if !s.caller.Alive() {
		return errEnded()
	}
	key, err := followKey(s.api.node.Auth.Policies, s.caller.Principal, s.view.path)
	if err != nil {
		return err
	}
	if key != s.view.key {
		return &model.Error{Kind: model.KindUnavailable, Op: "follow", Path: s.view.path, Detail: "your access rights have changed", Remedy: "follow again"}
	}
	if !s.view.path.IsRoot() && !s.api.seesAny(s.caller.Principal, s.view.path) {
		return notFollowed(s.view.path)
	}
	return nil
}

// step sends the next message, and reports whether it made progress. Definitions are sent before
// their samples, and staleness markers after the changes and samples that they refer to.
func (s *followStream) step() (progressed bool, err error) {
	s.follower.Look()
	s.follower.Advance(model.TimeOf(time.Now()))
	if changes, more := s.follower.Changes(maxDefinitions); more {
		return true, s.sendDefinitions(&changes)
	}
	if !s.listed {
		s.listed = true
		return true, s.send(&apiv1.FollowResponse{Body: &apiv1.FollowResponse_Definitions{Definitions: &apiv1.Definitions{Listed: true}}})
	}
	if stale, changes, samples, changed := s.follower.Overlays(); changed {
		s.waiting = &waitingStaleness{stale, changes, samples}
	}
	batch, more := s.follower.Samples()
	if more && batch.Samples > 0 {
		if err := s.sendSamples(&batch); err != nil {
			return true, err
		}
	}
	if w := s.waiting; w != nil && s.follower.ChangesThrough() >= w.changes && s.follower.SamplesThrough() >= w.samples {
		s.waiting = nil
		return true, s.sendStaleness(w.stale)
	}
	return more, nil
}

func (s *followStream) sendSamples(b *subscription.Batch) error {
	s.raw = proto.AppendFollowSamples(s.raw[:0], b.Encoded, uint64(b.Conflated))
	if s.json {
		var message apiv1.FollowResponse
		if err := protobuf.Unmarshal(s.raw, &message); err != nil {
			return err
		}
		return s.send(&message)
	}
	// As unknown fields the bytes are written verbatim.
	s.out.ProtoReflect().SetUnknown(s.raw)
	return s.send(&s.out)
}

func (s *followStream) send(message *apiv1.FollowResponse) error { return s.to.Send(message) }

// sendDefinitions sends definitions with their keys. It acknowledges them at once, because the stream is
// ordered.
func (s *followStream) sendDefinitions(changes *subscription.Changes) error {
	keys := s.view.Keys(changes.Entries)
	d := &apiv1.Definitions{}
	variables := 0
	flush := func() error {
		err := s.send(&apiv1.FollowResponse{Body: &apiv1.FollowResponse_Definitions{Definitions: d}})
		d, variables = &apiv1.Definitions{}, 0
		return err
	}
	for i := range changes.Gone {
		if s.view.path.Contains(changes.Gone[i].Path) {
			d.Removed = append(d.Removed, changes.Gone[i].Path.String())
		}
	}
	for i := range changes.Entries {
		e := &changes.Entries[i]
		c := &apiv1.FollowContext{Path: e.Path.String(), Kind: e.Schema.Kind, Key: keys[i], Via: e.Context.Route.Names()}
		for j := range e.Schema.Variables {
			v := &e.Schema.Variables[j]
			c.Variables = append(c.Variables, &apiv1.FollowVariable{Name: v.Name, Type: modelv1.Type(v.Type), Unit: v.Unit})
		}
		d.Contexts = append(d.Contexts, c)
		variables += len(c.Variables)
		if variables >= maxVariables {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if len(d.Contexts) > 0 || len(d.Removed) > 0 {
		if err := flush(); err != nil {
			return err
		}
	}
	s.follower.Acknowledge(changes.Through)
	return nil
}

func (s *followStream) sendStaleness(stale []subscription.Stale) error {
	message := &apiv1.Staleness{}
	for _, o := range stale {
		if s.view.path.Contains(o.Path) || o.Path.Contains(s.view.path) {
			message.Stale = append(message.Stale, &apiv1.StalePath{Path: o.Path.String(), Since: o.Since.String(), Hop: o.Hop})
		}
	}
	return s.send(&apiv1.FollowResponse{Body: &apiv1.FollowResponse_Staleness{Staleness: message}})
}
