package peering

import (
	"context"

	"banyan/proto"

	"google.golang.org/grpc"
	pb "google.golang.org/protobuf/proto"
)

// checkedClient makes unary calls to a provider. A response that violates the protocol ends the
// connection, just as an invalid session frame does.
type checkedClient struct {
	grpc.ClientConnInterface
	shared *sharedConn
}

// Invoke makes the call and decodes the response itself, because gRPC would hide why decoding
// failed.
func (c checkedClient) Invoke(ctx context.Context, method string, args, reply any, options ...grpc.CallOption) error {
	into, is := reply.(pb.Message)
	if !is {
		return c.ClientConnInterface.Invoke(ctx, method, args, reply, options...)
	}
	raw := &proto.RawFrame{}
	err := c.ClientConnInterface.Invoke(ctx, method, args, raw, options...)
	if err == nil {
		err = proto.Unmarshal(raw.Bytes, into)
	} else if proto.Told(err) || !tooLarge(proto.FromStatus(err)) {
		return err
	}
	if err = proto.FromStatus(err); isViolation(err) {
		c.shared.fail(violation{err})
	}
	return err
}
