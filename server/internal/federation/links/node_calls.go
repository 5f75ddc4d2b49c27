package links

import (
	"context"
	"encoding/json"
	"slices"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// A node call is a request that a consumer makes of its provider for itself, and not for a user. It is a
// function at the export's root that no context declares, so no router forwards it, and an earlier
// release refuses it. Its argument and its result are JSON, within the size of one frame.

type nodeCall func(ctx context.Context, link string, argument []byte) (any, error)

// ServeNodeCall registers the handler of a node call, which must decide whether the link may make it.
// Call it before the node runs.
func ServeNodeCall[Q, A any](l *Links, name string, serve func(ctx context.Context, link string, q Q) (A, error)) {
	l.nodeCalls[name] = func(ctx context.Context, link string, argument []byte) (any, error) {
		var q Q
		if err := json.Unmarshal(argument, &q); err != nil {
			return nil, model.Errorf(model.KindInvalid, "the request cannot be read: %w", err)
		}
		return serve(ctx, link, q)
	}
}

// CallNode makes a node call of the provider of a link, and decodes its result into answer.
func (l *Links) CallNode(ctx context.Context, link, name string, argument, answer any) error {
	arguments, err := toPieces(argument)
	if err != nil {
		return err
	}
	q := router.Request{Op: controller.OpCall, Name: name, Arguments: arguments}
	q.Draw()
	request, err := router.RequestWire(&q, model.Root, func(v model.Value) model.Value { return v })
	if err != nil {
		return err
	}
	request.Principal = &linkv1.Principal{Person: "banyan", Node: l.Self.Name}
	if mounts := l.providerOf(link).Mounts; len(mounts) > 0 {
		request.Export = mounts[0].Export
	}

	response, err := l.Hub.Ask(ctx, link, request)
	if err != nil {
		return err
	}
	results, err := proto.ToArguments(response.GetResults())
	if err != nil {
		return err
	}
	return json.Unmarshal(fromPieces(results), answer)
}

// nodeCallOf returns the handler of a request, if that is a node call. The request of a user has a restriction.
func (l *Links) nodeCallOf(request *linkv1.ExecuteRequest) nodeCall {
	caller := request.GetPrincipal()
	isOfPeer := caller.GetRestriction() == nil && len(caller.GetRelays()) == 0
	if !isOfPeer || request.GetPath() != model.Root.String() {
		return nil
	}
	return l.nodeCalls[request.GetCall().GetFunction()]
}

func serveNodeCall(ctx context.Context, call nodeCall, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	arguments, err := proto.ToArguments(request.GetCall().GetArguments())
	if err != nil {
		return nil, err
	}
	result, err := call(ctx, link, fromPieces(arguments))
	if err != nil {
		return nil, err
	}
	results, err := toPieces(result)
	return &linkv1.ExecuteResponse{Results: proto.FromArguments(results)}, err
}

// toPieces encodes a message as several values, since a frame can be larger than a value.
func toPieces(message any) (pieces []model.Argument, err error) {
	encoded, err := json.Marshal(message)
	for piece := range slices.Chunk(encoded, model.MaxValueBytes/2) {
		pieces = append(pieces, model.Argument{Name: "piece_" + string(rune('a'+len(pieces))), Value: model.Bytes(piece)})
	}
	return pieces, err
}

func fromPieces(pieces []model.Argument) (encoded []byte) {
	for _, piece := range pieces {
		encoded = append(encoded, piece.Value.Bytes()...)
	}
	return encoded
}
