package hostile

import (
	"context"
	"net"
	"time"

	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
	pb "google.golang.org/protobuf/proto"
)

// Calling is a consumer's connection to the victim.
type Calling struct {
	*Peer
	Link   linkv1.LinkServiceClient
	Join   linkv1.JoinServiceClient
	client *grpc.ClientConn
	conn   net.Conn
	ctx    context.Context //nolint:containedctx // of one bomb, for all calls that it makes
}

// call opens a connection as a consumer, without calling Meet.
func (p *Peer) call(ctx context.Context, protocol string) (*Calling, error) {
	conn, err := p.dialUntilAccepted(ctx, protocol)
	if err != nil {
		return nil, err
	}
	client, err := clientOver(conn)
	if err != nil {
		return nil, err
	}
	return &Calling{Peer: p, Link: linkv1.NewLinkServiceClient(client), Join: linkv1.NewJoinServiceClient(client), client: client, conn: conn, ctx: ctx}, nil
}

// Close ends the connection at once.
func (c *Calling) Close() {
	_ = c.client.Close()
	_ = c.conn.Close()
}

// Meet sends the peer's real epoch.
func (c *Calling) Meet() error {
	_, err := c.Link.Meet(c.ctx, &linkv1.MeetRequest{Version: 2, Chain: proto.FromChain(c.chain())})
	return proto.FromStatus(err)
}

// Said records that a message was sent.
func (c *Calling) Said(m pb.Message) { c.record(m) }

// followStream is a consumer's Follow stream.
type followStream struct {
	*Calling
	stream linkv1.LinkService_FollowClient
}

// Talk opens a Follow stream, and sends hello unless it is nil.
func (c *Calling) Talk(hello *linkv1.Hello) (*followStream, error) {
	stream, err := c.Link.Follow(c.ctx)
	if err != nil {
		return nil, proto.FromStatus(err)
	}
	t := &followStream{c, stream}
	if hello != nil {
		err = t.Send(&linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Hello{Hello: hello}})
	}
	return t, err
}

// Send records and sends a frame.
func (t *followStream) Send(frame *linkv1.ConsumerFrame) error {
	t.record(frame)
	return t.stream.Send(frame)
}

// End echoes heartbeats until the victim ends the stream, and returns its reason.
func (t *followStream) End() error {
	for {
		frame, err := t.stream.Recv()
		if err != nil {
			return proto.FromStatus(err)
		}
		if n := frame.GetBeat().GetNumber(); n > 0 {
			_ = t.stream.Send(&linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Beat{Beat: &linkv1.Beat{Echo: n, Clock: time.Now().UnixNano()}}})
		}
	}
}

// throw sends a consumer's bomb, and returns the victim's response.
func (p *Peer) throw(ctx context.Context, bomb *Bomb) error {
	protocol := pki.ProtocolConsumer
	if bomb.Stranger {
		protocol = pki.ProtocolJoin
	}
	c, err := p.call(ctx, protocol)
	if err != nil {
		return err
	}
	defer c.Close()
	if !bomb.Stranger && !bomb.Rude {
		if err := c.Meet(); err != nil {
			return err
		}
	}
	return bomb.call(c)
}
