package wire

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"regexp"
	"slices"
	"strings"

	common "go.opentelemetry.io/proto/otlp/common/v1"
)

// TargetInfo is the metric whose labels are the attributes of a resource.
const TargetInfo = "target_info"

const (
	serviceName = "service.name"
	instanceID  = "service.instance.id"
	processID   = "process.pid"
	// labelOmitted holds the number and a hash of the attributes that did not fit into a series.
	labelOmitted = "banyan_omitted"
)

var (
	// processAttributes go only into target_info if the sender names its instance.
	processAttributes = strings.Fields(`process.pid process.parent_pid process.vpid process.creation.time process.command_line process.command_args`)
	// volatile lists the attributes that a restart or an upgrade may change, besides *.version.
	volatile = strings.Fields(`process.pid process.parent_pid process.vpid process.creation.time process.runtime.description
		os.description container.id container.image.id container.image.tag k8s.pod.uid k8s.container.restart_count`)
	// essential lists the attributes that are omitted last when a series has too many.
	essential = []string{"job", "instance", serviceName, "service.namespace", instanceID, "host.name"}

	randomUUID = regexp.MustCompile(`^(?i)[0-9a-f]{8}-[0-9a-f]{4}-[47][0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$`)
)

// Identity holds hashes of a resource's attributes. They are stored, so the hashing must not change.
type Identity struct {
	Service uint64 // of the attributes that survive a restart; 0 if the resource is not a service
	Labels  uint64 // of the attributes that become labels of its series
	Process uint64 // of all attributes
}

// Sender is one resource in an OTLP request. Times are Unix milliseconds.
type Sender struct {
	Identity
	Job string
	// Unique means that no two processes of its Service should run at a time.
	Unique      bool
	Start       int64             // the earliest start time of its points; 0 if none has one
	First, Last int64             // the times of its points that have a value
	Versions    map[string]string // of its scopes, by their names
}

// labelSet holds labels that many series share, and a shorter form for series that they do not fit.
type labelSet struct{ full, short []Label }

// resource holds the labels of an OTLP resource. Its series get all labels without standard names,
// and the promoted ones with standard names.
type resource struct {
	sender        *Sender
	all, promoted labelSet
	info          []Label // of target_info
	process       []Label // what tells apart two processes with the same promoted labels
	hasInfo       bool    // it sends target_info itself
	ended         int64   // when its metric up ended
}

func valueOf(labels []Label, name string) string {
	if i := slices.IndexFunc(labels, func(l Label) bool { return l.Name == name }); i >= 0 {
		return labels[i].Value
	}
	return ""
}

func without(labels []Label, drop func(name string) bool) []Label {
	return slices.DeleteFunc(slices.Clone(labels), func(l Label) bool { return drop(l.Name) })
}

// hashOf does not depend on the order of the labels.
func hashOf(labels []Label) uint64 {
	h := fnv.New64a()
	for _, l := range slices.SortedStableFunc(slices.Values(labels), byName) {
		_, _ = h.Write([]byte(l.Name + separator + l.Value + separator))
	}
	return h.Sum64()
}

func byName(a, b Label) int { return cmp.Compare(a.Name, b.Name) }

// resourceOf adds job and instance, as the OpenTelemetry specification does for Prometheus. The other
// attributes stay labels: dashboards select by them, and they may be all that tells two senders apart.
func resourceOf(attributes []*common.KeyValue) *resource {
	sent := labelsUpTo(attributes, len(attributes))
	job := strings.TrimPrefix(valueOf(sent, "service.namespace")+"/"+valueOf(sent, serviceName), "/")
	id := valueOf(sent, instanceID)
	target := []Label{{"job", job}, {"instance", cmp.Or(id, valueOf(sent, "host.name"))}}
	all := slices.Concat(sent, target)
	info := slices.Concat(renameTargetClashes(sent, target), target)

	r := &resource{sender: &Sender{Job: job, Versions: map[string]string{}}, all: labelSet{full: all}, promoted: labelSet{full: info}, info: info}
	if id != "" {
		r.promoted.full = without(info, func(name string) bool { return slices.Contains(processAttributes, name) })
		r.process = []Label{{processID, shortened(valueOf(sent, processID))}}
	}
	r.sender.identify(sent, r.promoted.full)
	return r
}

