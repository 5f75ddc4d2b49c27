package compat

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// troubledWeek returns CSV files of readings with outages and bad quality, and of corrections to them.
func troubledWeek(r *rand.Rand, end time.Time) (readings, corrections string) {
	var all, corrected strings.Builder
	count, bad := 0, 0
	for at := end.AddDate(0, 0, -7); at.Before(end); at = at.Add(time.Minute) {
		count += r.IntN(100)
		quality := "good"
		bad--
		if bad >= 0 {
			quality = "bad"
		}
		fmt.Fprintf(&all, "%d,%d,%s\n", at.Unix(), count, quality)

		switch r.IntN(3000) {
		case 0:
			at = at.Add(time.Duration(r.IntN(300)) * time.Minute)
		case 1:
			bad = 1 + r.IntN(2)*r.IntN(50)
		case 2:
			count = 0
		}
		if quality == "good" && at.Unix()%50_000 < 60 {
			fmt.Fprintf(&corrected, "%d,-1,good\n", at.Unix())
		}
	}
	const header = "time,value,quality\n"
	return header + all.String(), header + corrected.String()
}

// TestHeavyQueriesAgreeWithThePreviousRelease asks an HQ of that release, and two current ones, of which
// one is behind the first. Each has an owner of either version.
func TestHeavyQueriesAgreeWithThePreviousRelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	r, end := seedtest.Rand(t), time.Now().Add(-2*time.Hour).Truncate(time.Minute)
	old, hq, top := newNode(t, release, "old"), newNode(t, current, "hq"), newNode(t, current, "top")
	old.cli("join", top.cli("invite", "old", "--as", "consumer", "--mount", "/below"), "--export", "/sites/**")
	for name, v := range map[string]version{"a": release, "b": current} {
		site := newNode(t, v, name)
		for _, device := range []string{pump, "/devices/gate"} {
			site.cli("create", device, "simulator", "points=1", "poll_interval=1h")
			readings, corrections := troubledWeek(r, end)
			for i, rows := range []string{readings, corrections} {
				if err := os.WriteFile(site.file("past.csv"), []byte(rows), 0o600); err != nil {
					t.Fatal(err)
				}
				site.await("samples added", append([]string{"history", "import", device + ":setpoint", site.file("past.csv")}, []string{"--replace"}[:i]...)...)
			}
		}
		for _, above := range []*node{old, hq} {
			site.cli("join", above.cli("invite", name, "--as", "consumer", "--mount", "/sites/"+name), "--export", "/devices/**")
		}
	}
	for _, n := range []*node{old, hq, top} {
		n.await(`"value": ?4\b`, "query", "count(all_bool)", "--json")
	}

	forms := `X;X offset 17m;timestamp(X);rate(X[3m]);rate(X[6h]);increase(X[5h] offset 1h);last_over_time(X[4h]);avg_over_time(X[1d]);` +
		`sum_over_time(X[4h]);quantile_over_time(0.9, X[8h]);max_over_time(X[6d] @ end());max_over_time(X[12h:53m]);sum(X);X - rate(X[5h]);` +
		`max_over_time(rate(X[5h])[12h:53m])`
	for form := range strings.SplitSeq(forms, ";") {
		args := []string{
			"query", strings.ReplaceAll(form, "X", "setpoint"), "--json", "--step", fmt.Sprint(3600+r.IntN(7200), "s"),
			"--since", end.Add(-time.Duration(150+r.IntN(30)) * time.Hour).Format(time.RFC3339), "--until", end.Format(time.RFC3339),
		}
		ask := func(n *node) []string {
			out, _ := current.command(t.Context(), n.home, args...).CombinedOutput() // gaps are warnings on standard error
			return slices.Sorted(strings.Lines(strings.ReplaceAll(string(out), "/below/", "/")))
		}
		want := ask(old)
		if len(want) < 40 {
			t.Fatalf("%v gives only %s", args, want)
		}
		for _, n := range []*node{hq, top} {
			if got := ask(n); !slices.Equal(got, want) {
				extra := slices.DeleteFunc(slices.Clone(got), func(line string) bool { return slices.Contains(want, line) })
				lacking := slices.DeleteFunc(slices.Clone(want), func(line string) bool { return slices.Contains(got, line) })
				t.Errorf("%v:\nadded: %.2000s\nlacks: %.2000s", args, strings.Join(extra, ""), strings.Join(lacking, ""))
			}
		}
	}
}
