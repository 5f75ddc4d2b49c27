package receiver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
)

// play runs steps that are separated by commas, and returns the history of the metric a. A step is
// restart, restrict, full, "sweep SECOND", or "METRIC START END VALUE [PART OF THE ERROR]". The metric a is
// a delta, and the value "none" is OTLP's flag.
func (r *storeRig) play(t *testing.T, script string) string {
	for step := range strings.SplitSeq(script, ", ") {
		var name, v, want string
		var start, end int64
		_, _ = fmt.Sscan(step, &name, &start, &end, &v, &want) // most steps are shorter
		time.Sleep(time.Until(time.UnixMilli(r.zero + max(start, end)*1000)))

		switch name {
		case "restart":
			r.index = &index{cfg: r.cfg}
		case "restrict":
			r.options.Restriction = "hint"
		case "full":
			r.diskFull.Store(true)
		case "sweep":
			if err := r.sweep(t.Context(), &r.receiver); err != nil {
				t.Fatal(err)
			}
		default:
			if got := r.send(t, name, start, end, v); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: got %q", step, got)
			}
			r.diskFull.Store(false)
		}
	}

	key, _ := wire.KeyOf("a", []wire.Label{{Name: "instance", Value: "pod"}})
	result, err := r.cfg.Archive.Read(t.Context(), r.series[key].key, archive.Range{From: 1, Until: time.Now().UnixMilli() + 9, Limit: 99})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, p := range result.Points {
		_, text := p.Quality()
		if p.Good() {
			text = fmt.Sprint(p.Number(model.TypeFloat64))
		}
		all = append(all, fmt.Sprint(float64(p.Time-r.zero)/1000, ":", text))
	}
	live, _ := r.cfg.Tree.Read(r.series[key].key.Address)
	return strings.TrimSuffix(strings.Join(append(all, live.Sample.Quality.Level.String()), " "), " good")
}

func (r *storeRig) send(t *testing.T, name string, start, end int64, v string) (problem string) {
	field, temporality := `"asDouble": "`+v+`"`, 2
	if v == "none" {
		field = `"flags": 1`
	}
	if name == "a" {
		temporality = 1
	}
	batch, err := wire.DecodeOTLPAs(fmt.Appendf(nil, `{"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"name": %q, "sum": {"aggregationTemporality": %d, "dataPoints": [
		{"attributes": [{"key": "instance", "value": {"stringValue": "pod"}}], "startTimeUnixNano": "%d000000", "timeUnixNano": "%d000000", %s}]}}]}]}]}`,
		name, temporality, r.zero+start*1000, r.zero+end*1000, field), true, r.options)
	if err == nil {
		err = r.ingest(t.Context(), &r.receiver, batch)
	}
	if err != nil {
		return err.Error()
	}
	return batch.Reason
}

func playAll(t *testing.T, other string, cases map[string][2]string) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newStoreRig(t, map[string]string{"instance": "pod"}, "a", other)
				if got, want := r.play(t, "a 0 10 1, "+c[0]), "0:0 10:1 "+c[1]; got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			})
		})
	}
}

func TestEachDeltaCountsOnce(t *testing.T) {
	playAll(t, "b", map[string][2]string{
		"repeats":             {"a 10 20 2, a 10 20 2, a 0 10 1, restart, a 0 10 1, a 10 20 2, a 20 30 1", "20:3 30:4"},
		"a failed request":    {"full, a 10 20 2 full, a 10 20 2, a 10 20 2", "20:3"},
		"overlap":             {"a 5 15 2 overlaps, restart, a 5 15 2 overlaps, a 10 20 2", "20:3"},
		"late":                {"a 20 30 2, a 10 20 5 order, a 20 30 7 order", "20:1 30:3"},
		"not a number":        {"a 10 20 NaN finite, a 10 20 -4", "20:-3"},
		"no start":            {"a 20 20 2, restart, a 20 20 2", "20:3"},
		"a silent sender":     {"sweep 400, restart, a 900 910 2", "310:no-data 900:1 910:3"},
		"idle":                {"b 0 200 1, full, b 0 400 1 full, b 0 400 1, a 400 410 2", "200:1 400:1 410:3"},
		"turned off":          {"b 0 20 1, restrict, a 20 30 2 hint, b 0 30 1", "20:1"},
		"idle after restart":  {"restart, sweep 15, b 0 200 1, b 0 400 1, a 400 410 2", "200:1 400:1 410:3"},
		"repeat, then idle":   {"restart, a 0 10 1, b 0 20 1, a 0 10 1, a 10 20 2", "20:1 20.001:3"},
		"ended, then restart": {"a 0 20 none, restart, b 0 30 1", "20:stale 20.001:not-supported bad"},
		"idle for long":       {"b 0 4000 1, restart, a 4100 4110 2", "310:no-data 4000:not-supported 4100:1 4110:3"},
		"a split export":      {"b 0 20 1, a 10 20 2, a 10 20 2, a 20 30 1", "20:1 20.001:3 30:4"},
		"split, then restart": {"b 0 20 1, restart, a 10 20 2, restart, a 10 20 2, a 20 30 1", "20:1 20.001:3 30:4"},
		"flagged without up":  {"a 0 20 none", "20:stale 20.001:not-supported bad"},
	})
}

func TestOnlyAMarkerOnUpEndsATarget(t *testing.T) {
	const ended = "20:stale 20.001:not-supported"
	playAll(t, "up", map[string][2]string{
		"up comes last":  {"up 0 10 1, a 0 20 none, restart, up 0 20 none, a 0 20 none, up 0 20 none", ended + " bad"},
		"up comes first": {"up 0 20 none, restart, a 0 20 none, sweep 400, restart, sweep 405", ended + " 320.001:no-data bad"},
		"down":           {"a 0 20 none, up 0 20 0, sweep 400", "20:stale 320:no-data uncertain"},
		"silent":         {"up 0 10 1, sweep 400", "310:no-data uncertain"},
		"no marker":      {"up 0 20 none, sweep 400", "310:not-supported bad"},
		"back and down":  {"a 0 20 none, up 0 20 none, up 0 40 1, a 30 40 1, a 0 50 none", ended + " 30:1 40:2 50:stale uncertain"},
	})
}
