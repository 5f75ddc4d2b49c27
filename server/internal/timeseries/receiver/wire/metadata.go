package wire

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/clip"
	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/otlptranslator"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	// MaxHelpBytes is the length to which a metric's description is shortened.
	MaxHelpBytes = 1024
	// MaxFamilies bounds the metadata of remote write, in a request and in a receiver.
	MaxFamilies = 20_000

	maxUnitBytes = 32
)

// Metric is the metadata of a metric family.
type Metric struct {
	Name     string // as in its keys, without _bucket, _sum or _count
	Standard string // the same by OpenTelemetry's specification for Prometheus; empty for remote write
	Type     string
	Help     string
}

// Name returns the name of the metric.
func (k Key) Name() string {
	name, _, _ := strings.Cut(string(k), separator)
	return name
}

// StandardOf returns the standard name of one of the family's series, or nothing. It accepts nil.
func (m *Metric) StandardOf(key Key) string {
	if m == nil || m.Standard == "" {
		return ""
	}
	return m.Standard + strings.TrimPrefix(key.Name(), m.Name)
}

// suffixed adds a suffix to the name of an OTLP metric, but _total only once.
func suffixed(name, suffix string) string {
	isTotal := strings.HasSuffix(name, "_total") || strings.HasSuffix(name, ".total")
	if name == "" || suffix == "_total" && isTotal {
		return name
	}
	return name + suffix
}

func helpOf(text string) string {
	if len(text) > MaxHelpBytes {
		text = clip.Prefix(text, MaxHelpBytes-3) + "..."
	}
	return strings.ToValidUTF8(text, "?")
}

func metadataOf(m *metrics.Metric) *Metric {
	sent := otlptranslator.Metric{Name: m.GetName()}
	if len(m.GetUnit()) <= maxUnitBytes {
		sent.Unit = m.GetUnit()
	}

	described := &Metric{Name: buckets.StoredMetric(sent.Name), Type: "histogram", Help: helpOf(m.GetDescription())}
	switch {
	case m.GetGauge() != nil:
		described.Type, sent.Type = "gauge", otlptranslator.MetricTypeGauge
	case m.GetSum().GetIsMonotonic():
		described.Type = "counter"
		sent.Type = otlptranslator.MetricTypeMonotonicCounter
		described.Name = buckets.StoredMetric(suffixed(sent.Name, "_total"))
	case m.GetSum() != nil:
		described.Type = "gauge"
	case m.GetSummary() != nil:
		described.Type = "summary"
	}

	described.Standard = described.Name
	if len(sent.Name) <= maxNameBytes { // or else it is rejected
		if name, err := standardName(sent); err == nil {
			described.Standard = name
		}
	}
	return described
}

// standardName translates a metric's name as OpenTelemetry specifies for Prometheus. It escapes
// non-ASCII characters during the translation, which would otherwise drop them.
func standardName(m otlptranslator.Metric) (string, error) {
	namer := otlptranslator.MetricNamer{WithMetricSuffixes: true}
	if isASCII(m.Name) {
		return namer.Build(m)
	}

	var escapes []string
	for _, r := range buckets.StoredMetric(m.Name) {
		if r >= utf8.RuneSelf {
			escape := fmt.Sprintf("BanyanU%06x", r)
			m.Name = strings.ReplaceAll(m.Name, string(r), escape)
			escapes = append(escapes, escape, string(r))
		}
	}
	name, err := namer.Build(m)
	return strings.NewReplacer(escapes...).Replace(name), err
}

// metadataOfScope describes the metrics of a scope. Those that would share a standard name, like wait
// in s and wait.seconds, keep the names that they were sent with.
func metadataOfScope(all []*metrics.Metric) []*Metric {
	described, first := make([]*Metric, len(all)), map[string]*Metric{}
	for i, m := range all {
		d := metadataOf(m)
		if other := first[d.Standard]; other == nil {
			first[d.Standard] = d
		} else if other.Name != d.Name {
			other.Standard, d.Standard = other.Name, d.Name
		}
		described[i] = d
	}
	return described
}

// remoteTypes are the values of prometheus.MetricMetadata.MetricType.
var remoteTypes = []string{"unknown", "counter", "gauge", "histogram", "gaugehistogram", "summary", "info", "stateset"}

// addFamily adds a prometheus.MetricMetadata. A malformed one is ignored, so that the samples of the
// request are still stored.
func (b *Batch) addFamily(message []byte) {
	m := Metric{Type: remoteTypes[0]}
	valid := visitFields(message, func(field protowire.Number, content []byte, number uint64) bool {
		switch {
		case field == 1 && number < uint64(len(remoteTypes)):
			m.Type = remoteTypes[number]
		case field == 2 && len(content) <= maxNameBytes:
			m.Name = buckets.StoredMetric(string(content))
		case field == 4:
			m.Help = helpOf(string(content))
		}
		return true
	})
	if valid && m.Name != "" && len(b.Families) < MaxFamilies {
		b.Families = append(b.Families, m)
	}
}
