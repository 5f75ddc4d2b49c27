package delta

import (
	"encoding/binary"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/encoding/protowire"
)

// Decoder is the receiving end of a stream. After an error the stream cannot continue.
type Decoder struct {
	// Limit is the maximum memory that the Encoder may ask for, in bytes.
	Limit int64
	memory
}

// decoding is the state within one batch.
type decoding struct {
	*Decoder
	rest       []byte
	into       *proto.Samples
	next       cell // state of the next key, with the changes read so far
	valueBytes int
}

// Decode parses a batch into s, reusing its memory. After an error s is empty.
func (d *Decoder) Decode(s *proto.Samples, from []byte) (err error) {
	s.Reset()
	b := decoding{Decoder: d, rest: from, into: s, next: d.load()}
	for len(b.rest) > 0 && err == nil {
		err = b.step()
	}
	if err != nil {
		s.Reset()
	}
	return err
}

func errDamaged() error {
	return model.Errorf(model.KindCorrupt, "received samples whose differences cannot be decoded")
}

// step executes one instruction; the package comment lists them.
func (b *decoding) step() error {
	op := b.rest[0]
	b.rest = b.rest[1:]
	switch operand := int(op & operandMask); op &^ operandMask {
	case opSame:
		return b.emit(operand + 1)
	case opSmall:
		b.next.bits += uint64(protowire.DecodeZigZag(uint64(operand)))
		return b.emit(1)
	case opLarge:
		low, size := operand>>3, operand&7+1
		if len(b.rest) < size {
			return errDamaged()
		}
		var whole uint64
		for i := size - 1; i >= 0; i-- {
			whole = whole<<8 | uint64(b.rest[i])
		}
		b.rest = b.rest[size:]
		b.next.bits += uint64(protowire.DecodeZigZag(whole) << (8 * low))
		return b.emit(1)
	}

	number, size := binary.Uvarint(b.rest)
	if size <= 0 {
		return errDamaged()
	}
	b.rest = b.rest[size:]
	return b.set(op, number)
}

// set executes an instruction that changes the state and emits no sample.
func (b *decoding) set(op byte, number uint64) error {
	switch step := protowire.DecodeZigZag(number); op {
	case opReset:
		if number > uint64(b.Limit) {
			return model.Errorf(model.KindExhausted, "received samples whose differences need more than the %d bytes of memory that were offered", b.Limit)
		}
		if len(b.into.Keys) > 0 { // a reset mid-batch would let each sample allocate a page
			return errDamaged()
		}
		b.reset(int64(number))
		b.next = cell{}
	case opKey:
		b.key += uint32(step)
		b.next = b.load()
	case opSource:
		b.sources[b.next.clock] += model.Time(step)
	case opClock:
		b.next.clock = uint8(number & 1)
	case opOwner:
		b.owner += model.Time(step)
	case opQuality:
		b.next.quality = uint16(number)
	case opValue:
		return b.setValue(number)
	default:
		return errDamaged()
	}
	return nil
}

func (b *decoding) setValue(size uint64) error {
	if size > uint64(min(len(b.rest), MaxValueBytes)) {
		return errDamaged()
	}
	var encoded modelv1.Value
	if err := proto.Unmarshal(b.rest[:size], &encoded); err != nil {
		return err
	}
	b.rest = b.rest[size:]

	value, err := proto.ToValue(&encoded)
	b.next.box = box{value, int(size)}
	return err
}

// emit appends count samples with consecutive keys.
func (b *decoding) emit(count int) error {
	s := b.into
	if len(s.Keys)+count > proto.MaxSamples {
		return model.Errorf(model.KindExhausted, "received more than %d samples in one message", proto.MaxSamples)
	}
	for range count {
		if b.next.size > 0 {
			b.valueBytes += b.next.size
			s.Boxed = append(s.Boxed, proto.Boxed{Index: len(s.Keys), Value: b.next.value})
		}
		s.Keys = append(s.Keys, b.key)
		s.Bits = append(s.Bits, b.next.bits)
		s.Quality = append(s.Quality, b.next.quality)
		s.Source = append(s.Source, b.sources[b.next.clock])
		s.Owner = append(s.Owner, b.owner)

		b.advance(&b.next)
	}
	if b.valueBytes > MaxValueBytes {
		return model.Errorf(model.KindExhausted, "received samples whose differences stand for more than %d bytes of values", MaxValueBytes)
	}
	return nil
}
