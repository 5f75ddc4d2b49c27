package peering

import (
	"encoding/binary"
	"errors"
	"io"
	"time"

	"banyan/model"
	"banyan/proto"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// gRPC buffers a whole message as soon as a handler waits for one, and every stream always has a
// handler waiting. A peer that starts a maximum-size message on each stream and finishes none could
// pin half a GiB. So the length is read first, and a long message is received only when the budget
// allows.

// transportStream is the internal stream beneath a gRPC server stream. gRPC does not guarantee
// these methods. If an upgrade removes them, no link comes up and the tests fail.
type transportStream interface {
	ReadMessageHeader(header []byte) error
	Read(n int) (mem.BufferSlice, error)
}

// budgetedStream charges long messages to the peer's budget while they are received.
type budgetedStream struct {
	grpc.ServerStream
	transport transportStream
	budget    *requestBudget
	header    [5]byte // compression flag and message length
}

// serve runs a stream handler, unless the peer has too many streams.
func (b *requestBudget) serve(server any, stream grpc.ServerStream, handler grpc.StreamHandler) error {
	transport, is := grpc.ServerTransportStreamFromContext(stream.Context()).(transportStream)
	if !is {
		return proto.Status(model.Errorf(model.KindInternal, "this version of gRPC does not expose the length of a message before it is received"))
	}
	if err := b.openStream(); err != nil {
		return proto.Status(err)
	}
	defer b.closeStream()
	return handler(server, &budgetedStream{ServerStream: stream, transport: transport, budget: b})
}

// RecvMsg implements grpc.ServerStream.
func (s *budgetedStream) RecvMsg(into any) error {
	if err := s.transport.ReadMessageHeader(s.header[:]); err != nil {
		return err
	}
	length := int64(binary.BigEndian.Uint32(s.header[1:]))
	switch {
	case s.header[0] != 0:
		return proto.Status(model.Errorf(model.KindInvalid, "received a compressed message, which no node sends"))
	case length > proto.MaxFrameBytes:
		return proto.Status(model.Errorf(model.KindExhausted, "received a message of %d bytes, at most %d are allowed", length, proto.MaxFrameBytes))
	case length > callWindow: // smaller messages are buffered anyway
		if err := s.budget.acquire(s.Context(), length); err != nil {
			return proto.Status(err)
		}
		defer s.budget.releaseLater(length, time.Now())
	}
	data, err := s.transport.Read(int(length))
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	if err != nil {
		return err
	}
	defer data.Free()
	return proto.Status(proto.Codec{}.Unmarshal(data, into))
}
