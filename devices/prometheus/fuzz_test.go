package prometheus

import (
	"testing"

	"banyan/devices/devicetest"
)

// FuzzFilter checks that an accepted filter can be matched against anything without an error.
func FuzzFilter(f *testing.F) {
	for _, seed := range []string{"*", "a,b*,!c", "[a-", "!", "[]a]", "\\"} {
		f.Add(seed, "node_load1")
	}
	f.Fuzz(func(t *testing.T, text, name string) {
		parsed, err := parseFilter(text)
		if err == nil && len(parsed.include) == 0 {
			t.Errorf("%q takes nothing", text)
		}
		_ = parsed.includes(name)
	})
}

// FuzzScrape: whatever a target sends in whatever format is refused, or shown within the contract of a publisher.
func FuzzScrape(f *testing.F) {
	f.Add("# TYPE h histogram\nh_bucket{le=\"1\"} 1 5\nh_sum 2\n# HELP c é\n# TYPE c counter\nc{a=\"b\"} 1\n{\"a.b\"} NaN\n", uint8(0))
	f.Add("# TYPE s summary\ns{quantile=\"0.5\"} 1 # {a=\"b\"} 1\n# TYPE i info\ni_info 1\n# EOF\n", uint8(1))
	f.Add("\x12\x0a\x01a\x18\x01\x22\x0b\x12\x09\x09\x00\x00\x00\x00\x00\x00\xf0\x3f", uint8(2))
	f.Fuzz(func(t *testing.T, body string, format uint8) {
		e, err := parse([]byte(body), []string{textFormat, openMetricsFormat, protobufFormat}[format%3])
		if err != nil {
			return
		}
		record := devicetest.NewRecorder(schema)
		if _, _, err := newSeriesView(filter{include: []string{"*"}}, 100, nil).publishScrape(t.Context(), record, grouped(t, e), 1e18, nil); err != nil {
			t.Error(err)
		}
		for _, complaint := range record.Complaints() {
			t.Error(complaint)
		}
	})
}
