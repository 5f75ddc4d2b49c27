package proto

import (
	"strings"

	"banyan/model"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Limits on the decoded size of a message. Two bytes on the wire can become about 70 in memory, so
// the parts of a message larger than uncountedBytes are counted before decoding. The largest valid
// table has fewer than maxParts: 2^17 cells in 2^16 rows.
const (
	uncountedBytes = 64 << 10
	maxParts       = 1 << 18
	maxPartDepth   = 64
)

// Estimates of decoded size: the overhead in bytes of each counted part, and the multiple of its
// length for a message whose parts are not counted.
const (
	partCost      = 96
	uncountedCost = 8
)

// maxValueBytes is the maximum wire size of a value. A table cell takes up to 13 bytes where the
// model counts 8, and a row 5 more.
const maxValueBytes = 9 * model.MaxValueBytes / 4

// Unmarshal decodes a message from another node. It refuses, before decoding, one that would expand
// to many times its size in memory.
func Unmarshal(raw []byte, into proto.Message) error { return UnmarshalWithin(raw, into, nil) }

// UnmarshalWithin is like Unmarshal, but first calls reserve with the estimated memory.
func UnmarshalWithin(raw []byte, into proto.Message, reserve func(bytes int64) error) error {
	descriptor := into.ProtoReflect().Descriptor()
	estimate := int64(len(raw)) * uncountedCost
	if len(raw) > uncountedBytes {
		c := counter{left: maxParts}
		if err := c.count(raw, descriptor, 0); err != nil {
			return err
		}
		estimate = int64(len(raw)) + partCost*int64(maxParts-c.left)
	}
	if reserve != nil {
		if err := reserve(estimate); err != nil {
			return err
		}
	}
	if err := proto.Unmarshal(raw, into); err != nil {
		return damaged("a " + string(descriptor.Name()))
	}
	return nil
}

// counter counts the parts that a message would decode into.
type counter struct {
	left int // remaining budget of messages, strings and byte fields
}

// count deducts raw's parts from the budget, and returns an error if a limit is exceeded. Corrupt
// data is counted up to the corruption, where the decoder stops too.
func (c *counter) count(raw []byte, descriptor protoreflect.MessageDescriptor, depth int) error {
	if depth > maxPartDepth {
		return model.Errorf(model.KindExhausted, "received a %s that is nested more than %d deep", descriptor.Name(), maxPartDepth)
	}
	if len(raw) > maxValueBytes && descriptor == valueDescriptor {
		return model.Errorf(model.KindExhausted, "received a value of %d bytes, at most %d are allowed", len(raw), model.MaxValueBytes)
	}
	fields := descriptor.Fields()
	var times [maxFields]int
	for len(raw) > 0 {
		number, kind, n := protowire.ConsumeTag(raw)
		if n < 0 {
			return nil
		}
		length := protowire.ConsumeFieldValue(number, kind, raw[n:])
		if length < 0 {
			return nil
		}
		if kind == protowire.BytesType {
			c.left--
			if c.left < 0 {
				return model.Errorf(model.KindExhausted, "received a %s of more than %d parts", descriptor.Name(), maxParts)
			}
			field := fields.ByNumber(number)
			if field != nil && field.Index() < maxFields && isCounted(field) {
				times[field.Index()]++
				if limit := maxOccurrences(field); times[field.Index()] > limit {
					return model.Errorf(model.KindExhausted, "received a %s with more than %d %s", descriptor.Name(), limit, displayName(field))
				}
			}
			if field != nil && field.Message() != nil {
				part, _ := protowire.ConsumeBytes(raw[n:])
				if err := c.count(part, field.Message(), depth+1); err != nil {
					return err
				}
			}
		}
		raw = raw[n+length:]
	}
	return nil
}

var valueDescriptor = (*modelv1.Value)(nil).ProtoReflect().Descriptor()

// displayName returns a field's name for messages.
func displayName(field protoreflect.FieldDescriptor) string {
	return strings.ReplaceAll(string(field.Name()), "_", " ")
}

// isCounted reports whether the occurrences of a field are limited: it is a message or a list that
// is not packed.
func isCounted(field protoreflect.FieldDescriptor) bool {
	return field.IsList() && !field.IsPacked() || field.Message() != nil
}
