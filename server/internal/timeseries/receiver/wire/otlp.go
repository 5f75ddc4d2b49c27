package wire

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/model"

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

// fits counts the messages within a message against what is left. It fails if one is malformed.
func fits(message []byte, of protoreflect.MessageDescriptor, depth int, left *int) bool {
	return depth < maxDepth && fields(message, func(field protowire.Number, content []byte, _ uint64) bool {
		d := of.Fields().ByNumber(field)
		if d == nil || d.Message() == nil {
			return true
		}
		*left--
		return *left >= 0 && fits(content, d.Message(), depth+1, left)
	})
}

// DecodeOTLP reads an ExportMetricsServiceRequest, which has the same form as MetricsData.
func DecodeOTLP(body []byte, isJSON bool) (*Batch, error) {
	var request metrics.MetricsData
	left := maxMessages
	if isJSON {
		if left -= bytes.Count(body, []byte("{")); left >= 0 {
			if err := (protojson.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: maxDepth}).Unmarshal(body, &request); err != nil {
				return nil, model.Errorf(model.KindInvalid, "the body is not OTLP metrics in JSON: %.200s", err.Error())
			}
		}
	} else if valid := fits(body, request.ProtoReflect().Descriptor(), 0, &left) && proto.Unmarshal(body, &request) == nil; !valid && left >= 0 {
		return nil, errMalformed
	}
	b := &Batch{}
	for _, resource := range request.GetResourceMetrics() {
		shared := resourceLabels(resource.GetResource().GetAttributes())
		for _, scope := range resource.GetScopeMetrics() {
			for _, m := range scope.GetMetrics() {
				b.metric(m, &origin{labels: shared})
			}
		}
	}
	if left < 0 || b.full() {
		return nil, ErrTooLarge
	}
	return b, nil
}

// labelsOf returns enough attributes for KeyOf to notice when there are too many.
func labelsOf(attributes []*common.KeyValue) (labels []Label) {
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
		if text != "" && a.GetKey() != "" && len(labels) <= maxLabels {
			labels = append(labels, Label{a.GetKey(), text})
		}
	}
	return labels
}

func formatFloat(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// resourceLabels adds job and instance, as the OpenTelemetry specification does for Prometheus. The
// other attributes stay labels, because they may be all that tells two senders apart.
func resourceLabels(attributes []*common.KeyValue) []Label {
	labels := labelsOf(attributes)
	get := func(name string) string {
		if i := slices.IndexFunc(labels, func(l Label) bool { return l.Name == name }); i >= 0 {
			return labels[i].Value
		}
		return ""
	}
	job := strings.TrimPrefix(get("service.namespace")+"/"+get("service.name"), "/")
	return append(labels, Label{"job", job}, Label{"instance", cmp.Or(get("service.instance.id"), get("host.name"))})
}

// origin is what the metrics of one scope of a resource have in common.
type origin struct {
	labels []Label
}

type dataPoint interface {
	GetAttributes() []*common.KeyValue
	GetTimeUnixNano() uint64
	GetFlags() uint32
}

// point returns a function that adds a series of a data point, with a suffix to the metric's name.
func (b *Batch) point(m *metrics.Metric, p dataPoint, shared *origin) func(suffix string, v float64, extra ...Label) {
	own := labelsOf(p.GetAttributes())
	return func(suffix string, v float64, extra ...Label) {
		if b.full() {
			return
		}
		if p.GetFlags()&uint32(metrics.DataPointFlags_DATA_POINT_FLAGS_NO_RECORDED_VALUE_MASK) != 0 {
			v = math.Float64frombits(value.StaleNaN)
		}
		name, unit := m.GetName(), m.GetUnit()
		if name != "" && (suffix != "_total" || !strings.HasSuffix(name, "_total") && !strings.HasSuffix(name, ".total")) {
			name += suffix
		}
		if suffix == "_count" || suffix == "_bucket" || unit == "1" || len(unit) > 32 {
			unit = ""
		}
		b.add(name, unit, slices.Concat(extra, own, shared.labels), []Sample{{int64(p.GetTimeUnixNano() / 1e6), v}})
	}
}
