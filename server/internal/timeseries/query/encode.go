package query

import (
	"bufio"
	"encoding/json"
	"io"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

const (
	// partBytes is how much of an answer is encoded at a time. Encoding all at once could take more
	// memory than the query did.
	partBytes = 64 << 10
	// maxPointBytes exceeds the length of any point, even though values are written without an exponent.
	maxPointBytes = 512
)

var idleWriters = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, partBytes) }}

// write sends the envelope. It ignores errors: writing fails only when the client has gone, and texts,
// lists, maps and the engine's results always encode.
func (out *envelope) write(w io.Writer) {
	to := idleWriters.Get().(*bufio.Writer) //nolint:forcetypeassert // nothing else is stored
	defer idleWriters.Put(to)
	defer to.Reset(nil)
	to.Reset(w)

	rest, _ := json.Marshal(out)
	if out.stream != nil {
		_, _ = to.Write(append(rest[:len(rest)-1], `,"data":`...))
		out.stream(to)
		rest = []byte{'}'}
	}
	_, _ = to.Write(append(rest, '\n'))
	_ = to.Flush()
}

// writeResult writes the data of a query's answer.
func writeResult(to *bufio.Writer, value parser.Value) {
	// Grafana reads the result by the type, which must come first.
	_, _ = to.WriteString(`{"resultType":"` + string(value.Type()) + `","result":`)
	switch v := value.(type) {
	case promql.Matrix:
		writeMatrix(to, v)
	case promql.Vector:
		writeList(to, v, writeJSON)
	default:
		writeJSON(to, &value)
	}
	_ = to.WriteByte('}')
}

// writeList writes a JSON array. It stops when the client has gone.
func writeList[T any](to *bufio.Writer, list []T, write func(*bufio.Writer, *T)) {
	_ = to.WriteByte('[')
	for i := range list {
		if i > 0 && to.WriteByte(',') != nil {
			return
		}
		write(to, &list[i])
	}
	_ = to.WriteByte(']')
}

func writeJSON[T any](to *bufio.Writer, value *T) {
	encoded, _ := json.Marshal(value)
	_, _ = to.Write(encoded)
}

func hasHistograms(value parser.Value) bool {
	switch v := value.(type) {
	case promql.Matrix:
		return slices.ContainsFunc(v, func(s promql.Series) bool { return len(s.Histograms) > 0 })
	case promql.Vector:
		return slices.ContainsFunc(v, func(s promql.Sample) bool { return s.H != nil })
	}
	return false
}

// writeMatrix writes a matrix. If it is large, the points of each series are dropped once written,
// since freeing them matters more than letting the engine reuse them.
func writeMatrix(to *bufio.Writer, matrix promql.Matrix) {
	large := matrix.TotalSamples() >= largePoints
	writeList(to, matrix, func(to *bufio.Writer, s *promql.Series) {
		if len(s.Histograms) > 0 {
			writeJSON(to, s)
		} else {
			writeFloats(to, s)
		}
		if large {
			s.Floats, s.Histograms = nil, nil
		}
	})
}

// writeFloats writes a series by hand: with encoding/json that takes longer than evaluating most queries.
func writeFloats(to *bufio.Writer, s *promql.Series) {
	metric, _ := s.Metric.MarshalJSON()
	_, _ = to.WriteString(`{"metric":`)
	_, _ = to.Write(metric)

	part := append(to.AvailableBuffer(), `,"values":[`...)
	for i, p := range s.Floats {
		if len(part) > to.Available()-maxPointBytes {
			_, _ = to.Write(part)
			if to.Flush() != nil {
				return
			}
			part = to.AvailableBuffer()
		}
		if i > 0 {
			part = append(part, ',')
		}
		part = appendPoint(part, p)
	}
	_, _ = to.Write(append(part, `]}`...))
}

func appendPoint(to []byte, p promql.FPoint) []byte {
	to = append(appendSeconds(append(to, '['), p.T), `,"`...)
	if whole := int64(p.F); float64(whole) == p.F && whole != 0 && math.Abs(p.F) < 1e15 {
		to = strconv.AppendInt(to, whole, 10)
	} else {
		to = strconv.AppendFloat(to, p.F, 'f', -1, 64)
	}
	return append(to, `"]`...)
}

func appendSeconds(to []byte, millis int64) []byte {
	if millis%1000 == 0 {
		return strconv.AppendInt(to, millis/1000, 10)
	}
	return strconv.AppendFloat(to, float64(millis)/1000, 'f', -1, 64)
}
