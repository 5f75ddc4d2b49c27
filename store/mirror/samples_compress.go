package mirror

import (
	"slices"

	"banyan/model"
	wire "banyan/proto"

	"github.com/klauspost/compress/snappy"
)

// The body of a samples row is an encoded wire.Samples, or compressedMark followed by the same bytes
// as a Snappy block. No protobuf message begins with the mark, so a release without compression
// discards such a row.
const (
	compressedMark = 0
	// Bodies outside these sizes are stored as they are.
	minCompressed, maxCompressed = 128, 1 << 20
)

// appendCompressed appends the body for encoded samples, compressed if that makes it smaller.
func appendCompressed(to, samples []byte) []byte {
	if len(samples) < minCompressed || len(samples) > maxCompressed {
		return append(to, samples...)
	}

	to = slices.Grow(to, 1+snappy.MaxEncodedLen(len(samples)))
	block := snappy.Encode(to[len(to)+1:cap(to)], samples)
	if 1+len(block) >= len(samples) {
		return append(to, samples...)
	}
	return append(append(to, compressedMark), block...)
}

// decodeBody decodes a body of either form.
func decodeBody(body []byte, into *wire.Samples) error {
	if len(body) == 0 || body[0] != compressedMark {
		return into.Decode(body)
	}

	size, err := snappy.DecodedLen(body[1:])
	if err != nil || size > maxCompressed {
		return model.Errorf(model.KindCorrupt, "compressed last values have no valid size")
	}
	samples, err := snappy.Decode(nil, body[1:])
	if err != nil {
		return err
	}
	return into.Decode(samples)
}
