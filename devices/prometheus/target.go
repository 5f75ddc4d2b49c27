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
	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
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
	},
}

// target holds the labels that every series of a device gets.
type target struct {
	labels map[string]string
	honor  bool // a series' own label wins
	to     devices.Publisher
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
	return t, nil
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

// labelsOf returns the labels of a series with those of the target, in JSON. As in Prometheus, a
// label that conflicts gets the prefix exported_. Queries supply the default of job.
func (t *target) labelsOf(own labels.Labels) string {
	all := maps.Clone(t.labels)
	own.Range(func(l labels.Label) {
		name := l.Name
		for !t.honor && (name == "job" || all[name] != "" || name != l.Name && own.Get(name) != "") {
			name = names.ExportedLabelPrefix + name
		}
		if l.Value != "" {
			all[name] = l.Value
		}
	})
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(all) // texts always encode
	return strings.TrimSpace(text.String())
}

// report publishes the outcome of a scrape; all is nil if it failed.
func (t *target) report(publish devices.Publisher, all *scraped, began time.Time) (err error) {
	if !devices.StoresSeries(publish) {
		return nil
	}
	if t.to == nil {
		if t.to, err = devices.SeriesChild(publish, devices.SegmentScrapeTarget, "Scrape", targetSchema, t.labelsOf(labels.EmptyLabels())); err != nil {
			return err
		}
	}
	samples, at := 0, model.TimeOf(began)
	if all != nil {
		samples = len(all.values)
	}
	t.to.Publish([]devices.Update{
		{Variable: 0, Value: model.Bool(all != nil), Source: at},
		{Variable: 1, Value: model.Float64(time.Since(began).Seconds()), Source: at},
		{Variable: 2, Value: model.Int64(int64(samples)), Source: at},
	})
	return nil
}
