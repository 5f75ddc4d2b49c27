package prometheus

import (
	"net/http"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/model"
)

func relabeled(t *testing.T, rules string) *transcript {
	r := &transcript{device: open(t, "http://mock/", devices.Settings{"metric_relabel_configs": model.String(rules), "max_series": model.Int64(1)})}
	r.client = &http.Client{Transport: r}
	r.target.defaultJob("app")
	return r
}

func TestRelabeling(t *testing.T) {
	for _, test := range []struct{ name, rules, body, want string }{
		{"before max_series", `[{source_labels: [__name__], regex: a, action: drop}]`, "a 1\nb 2", `/b/value [[{0 2 good`},
		{"the implied job is seen", `[{source_labels: [job], target_label: x}]`, "a 1", `{"instance":"mock:80","x":"app"}`},
		{"target labels are dropped", `[{regex: job|instance, action: labeldrop}]`, "a 1", `{"job":""}`},
		{"untouched series keep their contexts", `[{regex: x, action: labeldrop}]`, `a{job="j"} 1`, `makes job-j job=j {"exported_job":"j","instance":"mock:80"}`},
		{"the first duplicate counts", `[{regex: x, action: labeldrop}]`, "a{x=\"2\"} 2\na{x=\"1\"} 1", `/a/value [[{0 2 good`},
		{"the type follows the name", `[{target_label: __name__, replacement: b}]`, "# TYPE a counter\na 1", `Rate of increase`},
		{"no name", `[{regex: __name__, action: labeldrop}]`, "a 1", `fails for sample 1: the label __name__ was removed`},
	} {
		if got := relabeled(t, test.rules).poll(t, test.body); !strings.Contains(got, test.want) {
			t.Errorf("%s: got\n%s\nwant %s", test.name, got, test.want)
		}
	}

	_, err := Driver{}.Open(devices.Settings{"url": model.String("http://mock/"), "metric_relabel_configs": model.String("- action: dorp")})
	if err == nil || !strings.Contains(err.Error(), "metric_relabel_configs") || !strings.Contains(err.Error(), "dorp") {
		t.Errorf("got %v", err)
	}
}

func TestAProfileReadsWhatRelabelingDrops(t *testing.T) {
	r := relabeled(t, `[{action: drop}]`)
	r.points, _ = showProfile(t, "  level: {metric: a}\n")
	for _, value := range []string{"41", "42"} {
		if got := r.poll(t, "a "+value); !strings.Contains(got, " "+value+" good") || strings.Contains(got, "/a/") {
			t.Errorf("got %s", got)
		}
	}
}

func TestAddedSeriesAreCounted(t *testing.T) {
	r := relabeled(t, `[{source_labels: [__name__], regex: z, action: drop}]`)
	for _, test := range []struct{ body, added string }{
		{"a 1\na 2\nb 1\nz 1", "2"}, {"a 1\na 2\nb 1\nz 1", "0"}, {"malformed", "0"}, {"b 1\nc 1", "1"}, {"a 1", "1"},
	} {
		if got := r.poll(t, test.body); !strings.Contains(got, "{4 "+test.added+" good") {
			t.Errorf("%q: got %s, want %s added", test.body, got, test.added)
		}
	}
}
