package condition

import (
	"encoding/json"
	"time"

	"banyan/model"
)

// savedSample is the stored form of a sample.
type savedSample struct {
	At    int64           `json:"at"`
	Type  model.Type      `json:"type"`
	Value json.RawMessage `json:"value"`
}

// Save returns the samples for Restore, or nil if there are none.
func (r *Recent) Save() []byte {
	if len(r.series) == 0 {
		return nil
	}
	saved := map[string][]savedSample{}
	for name, s := range r.series {
		for _, x := range s.samples {
			saved[name] = append(saved[name], savedSample{int64(x.at), x.value.Type(), x.value.AppendJSON(nil)})
		}
	}
	data, _ := json.Marshal(saved) // values are valid JSON
	return data
}

// Restore replaces the samples with saved ones. A series that cannot be decoded is skipped, so its
// windows start empty.
func (r *Recent) Restore(data []byte) {
	*r = Recent{series: map[string]*series{}}
	var saved map[string][]savedSample
	if json.Unmarshal(data, &saved) != nil {
		return
	}
	for name, list := range saved {
		s, last := &series{restored: true}, int64(0)
		for _, x := range list {
			v, err := model.DecodeJSON(x.Type, x.Value)
			if err != nil || v.IsNone() || x.At <= last {
				break
			}
			s.samples = append(s.samples, sample{model.Time(x.At), v})
			last = x.At
		}
		if len(list) > 0 && len(s.samples) == len(list) {
			s.since = s.samples[0].at
			r.series[name] = s
			r.latest = max(r.latest, model.Time(last))
		}
	}
}

// Age returns the time between the latest recorded input and now.
func (r *Recent) Age(now model.Time) time.Duration { return time.Duration(now - r.latest) }

// Len returns the number of samples.
func (r *Recent) Len() (n int) {
	for _, s := range r.series {
		n += len(s.samples)
	}
	return n
}
