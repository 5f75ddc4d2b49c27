package files

import (
	"os"
	"time"

	"banyan/internal/release"
	"banyan/model"
)

const (
	// Only one chunk is in flight. It is sized to delay the link's other messages by less than maxDelay.
	maxDelay = 500 * time.Millisecond
	minChunk = 2 << 10
	maxChunk = 256 << 10

	// sendDuration is how long one call of Send runs.
	sendDuration = 10 * time.Second
)

// Receiver is Store.Receive at another node.
type Receiver func(offset int64, chunk []byte) (has int64, err error)

// Send continues a transfer for some seconds, and returns how many bytes the receiver then has.
func (s *Store) Send(d release.Digest, to Receiver) (has int64, err error) {
	began := time.Now()
	has, err = to(0, nil)
	if err != nil || has == d.Size {
		return has, err
	}
	roundTrip := time.Since(began)

	if !s.Has(d) {
		return 0, model.Errorf(model.KindUnavailable, "the sending node does not have the release's file")
	}
	file, err := os.Open(s.Path(d))
	if err != nil {
		return 0, err
	}
	defer file.Close()

	for size := int64(minChunk); has != d.Size && time.Since(began) < sendDuration+roundTrip; {
		if has < 0 || has > d.Size {
			return 0, model.Errorf(model.KindInvalid, "the receiver claims to have %d of %d bytes", has, d.Size)
		}
		chunk := make([]byte, min(size, d.Size-has))
		if _, err := file.ReadAt(chunk, has); err != nil {
			return 0, err
		}

		sent := time.Now()
		has, err = to(has, chunk)
		if model.KindOf(err) == model.KindCorrupt {
			s.DropIfDamaged(d)
		}
		if err != nil {
			return 0, err
		}

		took := time.Since(sent)
		roundTrip = min(roundTrip, took)
		size = nextSize(size, took-roundTrip)
	}
	return has, nil
}

// nextSize adapts the chunk size to the delay that the last chunk caused.
func nextSize(size int64, delay time.Duration) int64 {
	switch {
	case delay < maxDelay/2:
		return min(2*size, maxChunk)
	case delay > maxDelay:
		return max(size/2, minChunk)
	}
	return size
}
