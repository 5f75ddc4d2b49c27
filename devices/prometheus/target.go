package prometheus

import (
	"cmp"
	"encoding/json"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/prometheus/relabeling"
	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
)

const (
	maxTargetLabelBytes = 4096
	// maxSeriesLabelBytes bounds the labels of one series, so that 2,000 new ones fit in a commit.
	maxSeriesLabelBytes = 6144
)

var targetSchema = &model.Schema{
	Kind: devices.KindScrapeTarget, Description: "The outcome of the last scrape, as PromQL has it.",
	Settings: devices.SeriesSettings("up", "gauge"),
	Variables: []model.Variable{
		{Name: devices.VariableScrapeUp, Type: model.TypeBool, Description: "Whether the scrape succeeded. In PromQL it is called up."},
		{Name: "scrape_duration_seconds", Type: model.TypeFloat64, Description: "How long the scrape took."},
		{Name: "scrape_samples_scraped", Type: model.TypeInt64, Description: "Number of samples that the target sent."},
		{Name: "scrape_samples_post_metric_relabeling", Type: model.TypeInt64, Description: "Number of samples that metric_relabel_configs kept."},
		{Name: "scrape_series_added", Type: model.TypeInt64, Description: "Number of series that the last successful scrape before did not have."},
		devices.LeftOutMetrics,
	},
}

// target holds the labels that every series of a device gets.
type target struct {
	labels map[string]string
	honor  bool // a series' own label wins
	rules  []*relabel.Config
	// impliedJob is the device's name, if that is the job. It is not stored: queries supply it, so that
	// renaming the device does not rewrite its series.
	impliedJob string
	to         devices.Publisher
}

func targetOf(s devices.Settings, address *url.URL) (*target, error) {
	all, err := parseLabels(s["labels"].Text())
	if err != nil {
		return nil, err
	}
	port := cmp.Or(address.Port(), map[string]string{"http": "80", "https": "443"}[address.Scheme])
	all["job"] = cmp.Or(s["job"].Text(), all["job"])
	all["instance"] = cmp.Or(s["instance"].Text(), all["instance"], net.JoinHostPort(address.Hostname(), port))
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	t := &target{labels: all, honor: s["honor_labels"].Bool()}
	if size := len(t.labelsOf(labels.EmptyLabels())); size > maxTargetLabelBytes {
		return nil, devices.BadSetting("labels", "with job and instance they have %d bytes, and the limit is %d", size, maxTargetLabelBytes)
	}

	if t.rules, err = relabeling.Parse(s["metric_relabel_configs"].Text()); err != nil {
		return nil, devices.BadSetting("metric_relabel_configs", "%v", err)
	}
	return t, nil
}

// defaultJob sets the job, unless a setting has.
func (t *target) defaultJob(device string) {
	if t.labels["job"] == "" && device != "" {
		t.labels["job"] = device
		t.impliedJob = device
	}
}

// parseLabels reads name=value pairs, or a JSON object for values that have commas.
func parseLabels(text string) (map[string]string, error) {
	all := map[string]string{}
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "{") {
		if err := json.Unmarshal([]byte(text), &all); err != nil {
			return nil, devices.BadSetting("labels", "not a JSON object of strings: %v", err)
		}
		text = ""
	}
	for _, pair := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '\n' }) {
		name, value, found := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		if _, twice := all[name]; twice {
			return nil, devices.BadSetting("labels", "%.80q is given twice", name)
		}
		if !found && name != "" {
			return nil, devices.BadSetting("labels", "%.80q is not name=value; write a JSON object if a value has a comma", name)
		}
		if found {
			all[name] = strings.TrimSpace(value)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !names.LegacyValidation.IsValidLabelName(name) || strings.HasPrefix(name, names.ReservedLabelPrefix) {
			return nil, devices.BadSetting("labels", "%.80q is not a label name: use A-Z a-z 0-9 _, not starting with a digit or __", name)
		}
	}
	return all, nil
}

// merge returns the labels of a series with those of the target, as in Prometheus. An honored label
// wins even if it is empty. Otherwise one that conflicts gets the prefix exported_, shorter names first.
func (t *target) merge(own labels.Labels, honor bool) map[string]string {
	all := maps.Clone(t.labels)
	var conflicting []labels.Label
	own.Range(func(l labels.Label) {
		if taken := l.Name == "job" || t.labels[l.Name] != ""; honor || !taken {
			all[l.Name] = l.Value
		} else {
			conflicting = append(conflicting, l)
		}
	})

	slices.SortStableFunc(conflicting, func(a, b labels.Label) int { return cmp.Compare(len(a.Name), len(b.Name)) })
	for _, l := range conflicting {
		name := names.ExportedLabelPrefix + l.Name
		for all[name] != "" {
			name = names.ExportedLabelPrefix + name
		}
		all[name] = l.Value
	}
	return all
}

// distinguishing returns the labels that distinguish a sample from the others in its scrape. t is nil if
// the sample's labels cannot override the target's. In PromQL, an empty label equals a missing one.
func (t *target) distinguishing(own labels.Labels) labels.Labels {
	if t == nil {
		return own.WithoutEmpty()
	}

	rest := labels.NewScratchBuilder(own.Len())
	own.Range(func(l labels.Label) {
		if l.Value != t.labels[l.Name] {
			rest.Add(l.Name, l.Value)
		}
	})
	return rest.Labels()
}

// honors reports whether the labels of a grouped series replace the target's.
func (t *target) honors() bool { return t.honor || len(t.rules) > 0 }

// labelsOf returns all labels of a series in JSON. An empty job says that it has none.
func (t *target) labelsOf(own labels.Labels) string {
	all := t.merge(own, t.honors())
	maps.DeleteFunc(all, func(name, value string) bool {
		if name == "job" {
			return value != "" && value == t.impliedJob
		}
		return value == ""
	})

	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(all) // texts always encode
	return strings.TrimSpace(text.String())
}

// report publishes the outcome of a scrape; all is nil if it failed.
func (t *target) report(publish devices.Publisher, all *scraped, at model.Time, took time.Duration) (err error) {
	if !devices.StoresSeries(publish) {
		return nil
	}
	if t.to == nil {
		if t.to, err = devices.SeriesChild(publish, devices.SegmentScrapeTarget, "Scrape", targetSchema, t.labelsOf(labels.EmptyLabels())); err != nil {
			return err
		}
	}

	counted := cmp.Or(all, &scraped{})
	t.to.Publish([]devices.Update{
		{Variable: 0, Value: model.Bool(all != nil), Source: at},
		{Variable: 1, Value: model.Float64(took.Seconds()), Source: at},
		{Variable: 2, Value: model.Int64(int64(len(counted.values))), Source: at},
		{Variable: 3, Value: model.Int64(int64(counted.kept)), Source: at},
		{Variable: 4, Value: model.Int64(int64(counted.added)), Source: at},
	})
	return nil
}
