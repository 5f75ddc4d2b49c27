package segment

import (
	"fmt"

	"github.com/klauspost/compress/zstd"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// maxShared is how many shared times a Reader remembers.
const maxShared = 512

// Reader decompresses blocks. It is used by one goroutine at a time.
type Reader struct {
	Store    *Store
	Unpacker *zstd.Decoder

	frame  []byte // is reused
	shared map[sharedTimes][]byte
}

type sharedTimes struct {
	file ID
	extent
}

// Read appends the content of a block.
func (r *Reader) Read(to []byte, b *Block) ([]byte, error) {
	if b.times.length > 0 {
		times, err := r.times(sharedTimes{b.file, b.times})
		if err != nil {
			return nil, err
		}
		to = append(to, times...)
	}
	if !b.packed {
		return append(to, b.data...), nil
	}
	return r.unpack(to, b.data)
}

func (r *Reader) times(at sharedTimes) ([]byte, error) {
	if times, cached := r.shared[at]; cached {
		return times, nil
	}
	packed, err := r.Store.record(at.file, at.extent)
	if err != nil {
		return nil, err
	}
	times, err := r.unpack(nil, packed)
	if err != nil {
		return nil, err
	}

	if r.shared == nil || len(r.shared) >= maxShared {
		r.shared = map[sharedTimes][]byte{}
	}
	r.shared[at] = times
	return times, nil
}

func (r *Reader) unpack(to, packed []byte) ([]byte, error) {
	r.frame = append(append(r.frame[:0], zstdMagic...), packed...)
	data, err := r.Unpacker.DecodeAll(r.frame, to)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", codec.ErrDamaged, err)
	}
	return data, nil
}
