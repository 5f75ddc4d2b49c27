package proto

import (
	"banyan/model"

	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/proto" // the codec that Codec falls back to
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// Field numbers of the messages that carry samples. These are on the hot path, so they are encoded
// and decoded by hand.
const (
	fieldFrameSamples    = 4 // ProviderFrame.samples
	fieldLiveSamples     = 1 // LiveSamples.samples
	fieldLiveThrough     = 2
	fieldLiveConflated   = 3
	fieldLiveDifferences = 4
	fieldResponseSamples = 2 // FollowResponse.samples
	fieldFollowSamples   = 1 // FollowSamples.samples
	fieldFollowConflated = 2
	fieldFrameAck        = 3 // ConsumerFrame.ack
	fieldAckChanges      = 1 // Ack.changes
	fieldAckSamples      = 2
	fieldAckBytes        = 3
	frameOverhead        = 64
)

// RawFrame is an encoded message. Codec sends it unchanged, so a batch encoded once can serve many
// streams. gRPC may hold the bytes after the send returns, so they must not be modified. A frame
// used for receiving may be reused.
type RawFrame struct {
	Bytes []byte
}

// SplitFrame is like a RawFrame for sending, but in two parts, so that the second can be shared
// between frames without copying.
type SplitFrame struct{ Head, Shared []byte }

// AppendLiveSamples appends a ProviderFrame that carries an encoded batch.
func AppendLiveSamples(to, samples []byte, through, conflated uint64) []byte {
	return append(AppendLiveHead(to, len(samples), through, conflated), samples...)
}

// AppendLiveHead appends the part of a ProviderFrame that precedes an encoded batch of the given
// size. Nothing follows the batch, so frames with different heads can share it.
func AppendLiveHead(to []byte, batch int, through, conflated uint64) []byte {
	return appendLiveHead(to, fieldLiveSamples, batch, through, conflated)
}

// AppendDifferencesHead is AppendLiveHead for a batch that package delta has encoded.
func AppendDifferencesHead(to []byte, batch int, through, conflated uint64) []byte {
	return appendLiveHead(to, fieldLiveDifferences, batch, through, conflated)
}

func appendLiveHead(to []byte, field protowire.Number, batch int, through, conflated uint64) []byte {
	size := protowire.SizeTag(field) + protowire.SizeBytes(batch) + protowire.SizeTag(fieldLiveThrough) + protowire.SizeVarint(through)
	if conflated != 0 {
		size += protowire.SizeTag(fieldLiveConflated) + protowire.SizeVarint(conflated)
	}
	to = protowire.AppendTag(to, fieldFrameSamples, protowire.BytesType)
	to = protowire.AppendVarint(to, uint64(size))
	to = protowire.AppendTag(to, fieldLiveThrough, protowire.VarintType)
	to = protowire.AppendVarint(to, through)
	if conflated != 0 {
		to = protowire.AppendTag(to, fieldLiveConflated, protowire.VarintType)
		to = protowire.AppendVarint(to, conflated)
	}
	to = protowire.AppendTag(to, field, protowire.BytesType)
	return protowire.AppendVarint(to, uint64(batch))
}

// AppendFollowSamples appends a FollowResponse that carries an encoded batch.
func AppendFollowSamples(to, samples []byte, conflated uint64) []byte {
	size := protowire.SizeTag(fieldFollowSamples) + protowire.SizeBytes(len(samples))
	if conflated != 0 {
		size += protowire.SizeTag(fieldFollowConflated) + protowire.SizeVarint(conflated)
	}
	to = protowire.AppendTag(to, fieldResponseSamples, protowire.BytesType)
	to = protowire.AppendVarint(to, uint64(size))
	to = protowire.AppendTag(to, fieldFollowSamples, protowire.BytesType)
	to = protowire.AppendBytes(to, samples)
	if conflated != 0 {
		to = protowire.AppendTag(to, fieldFollowConflated, protowire.VarintType)
		to = protowire.AppendVarint(to, conflated)
	}
	return to
}

// LiveSamples parses a ProviderFrame. ok is false unless it carries only samples.
func (f *RawFrame) LiveSamples() (samples []byte, through, conflated uint64, ok bool) {
	return f.samples(fieldFrameSamples, fieldLiveSamples, fieldLiveThrough, fieldLiveConflated)
}

// Differences returns the batch of a ProviderFrame that package delta decodes, or nil.
func (f *RawFrame) Differences() []byte {
	encoded, _, _, _ := f.samples(fieldFrameSamples, fieldLiveDifferences, 0, 0)
	return encoded
}

// FollowSamples parses a FollowResponse. ok is false unless it carries only samples.
func (f *RawFrame) FollowSamples() (samples []byte, conflated uint64, ok bool) {
	samples, _, conflated, ok = f.samples(fieldResponseSamples, fieldFollowSamples, 0, fieldFollowConflated)
	return samples, conflated, ok
}

// samples parses a frame whose only field is outer, and returns the nested fields with the given
// numbers. The number 0 selects no field.
func (f *RawFrame) samples(outer, inner, fieldThrough, fieldConflated protowire.Number) (samples []byte, through, conflated uint64, ok bool) {
	number, kind, n := protowire.ConsumeTag(f.Bytes)
	if n < 0 || number != outer || kind != protowire.BytesType {
		return nil, 0, 0, false
	}
	body, m := protowire.ConsumeBytes(f.Bytes[n:])
	if m < 0 || n+m != len(f.Bytes) {
		return nil, 0, 0, false
	}
	for len(body) > 0 {
		number, kind, n = protowire.ConsumeTag(body)
		if n < 0 {
			return nil, 0, 0, false
		}
		if m = protowire.ConsumeFieldValue(number, kind, body[n:]); m < 0 {
			return nil, 0, 0, false
		}
		switch value := body[n : n+m]; {
		case number == inner && kind == protowire.BytesType:
			samples, _ = protowire.ConsumeBytes(value)
		case number == fieldThrough && kind == protowire.VarintType:
			through, _ = protowire.ConsumeVarint(value)
		case number == fieldConflated && kind == protowire.VarintType:
			conflated, _ = protowire.ConsumeVarint(value)
		}
		body = body[n+m:]
	}
	return samples, through, conflated, true
}

// Ack is what a consumer acknowledges: see banyan.link.v1.Ack.
type Ack struct{ Changes, Samples, Bytes uint64 }

// Ack parses a ConsumerFrame. ok is false unless it carries only an acknowledgement.
func (f *RawFrame) Ack() (ack Ack, ok bool) {
	number, kind, n := protowire.ConsumeTag(f.Bytes)
	if n < 0 || number != fieldFrameAck || kind != protowire.BytesType {
		return Ack{}, false
	}
	body, m := protowire.ConsumeBytes(f.Bytes[n:])
	if m < 0 || n+m != len(f.Bytes) {
		return Ack{}, false
	}
	for len(body) > 0 {
		number, kind, n = protowire.ConsumeTag(body)
		if n < 0 || kind != protowire.VarintType {
			return Ack{}, false
		}
		value, m := protowire.ConsumeVarint(body[n:])
		if m < 0 {
			return Ack{}, false
		}
		switch number {
		case fieldAckChanges:
			ack.Changes = value
		case fieldAckSamples:
			ack.Samples = value
		case fieldAckBytes:
			ack.Bytes = value
		}
		body = body[n+m:]
	}
	return ack, true
}

// Codec is gRPC's protobuf codec, except that it sends and receives a *RawFrame, and sends a
// *SplitFrame, without encoding or decoding.
type Codec struct{}

var _ encoding.CodecV2 = Codec{}

// Name is the name of the protobuf codec.
func (Codec) Name() string { return "proto" }

// Marshal encodes a message.
func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	switch frame := v.(type) {
	case *RawFrame:
		return mem.BufferSlice{mem.SliceBuffer(frame.Bytes)}, nil
	case mem.BufferSlice:
		return frame, nil
	case *SplitFrame:
		return mem.BufferSlice{mem.SliceBuffer(frame.Head), mem.SliceBuffer(frame.Shared)}, nil
	}
	return standardCodec.Marshal(v)
}

// Unmarshal decodes a message. It reuses a *RawFrame's buffer if that is large enough.
func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	raw, ok := v.(*RawFrame)
	if !ok {
		return unmarshalMessage(data, v)
	}
	n := data.Len()
	if n > MaxFrameBytes {
		return model.Errorf(model.KindExhausted, "received a message of %d bytes, at most %d are allowed", n, MaxFrameBytes)
	}
	if cap(raw.Bytes) < n {
		raw.Bytes = make([]byte, n+n/4+frameOverhead)
	}
	raw.Bytes = raw.Bytes[:n]
	data.CopyTo(raw.Bytes)
	return nil
}

func unmarshalMessage(data mem.BufferSlice, v any) error {
	message, ok := v.(proto.Message)
	if !ok {
		return standardCodec.Unmarshal(data, v)
	}
	whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer whole.Free()
	return Unmarshal(whole.ReadOnlyData(), message)
}

// MaxFrameBytes is the largest message that a node sends or accepts.
const MaxFrameBytes = 4 << 20

// standardCodec is looked up once, so that a Codec registered later under the same name does not call
// itself.
var standardCodec = encoding.GetCodecV2("proto")
