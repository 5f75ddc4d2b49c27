package wire

import (
	"math"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
)

// maxKnownBytes bounds the memory of Known, which is cleared when it reaches the limit.
const maxKnownBytes = 32 << 20

// Known is a cache of keys by their encoded labels. A sender repeats the same labels with every
// sample, and decoding, checking and sorting them is most of the work of a request. The zero value
// is ready for concurrent use.
type Known struct {
	mu    sync.RWMutex // guards the fields below
	keys  map[string]knownSeries
	bytes int
}

type knownSeries struct {
	key    Key
	naming *Naming
	folded *Folded
}

func (k *Known) learn(keys map[string]knownSeries) {
	if len(keys) == 0 {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for encoded, s := range keys {
		const overhead = 64
		k.bytes += len(encoded) + len(s.key) + overhead
		if k.keys == nil || k.bytes > maxKnownBytes {
			k.keys, k.bytes = map[string]knownSeries{}, 0
		}
		k.keys[encoded] = s
	}
}

// splitLabels splits an encoded prometheus.TimeSeries after its leading labels.
func splitLabels(message []byte) (labels, rest []byte) {
	const labelTag = 1<<3 | byte(protowire.BytesType)
	for rest = message; len(rest) > 0 && rest[0] == labelTag; {
		_, n := protowire.ConsumeBytes(rest[1:])
		if n < 0 {
			break
		}
		rest = rest[1+n:]
	}
	return message[:len(message)-len(rest)], rest
}

// appendSamples decodes the fields after the labels. It reports false unless all are samples.
func appendSamples(to []Sample, rest []byte) (_ []Sample, onlySamples bool) {
	onlySamples = visitFields(rest, func(field protowire.Number, content []byte, _ uint64) bool {
		var s Sample
		if field != 2 || len(to) > maxSamples || !visitFields(content, func(part protowire.Number, _ []byte, number uint64) bool {
			if part == 1 {
				s.Value = math.Float64frombits(number)
			} else if part == 2 {
				s.Time = int64(number)
			}
			return true
		}) {
			return false
		}
		to = append(to, s)
		return true
	})
	return to, onlySamples
}
