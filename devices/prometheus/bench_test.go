package prometheus

import (
	"fmt"
	"net/http"
	"testing"

	"banyan/devices"
	"banyan/model"
)

type discard struct{ devices.Publisher }

func (discard) Publish([]devices.Update) {}
func (discard) Keep([]string)            {}

func (p discard) Child(string, string, *model.Schema) (devices.Publisher, error) { return p, nil }

func (p discard) SeriesChild(string, string, *model.Schema, string) (devices.Publisher, error) {
	return p, nil
}

func BenchmarkPoll(b *testing.B) {
	mock := &transcript{}
	for i := range 1000 {
		mock.body += fmt.Sprintf("metric_%d{part=\"%d\"} %d\n", i/10, i, i)
	}

	for _, name := range []string{"known", "parsed", "known-relabeled"} {
		b.Run(name, func(b *testing.B) {
			s := devices.Settings{"url": model.String("http://mock/"), "metrics": model.String("*"), "max_series": model.Int64(2000)}
			if name == "known-relabeled" {
				s["metric_relabel_configs"] = model.String("[{source_labels: [part], target_label: copy}]")
			}
			opened, err := Driver{}.Open(s)
			if err != nil {
				b.Fatal(err)
			}
			d := opened.(*device)
			d.client = &http.Client{Transport: mock}

			for b.Loop() {
				if err := d.Poll(b.Context(), discard{}); err != nil {
					b.Fatal(err)
				}
				if name == "parsed" {
					d.last = nil
				}
			}
		})
	}
}