// identify sets the Identity of a sender, and Unique, from its attributes.
func (s *Sender) identify(sent, promoted []Label) {
	if valueOf(sent, serviceName) == "" {
		return
	}

	s.Labels, s.Process = hashOf(promoted), hashOf(sent)
	id := valueOf(sent, instanceID)
	generated := randomUUID.MatchString(id)
	s.Unique = id != "" && !generated
	// A collector describes one instance of a database in many resources, such as one for each table.
	if isProcess := valueOf(sent, processID)+valueOf(sent, "telemetry.sdk.name") != ""; s.Unique && isProcess {
		s.Service = hashOf([]Label{{s.Job, id}})
		return
	}
	s.Service = hashOf(without(sent, func(name string) bool {
		if name == instanceID {
			return generated
		}
		return slices.Contains(volatile, name) || strings.HasSuffix(name, ".version")
	}))
}

// fitsLimits reports whether KeyOf accepts a series of this size.
func fitsLimits(name string, lists ...[]Label) bool {
	count, size := 0, len(name)
	for _, labels := range lists {
		for _, l := range labels {
			if l.Value == "" {
				continue
			}
			count, size = count+1, size+len(l.Name)+len(l.Value)+2
			if count > maxLabels || size > maxLabelBytes {
				return false
			}
		}
	}
	return true
}

// overflows reports whether a series is too large only with all attributes of the resource.
func (r *resource) overflows(name string, own []Label) bool {
	return !fitsLimits(name, own, r.all.full) && fitsLimits(name, own)
}

// fitting returns the full labels if they fit beside a series' own, and otherwise the short form.
func (s *labelSet) fitting(name string, own []Label) []Label {
	if fitsLimits(name, own, s.full) {
		return s.full
	}
	if s.short == nil {
		s.short = shorten(s.full, maxLabels/2, maxLabelBytes/2)
	}
	return s.short
}

// shorten shortens long values, and replaces the labels beyond a count and a size by labelOmitted.
func shorten(labels []Label, count, size int) (included []Label) {
	labels = slices.SortedStableFunc(slices.Values(labels), func(a, b Label) int {
		return cmp.Or(slices.Index(essential, b.Name)-slices.Index(essential, a.Name), byName(a, b))
	})

	var omitted []Label
	for _, l := range labels {
		l.Value = shortened(l.Value)
		if needed := len(l.Name) + len(l.Value) + 2; len(included) < count && needed <= size {
			included = append(included, l)
			size = size - needed
		} else {
			omitted = append(omitted, l)
		}
	}

	if omitted != nil {
		included = append(included, Label{labelOmitted, fmt.Sprintf("%d-%016x", len(omitted), hashOf(omitted))})
	}
	return included
}

var targetMetric = &Metric{Name: TargetInfo, Standard: TargetInfo, Type: "gauge", Help: "The attributes of an OpenTelemetry resource."}

// addTargetInfo adds the series target_info for a resource whose points have been added.
func (b *Batch) addTargetInfo(r *resource) {
	labels, s := r.info, r.sender
	if r.hasInfo || s.Job+valueOf(labels, "instance") == "" {
		return
	}
	if !fitsLimits(TargetInfo, labels) {
		labels = shorten(labels, maxLabels-1, maxLabelBytes-maxValueBytes)
	}

	var samples []Sample
	if s.First != 0 {
		samples = append(samples, Sample{s.First, 1})
	}
	if s.Last > s.First {
		samples = append(samples, Sample{s.Last, 1})
	}
	if r.ended > s.Last {
		samples = append(samples, Ending(r.ended))
	}
	b.addNamed(TargetInfo, "", slices.Clone(labels), samples, &Naming{sentAs: TargetInfo, metric: targetMetric, origin: &origin{resource: r}})
}
