package wire

import (
	"math"
	"slices"

	"banyan/model"

	"github.com/klauspost/compress/snappy"
	"google.golang.org/protobuf/encoding/protowire"
)

var errMalformed = model.Errorf(model.KindInvalid, "the body is not a valid protobuf message of this protocol")

// visitFields calls visit for each field of a protobuf message, with the content of a
// length-delimited field or else its number. It returns false if the message is malformed, or as
// soon as visit does.
func visitFields(message []byte, visit func(field protowire.Number, content []byte, number uint64) bool) bool {
	for len(message) > 0 {
		field, typ, n := protowire.ConsumeTag(message)
		if n < 0 {
			return false
		}
		var content []byte
		var number uint64
		switch message = message[n:]; typ {
		case protowire.BytesType:
			content, n = protowire.ConsumeBytes(message)
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(message)
		case protowire.Fixed64Type:
			number, n = protowire.ConsumeFixed64(message)
		default:
			n = protowire.ConsumeFieldValue(field, typ, message)
		}
		if n < 0 || !visit(field, content, number) {
			return false
		}
		message = message[n:]
	}
	return true
}

// DecodeRemoteWrite reads a request of Remote-Write 1.0, and ignores exemplars. It parses the message
// by hand, because the generated decoder would allocate over a hundred bytes for two bytes of input.
func DecodeRemoteWrite(compressed []byte) (*Batch, error) {
	return new(Known).DecodeRemoteWrite(compressed, Options{})
}

// DecodeRemoteWrite is like the function, but faster for series that it has seen before.
func (k *Known) DecodeRemoteWrite(compressed []byte, options Options) (*Batch, error) {
	if size, err := snappy.DecodedLen(compressed); err == nil && size > MaxBytes {
		return nil, ErrTooLarge
	}
	request, err := snappy.Decode(nil, compressed)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "the body is not in snappy's block format")
	}
	const usualBytes, usualSeries = 64, 10_000 // the size of a series with one sample; the most to preallocate
	expected := min(len(request)/usualBytes, usualSeries)
	b := &Batch{Series: make([]Series, 0, expected), restriction: options.Restriction}
	labels := make([]Label, 0, maxLabels+1)
	samples := make([]Sample, 0, expected)
	learned := map[string]knownSeries{}
	k.mu.RLock()
	valid := visitFields(request, func(field protowire.Number, series []byte, _ uint64) bool {
		if field == 3 {
			b.addFamily(series)
		}
		if field != 1 {
			return true
		}
		encoded, rest := splitLabels(series)
		more, onlySamples := appendSamples(samples, rest)
		if s, known := k.keys[string(encoded)]; known && onlySamples && len(more) > len(samples) {
			b.Series = append(b.Series, Series{Key: s.key, Naming: s.naming, Folded: s.folded, Samples: slices.Clip(more[len(samples):])})
			b.Named = b.Named || s.naming != nil
			b.HasFolded = b.HasFolded || s.folded != nil
			b.samples += len(more) - len(samples)
			b.keyBytes += len(s.key)
			samples = more
			return !b.full()
		}
		before := len(b.Series)
		valid := b.addTimeSeries(series, labels)
		if valid && onlySamples && len(b.Series) > before {
			learned[string(encoded)] = knownSeries{b.Series[before].Key, b.Series[before].Naming, b.Series[before].Folded}
		}
		return valid && !b.full()
	})
	k.mu.RUnlock()
	k.learn(learned)
	switch {
	case b.full():
		return nil, ErrTooLarge
	case !valid:
		return nil, errMalformed
	}
	return b, nil
}

// addTimeSeries adds a prometheus.TimeSeries, and reports whether it is well-formed. labels is a
// scratch buffer.
func (b *Batch) addTimeSeries(message []byte, labels []Label) bool {
	var name string
	var samples []Sample
	hasNative := false
	valid := visitFields(message, func(field protowire.Number, content []byte, _ uint64) bool {
		var l Label
		var s Sample
		valid := field > 2 || visitFields(content, func(part protowire.Number, text []byte, number uint64) bool {
			if part == 1 {
				l.Name = string(text)
				s.Value = math.Float64frombits(number)
			} else if part == 2 {
				l.Value, s.Time = string(text), int64(number)
			}
			return true
		})
		completeLabel := l.Name != "" && l.Value != ""
		switch {
		case field == 1 && l.Name == "__name__":
			name = l.Value
		case field == 1 && completeLabel && len(labels) <= maxLabels:
			labels = append(labels, l)
		case field == 2 && len(samples) <= maxSamples:
			samples = append(samples, s)
		case field == 4:
			hasNative = !b.rejectIfRestricted(1, "native histograms")
		}
		return valid
	})
	if valid && hasNative { // only now are all labels known
		valid = visitFields(message, func(field protowire.Number, content []byte, _ uint64) bool {
			return field != 4 || b.addNative(name, labels, content) && !b.full()
		})
	}
	b.add(name, "", labels, samples)
	return valid
}
