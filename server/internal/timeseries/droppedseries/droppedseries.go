// Package droppedseries stores when a scrape target or a receiver has left series out, so that queries of
// those times can warn. It does not decide what is left out.
//
// The periods are stored in a setting of a context below the source, which is created with the first
// period. So they survive a crash, reach other nodes with the tree, and need no history policy.
package droppedseries

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/proto"
	"banyan/store"
	"banyan/tree"
)

// The kind of the context that has the periods, and its setting.
const (
	Kind    = "metrics.left-out"
	Setting = "periods"
)

const (
	segment = "left.out" // no pushed metric has a dot
	// Beyond these limits, periods that have ended are merged.
	maxPeriods, maxBytes = 64, 48 << 10
)

var schema = model.Schema{
	Kind: Kind, Description: "When a limit has kept series out. Queries of those times warn.",
	Settings: []model.Setting{{Name: Setting, Type: model.TypeString, Right: model.RightConfigure, Description: "The times and the metrics, in JSON."}},
}

// Period is a time in which series were left out, in Unix milliseconds.
type Period struct {
	From   int64           `json:"from"`
	Until  int64           `json:"until,omitempty"` // 0 while it is open, which only the last period can be
	Series devices.LeftOut `json:"series"`
}

// Periods returns the periods that are stored in a context of Kind.
func Periods(c *tree.Context) (periods []Period) {
	_ = json.Unmarshal([]byte(c.SettingNamed(Setting).Text()), &periods) // a provider may send anything
	return periods
}

// Report describes the series that a source is leaving out now.
type Report struct {
	Series devices.LeftOut // may be empty
	From   int64           // since when the series have been left out
	Ended  int64           // when the open period ends, if it is about other series
}

// Changes returns the changes that store the report of a source, or nil if nothing has changed.
func (r Report) Changes(t *tree.Tree, source model.Path, newID func() model.ContextID) ([]store.Change, error) {
	path, err := source.Child(segment)
	if err != nil {
		return nil, err
	}
	var before []Period
	c, exists := t.Lookup(path)
	if exists {
		if r.Series == "" && hasEnded(c.SettingNamed(Setting).Text()) { // as at nearly every scrape
			return nil, nil
		}
		before = Periods(&c)
	}
	after := r.addTo(slices.Clone(before))
	if slices.Equal(before, after) {
		return nil, nil
	}

	settings := []store.Setting{{Name: Setting, Value: model.String(encode(compact(after)))}}
	if exists {
		return []store.Change{store.Set{Target: store.ByID(c.ID), Settings: settings}}, nil
	}
	encoded, err := proto.NewSchema(schema)
	if err != nil {
		return nil, err
	}
	create := store.Create{ID: newID(), Path: path, Label: "Left out", Schema: encoded.Hash, Settings: settings}
	return []store.Change{store.PutSchema{Schema: encoded}, create}, nil
}

// hasEnded reports whether the last of some encoded periods has ended. It avoids decoding up to
// maxBytes of JSON. A quote within a string is escaped, so the keys cannot occur inside a string.
func hasEnded(encoded string) bool {
	last := strings.LastIndex(encoded, `{"from":`)
	return last >= 0 && strings.Contains(encoded[last:], `,"until":`)
}

func (r Report) addTo(periods []Period) []Period {
	series := bounded(r.Series)
	if n := len(periods); n > 0 && periods[n-1].Until == 0 {
		open := &periods[n-1]
		if open.Series == series {
			open.From = min(open.From, r.From)
			return periods
		}
		open.Until = r.Ended
	}

	if series == "" {
		return periods
	}
	return append(periods, Period{From: r.From, Series: series})
}

// compact merges the adjacent periods that span the least time, until the limits are met. It leaves
// the last period as it is.
func compact(periods []Period) []Period {
	span := func(i int) int64 { return periods[i+1].Until - periods[i].From }
	for len(periods) > maxPeriods || len(periods) > 2 && len(encode(periods)) > maxBytes {
		best := 0
		for i := range len(periods) - 2 {
			if span(i) < span(best) {
				best = i
			}
		}
		periods = slices.Replace(periods, best, best+2, merge(periods[best], periods[best+1]))
	}
	return periods
}

// merge returns a period that covers two that have ended.
func merge(a, b Period) Period {
	labels, others := a.Series.Labels(), b.Series.Labels()
	maps.DeleteFunc(labels, func(name, value string) bool { return others[name] != value })
	metrics := slices.AppendSeq(slices.Collect(a.Series.Metrics()), b.Series.Metrics())
	return Period{min(a.From, b.From), max(a.Until, b.Until), bounded(devices.NewLeftOut(metrics, labels))}
}

// bounded widens a description to all metrics if escapes make it too long to store.
func bounded(series devices.LeftOut) devices.LeftOut {
	if len(encode(series)) > maxBytes/2 {
		return "*"
	}
	return series
}

func encode(v any) string {
	text, _ := json.Marshal(v) // texts and integers always encode
	return string(text)
}
