package federation

import (
	"context"
	"encoding/base64"
	"errors"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// session is an open tunnel.
type session struct {
	client *cli.Client
	device model.Path
	id     string
	ends   time.Time
}

var _ tunnel.Calls = (*session)(nil)

func openSession(ctx context.Context, client *cli.Client, device model.Path, texts map[string]string) (*session, error) {
	request := &apiv1.CallRequest{Path: device.String(), Function: tunnel.FunctionOpen, Texts: texts}
	answer, err := cli.Ask(ctx, client, "tunnel", model.Address{Path: device}, client.Trees.Call, request)
	if model.KindOf(err) == model.KindNotFound {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: device.String() + " is no device that you may see",
			Remedy: "`banyan devices` lists them",
		}
	}
	if err != nil {
		return nil, asTunnelError(err)
	}
	duration, err := time.ParseDuration(cli.Result(answer, "lasts"))
	return &session{client: client, device: device, id: cli.Result(answer, "session"), ends: time.Now().Add(duration)}, err
}

// asTunnelError makes an error name the operation "tunnel" instead of an internal function.
func asTunnelError(err error) error {
	if e := (*model.Error)(nil); errors.As(err, &e) && e.Op == "call" {
		e.Op, e.Name = "tunnel", ""
	}
	return err
}

// run moves the session's bytes while use runs, and then closes it. An interrupt is no error.
func (s *session) run(ctx context.Context, use func(context.Context, *tunnel.Client) error) error {
	client, err := tunnel.NewClient(ctx, s)
	if err != nil {
		return err
	}
	live, end := context.WithCancelCause(ctx)
	defer end(nil)
	go client.Run(live, end)
	err = use(live, client)
	if err != nil && live.Err() != nil {
		err = context.Cause(live)
	}

	closing, stop := context.WithTimeout(context.WithoutCancel(ctx), tunnel.PollTime)
	defer stop()
	_, _ = s.call(closing, tunnel.FunctionClose, nil, nil) // otherwise the session expires
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// call calls a tunnel function. It never logs in again, since calls are concurrent, and a tunnel ends
// with its user's session.
func (s *session) call(ctx context.Context, function string, texts map[string]string, data []byte) (*apiv1.CallResponse, error) {
	values := map[string]*structpb.Value{"session": structpb.NewStringValue(s.id)}
	if data != nil {
		values["data"] = structpb.NewStringValue(base64.StdEncoding.EncodeToString(data))
	}
	answer, err := s.client.Trees.Call(s.client.Prove(ctx), &apiv1.CallRequest{Path: s.device.String(), Function: function, Texts: texts, Arguments: values})
	switch {
	case err == nil:
		return answer, nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, model.Errorf(model.KindTimeout, "the tunnel has ended, because a call got no answer in time: a link has stalled, or this command was suspended")
	}
	return nil, asTunnelError(s.client.Failure(ctx, "tunnel", model.Address{Path: s.device}, err))
}

// Write implements tunnel.Calls.
func (s *session) Write(ctx context.Context, offset int64, data []byte) error {
	_, err := s.call(ctx, tunnel.FunctionWrite, cli.Texts("offset", strconv.FormatInt(offset, 10)), data)
	return err
}

// Read implements tunnel.Calls.
func (s *session) Read(ctx context.Context, maxBytes int) (chunk tunnel.Chunk, err error) {
	answer, err := s.call(ctx, tunnel.FunctionRead, cli.Texts("most", strconv.Itoa(maxBytes)), nil)
	for _, result := range answer.GetResults() {
		switch result.GetName() {
		case "data":
			chunk.Data, err = base64.StdEncoding.DecodeString(result.GetValue().GetStringValue())
		case "offset":
			chunk.Offset, err = strconv.ParseInt(cli.Result(answer, "offset"), 10, 64)
		case "waited":
			chunk.Waited, err = time.ParseDuration(cli.Result(answer, "waited"))
		}
		if err != nil {
			break
		}
	}
	return chunk, err
}
