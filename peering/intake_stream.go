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

// gRPC lets all of a message come as soon as somebody waits for one, and at each stream somebody always does. A neighbour that begins the longest message in each of its
// streams, and ends none, would so hold half a GiB here. Therefore the length of a message is read first, and a long one is let come only when there is room for it.

// transportStream is what lies below a stream of gRPC's server. It promises these methods to nobody: with a version that lacks them no link comes up, in any test.
type transportStream interface {
	ReadMessageHeader(header []byte) error
	Read(n int) (mem.BufferSlice, error)
}

// measuredStream is a stream whose long messages take their share while they come.
type measuredStream struct {
	grpc.ServerStream
	below  transportStream
	intake *intake
	header [5]byte // whether the message is compressed, and its length
}

// serve lets a handler have a stream, unless it is one too many.
func (i *intake) serve(server any, stream grpc.ServerStream, handler grpc.StreamHandler) error {
	below, is := grpc.ServerTransportStreamFromContext(stream.Context()).(transportStream)
	if !is {
		return proto.Status(model.Errorf(model.KindInternal, "this version of gRPC does not tell the length of a message before it has come"))
	}
	if err := i.enter(); err != nil {
		return proto.Status(err)
	}
	defer i.leave()
	return handler(server, &measuredStream{ServerStream: stream, below: below, intake: i})
}

// RecvMsg is grpc.ServerStream's.
func (s *measuredStream) RecvMsg(into any) error {
	if err := s.below.ReadMessageHeader(s.header[:]); err != nil {
		return err
	}
	length := int64(binary.BigEndian.Uint32(s.header[1:]))
	switch {
	case s.header[0] != 0:
		return proto.Status(model.Errorf(model.KindInvalid, "received a compressed message, which no node sends"))
	case length > proto.MaxFrameBytes:
		return proto.Status(model.Errorf(model.KindExhausted, "received a message of %d bytes, at most %d are allowed", length, proto.MaxFrameBytes))
	case length > callWindow: // so much comes unasked
		if err := s.intake.take(s.Context(), length); err != nil {
			return proto.Status(err)
		}
		defer s.intake.settle(length, time.Now())
	}
	data, err := s.below.Read(int(length))
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	if err != nil {
		return err
	}
	defer data.Free()
	return proto.Status(proto.Codec{}.Unmarshal(data, into))
}
