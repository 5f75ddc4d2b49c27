package peering

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	pb "google.golang.org/protobuf/proto"
)

// sentStream is a stream that delivers some bytes.
type sentStream struct {
	grpc.ServerStream
	t     *testing.T
	sent  io.Reader
	asked atomic.Int64 // bytes of the messages that were admitted
}

func (s *sentStream) Context() context.Context { return s.t.Context() }

func (s *sentStream) ReadMessageHeader(header []byte) error {
	_, err := io.ReadFull(s.sent, header)
	return err
}

func (s *sentStream) Read(n int) (mem.BufferSlice, error) {
	s.asked.Add(int64(n))
	data := make([]byte, n)
	_, err := io.ReadFull(s.sent, data)
	return mem.BufferSlice{mem.SliceBuffer(data)}, err
}

func (s *sentStream) measuredBy(i *requestBudget) *budgetedStream {
	return &budgetedStream{ServerStream: s, transport: s, budget: i}
}

func headerOf(length int) []byte { return binary.BigEndian.AppendUint32([]byte{0}, uint32(length)) }

// Long, unfinished messages are admitted only as far as the budget allows. A short message overtakes
// them, and the waiting ones are admitted when those abort.
func TestUnfinishedMessagesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newRequestBudget(peerBudget)
		rest, sender := io.Pipe()
		streams := make([]*sentStream, 10)
		for at := range streams {
			streams[at] = &sentStream{t: t, sent: io.MultiReader(bytes.NewReader(headerOf(proto.MaxFrameBytes)), rest)}
			go func() {
				if err := streams[at].measuredBy(i).RecvMsg(&proto.RawFrame{}); !errors.Is(err, io.ErrUnexpectedEOF) {
					t.Errorf("a message that breaks off: %v", err)
				}
			}()
		}
		asked := func() (sum int64) {
			time.Sleep(time.Minute)
			for _, s := range streams {
				sum += s.asked.Load()
			}
			return sum
		}
		if got := asked(); got == 0 || got > peerBudget {
			t.Errorf("%d MiB were let come", got>>20)
		}
		short, got := &sentStream{t: t, sent: bytes.NewReader(append(headerOf(2), "hi"...))}, &proto.RawFrame{}
		if err := short.measuredBy(i).RecvMsg(got); err != nil || string(got.Bytes) != "hi" {
			t.Errorf("a short message meanwhile: %q, %v", got.Bytes, err)
		}
		_ = sender.Close()
		if got := asked(); got != int64(len(streams))*proto.MaxFrameBytes {
			t.Errorf("in the end %d MiB were let come", got>>20)
		}
	})
}

func TestMessagesAreRefusedByTheirHeader(t *testing.T) {
	for want, header := range map[model.ErrorKind][]byte{model.KindInvalid: {1, 0, 0, 0, 9}, model.KindExhausted: headerOf(proto.MaxFrameBytes + 1)} {
		s := &sentStream{t: t, sent: bytes.NewReader(header)}
		err := proto.FromStatus(s.measuredBy(newRequestBudget(peerBudget)).RecvMsg(&proto.RawFrame{}))
		if model.KindOf(err) != want || s.asked.Load() != 0 {
			t.Errorf("after % x: %v, and %d bytes were let come", header, err, s.asked.Load())
		}
	}
}

// A consumer that keeps changing its requested rates is read once per tick. Its heartbeats are not
// throttled.
func TestChangesOfInterestArePaced(t *testing.T) {
	const frames = 50
	for want, frame := range map[time.Duration]*linkv1.ConsumerFrame{
		frames * tickTime: {Body: &linkv1.ConsumerFrame_Interest{Interest: &linkv1.Interest{}}},
		0:                 {Body: &linkv1.ConsumerFrame_Beat{Beat: &linkv1.Beat{}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			raw, err := pb.Marshal(frame)
			if err != nil {
				t.Fatal(err)
			}
			sent := &sentStream{t: t, sent: bytes.NewReader(bytes.Repeat(append(headerOf(len(raw)), raw...), frames))}
			stream := &grpc.GenericServerStream[linkv1.ConsumerFrame, linkv1.ProviderFrame]{ServerStream: sent.measuredBy(newRequestBudget(peerBudget))}
			s, began := &providerSession{in: make(chan *linkv1.ConsumerFrame, frames)}, time.Now()
			err = s.receive(t.Context(), stream)
			if took := time.Since(began); err != nil || len(s.in) != frames || took > want || took < want*9/10 {
				t.Errorf("%d times %v in %s: %v", len(s.in), frame, took, err)
			}
		})
	}
}
