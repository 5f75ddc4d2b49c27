package wire

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"

	"banyan/server/internal/timeseries/buckets"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"
)

const (
	scopePrefix = "otel_scope_"
	// maxScopeLabels bounds the attributes of a scope that become labels.
	maxScopeLabels = 8
)

// origin is what the metrics of one scope of a resource have in common.
type origin struct {
	resource *resource
	scope    []Label
	distinct []Label // those of the scope's labels that distinguish it from the resource's other scopes
	metric   *Metric // the one that is being added; nil without standard names
	spelling uint64  // a hash of distinguishingLabels
}

func (b *Batch) addResource(sent *metrics.ResourceMetrics, standard bool) {
	if len(sent.GetScopeMetrics()) == 0 {
		return
	}

	r := resourceOf(sent.GetResource().GetAttributes())
	first := len(b.Series)
	scopes, repeated := map[string]uint64{}, map[string]bool{}
	origins := make([]origin, len(sent.GetScopeMetrics()))
	for i, scope := range sent.GetScopeMetrics() {
		origins[i] = origin{resource: r, scope: scopeLabels(scope)}
		name := origins[i].scope[0].Value
		hash := hashOf(origins[i].scope)
		repeated[name] = repeated[name] || cmp.Or(scopes[name], hash) != hash
		scopes[name] = hash
		r.sender.Versions[name] = max(r.sender.Versions[name], origins[i].scope[1].Value)
	}

	for i, scope := range sent.GetScopeMetrics() {
		o := &origins[i]
		o.distinct = o.scope[:1]
		if repeated[o.scope[0].Value] {
			o.distinct = o.scope
		}
		o.spelling = hashOf(o.distinguishingLabels(standard))
		described := make([]*Metric, len(scope.GetMetrics()))
		if standard {
			described = metadataOfScope(scope.GetMetrics())
		}
		for j, m := range scope.GetMetrics() {
			o.metric = described[j]
			r.hasInfo = r.hasInfo || standard && o.metric.Name == TargetInfo
			b.addMetric(m, o)
		}
	}

	b.noteSender(r, b.Series[first:])
	if standard {
		b.addTargetInfo(r)
	}
}

// scopeLabels returns the labels of a scope. The first two are its name and its version.
func scopeLabels(sent *metrics.ScopeMetrics) []Label {
	scope := sent.GetScope()
	labels := []Label{{"name", shortened(scope.GetName())}, {"version", shortened(scope.GetVersion())}, {"schema_url", shortened(sent.GetSchemaUrl())}}
	labels = append(labels, shorten(labelsOf(scope.GetAttributes()), maxScopeLabels, 2*maxValueBytes)...)
	for i := range labels {
		labels[i].Name = scopePrefix + labels[i].Name
	}
	return labels
}

// withSharedLabels adds the labels of the scope and the resource to those of a series.
func (o *origin) withSharedLabels(name string, own []Label, standard bool) []Label {
	shared := &o.resource.all
	if standard {
		own = slices.Concat(renameTargetClashes(own, o.resource.promoted.full), o.scope)
		shared = &o.resource.promoted
	}
	return slices.Concat(own, shared.fitting(name, own))
}

// distinguishingLabels returns the labels that withSharedLabels does not add, although they can
// distinguish two series.
func (o *origin) distinguishingLabels(standard bool) []Label {
	if standard {
		return o.resource.process
	}
	return o.distinct
}

// pointLabels follows the specification for attributes whose names become equal, if standard is set:
// their values are joined with semicolons, in the order of their names.
func pointLabels(attributes []*common.KeyValue, standard bool) []Label {
	labels := labelsOf(attributes)
	if !standard || len(labels) > maxLabels {
		return labels
	}

	slices.SortStableFunc(labels, byName)
	joined, names := labels[:0], make([]string, 0, len(labels))
	for _, l := range labels {
		name := buckets.StoredLabel(l.Name)
		if i := slices.Index(names, name); i < 0 {
			names = append(names, name)
			joined = append(joined, l)
		} else if joined[i].Value != l.Value {
			joined[i].Value += ";" + l.Value
		}
	}
	return joined
}

// naming describes a data point.
func (o *origin) naming(m *metrics.Metric, p dataPoint) *Naming {
	var composite []string // arrays and maps do not become labels
	for _, a := range p.GetAttributes() {
		if v := a.GetValue(); v.GetArrayValue() != nil || v.GetKvlistValue() != nil {
			encoded, _ := proto.Marshal(v) // it was decoded
			composite = append(composite, fmt.Sprintf("%s=%016x", a.GetKey(), hashOf([]Label{{Value: string(encoded)}})))
		}
	}

	n := &Naming{metric: o.metric, origin: o, attributes: p.GetAttributes()}
	if len(m.GetName()) <= maxNameBytes { // or else it is rejected
		n.name = m.GetName()
		n.sentAs = spell(m.GetName(), labelsOf(n.attributes), composite...)
	}
	n.Spelling = maphash.String(spellingSeed, n.sentAs) + o.spelling
	if unit := m.GetUnit(); unit != "" && len(unit) <= maxUnitBytes {
		n.sentAs += " in " + unit
	}
	n.Gauge = isGauge(m)
	if onlyRises(m) || n.Gauge && p.GetStartTimeUnixNano() < p.GetTimeUnixNano() {
		n.Start = int64(p.GetStartTimeUnixNano() / 1e6)
	}
	return n
}

func isGauge(m *metrics.Metric) bool {
	if sum := m.GetSum(); sum != nil {
		return !sum.GetIsMonotonic() && sum.GetAggregationTemporality() != delta
	}
	return m.GetGauge() != nil
}

func onlyRises(m *metrics.Metric) bool {
	temporality := cmp.Or(m.GetHistogram().GetAggregationTemporality(), m.GetExponentialHistogram().GetAggregationTemporality())
	if m.GetSum().GetIsMonotonic() {
		temporality = m.GetSum().GetAggregationTemporality()
	}
	return temporality == metrics.AggregationTemporality_AGGREGATION_TEMPORALITY_CUMULATIVE
}

// noteTimes records when a resource has sent a data point.
func (r *resource) noteTimes(m *metrics.Metric, p dataPoint) {
	s, at := r.sender, int64(p.GetTimeUnixNano()/1e6)
	if hasNoValue(p) || at == 0 {
		if m.GetName() == "up" {
			r.ended = max(r.ended, at)
		}
		return
	}

	s.First = min(cmp.Or(s.First, at), at)
	s.Last = max(s.Last, at)
	if start := int64(p.GetStartTimeUnixNano() / 1e6); start != 0 {
		s.Start = min(cmp.Or(s.Start, start), start)
	}
}
