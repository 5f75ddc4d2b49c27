package query

import (
	"encoding/json"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

const (
	// partBytes is the size of the parts of an encoded matrix. One buffer for all of it would be copied
	// as it grows, which needs more than twice the answer's size.
	partBytes = 256 << 10
	// maxPointBytes is more than any point takes; values have no exponent.
	maxPointBytes = 512
	// largeParts make an answer so large that freeing its points matters more than reusing them.
	largeParts = 32
)

// write sends the envelope. Writing fails only when the client has gone.
func (out *envelope) write(w io.Writer) {
	rest, _ := json.Marshal(out) // texts, lists and maps always encode
	if out.encoded != nil {
		_, _ = w.Write(append(rest[:len(rest)-1], `,"data":`...))
		for _, part := range out.encoded {
			_, _ = w.Write(part)
		}
		rest = []byte{'}'}
	}
	_, _ = w.Write(append(rest, '\n'))
}

// encodeResult writes the data of a query's answer, in parts. A matrix is written by hand: with
// encoding/json that takes longer than evaluating most queries.
func encodeResult(value parser.Value) ([][]byte, error) {
	switch v := value.(type) {
	case promql.Matrix:
		if !hasHistograms(v) {
			return encodeMatrix(v)
		}
	case promql.Vector:
		value = append(promql.Vector{}, v...) // empty is [], not null
	}
	encoded, err := json.Marshal(struct { // Grafana reads the result by the type, which must come first
		Type   parser.ValueType `json:"resultType"`
		Result parser.Value     `json:"result"`
	}{value.Type(), value})
	return [][]byte{encoded}, err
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

// encodeMatrix removes the points of a large matrix from it as it goes.
func encodeMatrix(matrix promql.Matrix) (parts [][]byte, err error) {
	estimate := 64 + 200*len(matrix) + 24*matrix.TotalSamples()
	to := append(make([]byte, 0, min(estimate, partBytes)), `{"resultType":"matrix","result":[`...)
	for i, s := range matrix {
		metric, err := s.Metric.MarshalJSON()
		if err != nil {
			return nil, err
		}
		if i > 0 {
			to = append(to, ',')
		}
		to = append(append(append(to, `{"metric":`...), metric...), `,"values":[`...)
		for j, p := range s.Floats {
			if len(to) > partBytes-maxPointBytes {
				parts, to = append(parts, to), make([]byte, 0, partBytes)
			}
			if j > 0 {
				to = append(to, ',')
			}
			to = append(appendSeconds(append(to, '['), p.T), `,"`...)
			if whole := int64(p.F); float64(whole) == p.F && whole != 0 && math.Abs(p.F) < 1e15 {
				to = strconv.AppendInt(to, whole, 10)
			} else {
				to = strconv.AppendFloat(to, p.F, 'f', -1, 64)
			}
			to = append(to, `"]`...)
		}
		to = append(to, `]}`...)
		if len(parts) >= largeParts {
			matrix[i].Floats = nil
		}
	}
	return append(parts, append(to, `]}`...)), nil
}

func appendSeconds(to []byte, millis int64) []byte {
	if millis%1000 == 0 {
		return strconv.AppendInt(to, millis/1000, 10)
	}
	return strconv.AppendFloat(to, float64(millis)/1000, 'f', -1, 64)
}
