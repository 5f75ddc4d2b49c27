package cadence

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Points are written as minutes. A letter makes one the end of data, stale, failed or a stop.
var codes = map[string]uint16{"": 0, "e": codec.GapNoData, "s": model.QualityStale.Code(), "f": model.QualityNoReply.Code(), "x": codec.GapStopped}

func parse(text string) (points []codec.Point) {
	for word := range strings.FieldsSeq(text) {
		digits := strings.TrimRight(word, "esfx")
		at, _ := strconv.ParseInt(digits, 10, 64)
		points = append(points, codec.Point{Time: at * minute, Code: codes[word[len(digits):]]})
	}
	return points
}

func TestReadingHoldsUntilTheNextIsDue(t *testing.T) {
	for name, c := range map[string]struct {
		stored, want string
		interval     int64
	}{
		"a full series":         {"15 20e 30 35s 45 50s 55x 60 65e", "15 30 45 60 75e", Learn},
		"a hole":                {"15 20e 30 35e 45 50s 110f 120 125e 135", "15 30 45 60s 110f 120 135", Learn},
		"the live value":        {"945 960 975 990 995s", "945 960 975 990 995s", Learn},
		"a chosen hold":         {"15 25e 30 40e 45 55e 60", "15 25e 30 40e 45 55e 60", Learn},
		"every other poll":      {"10 15f 20 25f 30 35f 40", "10 15f 20 25f 30 35f 40", Learn},
		"irregular":             {"10 15e 27 32e 70 75e 97", "10 15e 27 32e 70 75e 97", Learn},
		"declared":              {"15 16f 30 40e", "15 30 45e", 15 * minute},
		"declared as irregular": {"15 20e 30 35e 45 50e 60", "15 20e 30 35e 45 50e 60", None},
	} {
		q := Question{Mode: Held, Interval: c.interval, From: 1, Until: 1000 * minute, Now: 1000 * minute}
		if got, _ := q.Apply(parse(c.stored)); fmt.Sprint(got) != fmt.Sprint(parse(c.want)) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestHolesOfASum(t *testing.T) {
	for name, c := range map[string]struct {
		stored      string
		after, upTo int64
		transient   bool
		want        string
	}{
		"full":               {"15 30 45 60 65e", 0, 60, false, ""},
		"one is missing":     {"15 30 60 75 90", 0, 90, false, "45-60 "},
		"before the range":   {"15 30 35e 60 75 90", 45, 90, false, ""},
		"after the range":    {"15 30 35e 60 75 90", 0, 44, false, ""},
		"the whole range":    {"15 30 45 300", 60, 120, false, "60-300 "},
		"it begins late":     {"30 45 60 75", 0, 75, false, "0-30 "},
		"it ends early":      {"15 30 45 60", 0, 90, false, "75-90 "},
		"not overdue yet":    {"936 951 966 981 986s", 935, 1000, false, ""},
		"a restart":          {"15 30 32x 33s 45 60", 0, 60, false, ""},
		"jitter":             {"14 31 45 59 76 90", 0, 90, false, ""},
		"a container":        {"30 45 60 75", 0, 200, true, ""},
		"a container's hole": {"30 45 60 90", 0, 200, true, "75-90 "},
	} {
		q := Question{Mode: Counted, From: c.after*minute + 1, Until: c.upTo*minute + 1, Now: 1000 * minute, Transient: c.transient}
		points, holes := q.Apply(parse(c.stored))
		got := ""
		for _, h := range holes {
			got += fmt.Sprintf("%d-%d ", h.From/minute, h.Until/minute)
		}
		for _, p := range points {
			if !p.Good() {
				got += "a mark "
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func BenchmarkSumOfAFullSeries(b *testing.B) {
	points := make([]codec.Point, 10_000)
	for i := range points {
		points[i].Time = int64(i+1)*minute + int64(i*i%20)
	}
	q := Question{Mode: Counted, From: 1, Until: 10_000 * minute, Now: 10_000 * minute}
	for b.Loop() {
		q.Apply(points)
	}
}
