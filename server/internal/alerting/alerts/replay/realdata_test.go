package replay

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// recording loads a CSV file. As in an import, a sample holds for three times the median distance.
func recording(file string) (valueAt func(time.Time) (float64, bool), from, until time.Time) {
	values := map[int64]float64{}
	for _, line := range strings.Split(strings.TrimSpace(string(must(os.ReadFile(file)))), "\n")[1:] {
		when, value, _ := strings.Cut(strings.TrimSpace(line), ",")
		values[must(time.Parse(time.DateTime, when)).Unix()] = must(strconv.ParseFloat(value, 64))
	}
	times := slices.Sorted(maps.Keys(values))
	var distances []int64
	for i := range times[1:] {
		distances = append(distances, times[i+1]-times[i])
	}
	slices.Sort(distances)
	return func(at time.Time) (float64, bool) {
		i := sort.Search(len(times), func(i int) bool { return times[i] > at.Unix() }) - 1
		return values[times[max(i, 0)]], i >= 0 && at.Unix()-times[i] < 3*distances[len(distances)/2]
	}, time.Unix(times[0], 0), time.Unix(times[len(times)-1], 0)
}

// TestRealData measures the baseline on labelled series, and requires that the manual has the result.
func TestRealData(t *testing.T) {
	needs.Time(t)
	folder := filepath.Join(os.Getenv("BANYAN_REALDATA"), "series")
	labels, err := os.ReadFile(filepath.Join(folder, "anomaly_windows.json"))
	if os.Getenv("BANYAN_REALDATA") == "" || err != nil {
		t.Skip("needs the folder series: make realdata DATA=folder")
	}
	var windows map[string][][2]string
	if err := json.Unmarshal(labels, &windows); err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	var totals [3][2]int
	var allDays, allWindows int
	for _, name := range slices.Sorted(maps.Keys(windows)) {
		valueAt, from, until := recording(filepath.Join(folder, name))
		season, days := 24*time.Hour, int(until.Sub(from).Round(24*time.Hour).Hours()/24)
		if strings.Contains(name, "taxi") {
			season *= 7
		}
		allDays, allWindows = allDays+days, allWindows+len(windows[name])
		fmt.Fprintf(&table, "| `%s` | %d | %d |", strings.TrimSuffix(name, ".csv"), days, len(windows[name]))
		for i, tolerance := range []float64{4, 5, 6} {
			r := newRun(&Definition{Rule: baselineRule(t, season, tolerance), Query: rangeOver(valueAt), Policy: lifecycle.Policy{ClearDelay: time.Hour}}, from, until)
			if err := r.query(t.Context()); err != nil {
				t.Fatal(err)
			}
			detected, outside := map[int]bool{}, 0
			for _, o := range must(r.finish(model.TimeOf(until))) {
				if at := slices.IndexFunc(windows[name], func(w [2]string) bool {
					return !o.raised.Std().Before(must(time.Parse(time.DateTime, w[0]))) && !o.raised.Std().After(must(time.Parse(time.DateTime, w[1])))
				}); at >= 0 {
					detected[at] = true
				} else {
					outside++
				}
			}
			totals[i][0], totals[i][1] = totals[i][0]+len(detected), totals[i][1]+outside
			fmt.Fprintf(&table, " %d, %d |", len(detected), outside)
		}
		table.WriteString("\n")
	}
	fmt.Fprintf(&table, "| All | %d | %d |", allDays, allWindows)
	for _, total := range totals {
		fmt.Fprintf(&table, " %d, %d |", total[0], total[1])
	}
	t.Log("\n" + table.String())
	if !strings.Contains(string(must(os.ReadFile("../../../../../docs/reference/alerts-on-history.md"))), table.String()) {
		t.Error("docs/reference/alerts-on-history.md has other figures")
	}
}
