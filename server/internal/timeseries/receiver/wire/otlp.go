package wire

import (
	"bytes"
	"encoding/hex"
	"math"
	"slices"
	"strconv"

	"banyan/model"
	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/prometheus/model/value"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Each message takes up to 300 bytes when decoded, and as few as two on the wire.
const (
	maxMessages = 500_000
	maxDepth    = 32
)

// withinMessageBudget subtracts the number of nested messages from left. It reports false if they
// exceed that budget or maxDepth, or if one is malformed.
func withinMessageBudget(message []byte, descriptor protoreflect.MessageDescriptor, depth int, left *int) bool {
	return depth < maxDepth && visitFields(message, func(field protowire.Number, content []byte, _ uint64) bool {
		d := descriptor.Fields().ByNumber(field)
		if d == nil || d.Message() == nil {
			return true
		}
		*left--
		return *left >= 0 && withinMessageBudget(content, d.Message(), depth+1, left)
	})
}

// DecodeOTLP reads an ExportMetricsServiceRequest, which has the same form as MetricsData.
func DecodeOTLP(body []byte, isJSON bool) (*Batch, error) {
	return DecodeOTLPAs(body, isJSON, Options{})
}

// DecodeOTLPAs is DecodeOTLP that can follow OpenTelemetry's specification for Prometheus. Keys have
// the name without the unit either way; the standard one is in the Naming of a series.
func DecodeOTLPAs(body []byte, isJSON bool, options Options) (*Batch, error) {
	var request metrics.MetricsData
	left := maxMessages
	if isJSON {
		left -= bytes.Count(body, []byte("{"))
		if left >= 0 {
			if err := (protojson.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: maxDepth}).Unmarshal(body, &request); err != nil {
				return nil, model.Errorf(model.KindInvalid, "the body is not OTLP metrics in JSON: %.200s", err.Error())
			}
		}
	} else if valid := withinMessageBudget(body, request.ProtoReflect().Descriptor(), 0, &left) && proto.Unmarshal(body, &request) == nil; !valid && left >= 0 {
		return nil, errMalformed
	}
	b := &Batch{restriction: options.Restriction}
	for _, resource := range request.GetResourceMetrics() {
		b.addResource(resource, options.Standard)
	}
	if left < 0 || b.full() {
		return nil, ErrTooLarge
	}
	return b, nil
}

// labelsOf converts attributes to labels. It stops at one more than maxLabels, so that KeyOf notices
// when there are too many.
func labelsOf(attributes []*common.KeyValue) []Label { return labelsUpTo(attributes, maxLabels+1) }

func labelsUpTo(attributes []*common.KeyValue, limit int) (labels []Label) {
	for _, a := range attributes {
		var text string
		switch v := a.GetValue().GetValue().(type) {
		case *common.AnyValue_StringValue:
			text = v.StringValue
		case *common.AnyValue_IntValue:
			text = strconv.FormatInt(v.IntValue, 10)
		case *common.AnyValue_DoubleValue:
			text = formatFloat(v.DoubleValue)
		case *common.AnyValue_BoolValue:
			text = strconv.FormatBool(v.BoolValue)
		case *common.AnyValue_BytesValue:
			text = hex.EncodeToString(v.BytesValue)
		}
		if text != "" && a.GetKey() != "" && len(labels) < limit {
			labels = append(labels, Label{a.GetKey(), text})
		}
	}
	return labels
}

func formatFloat(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

type dataPoint interface {
	GetAttributes() []*common.KeyValue
	GetTimeUnixNano() uint64
	GetStartTimeUnixNano() uint64
	GetFlags() uint32
}

func hasNoValue(p dataPoint) bool {
	return p.GetFlags()&uint32(metrics.DataPointFlags_DATA_POINT_FLAGS_NO_RECORDED_VALUE_MASK) != 0
}

// Ending returns the stale marker that ends a series at a time.
func Ending(at int64) Sample { return Sample{at, math.Float64frombits(value.StaleNaN)} }

// pointAdder returns a function that adds a series of a data point, with a suffix to the metric's
// name.
func (b *Batch) pointAdder(m *metrics.Metric, p dataPoint, shared *origin) func(suffix string, v float64, extra ...Label) {
	standard := shared.metric != nil
	own := pointLabels(p.GetAttributes(), standard)
	naming := shared.naming(m, p)
	shared.resource.noteTimes(m, p)
	return func(suffix string, v float64, extra ...Label) {
		if b.full() {
			return
		}
		if hasNoValue(p) {
			v = math.Float64frombits(value.StaleNaN)
		}
		name := suffixed(m.GetName(), suffix)
		unit := m.GetUnit()
		counts := suffix == "_count" || suffix == buckets.Suffix || suffix == buckets.Stored
		if counts || unit == "1" || len(unit) > maxUnitBytes {
			unit = ""
		}

		labels := slices.Concat(extra, own)
		if b.IsRestricted() && !standard && shared.resource.overflows(name, labels) {
			b.rejectIfRestricted(1, "series whose resource gives them more than 64 labels or 4096 bytes")
			return
		}
		b.addNamed(name, unit, shared.withSharedLabels(name, labels, standard), []Sample{{int64(p.GetTimeUnixNano() / 1e6), v}}, naming)
	}
}
