package server

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestReportsMarkWhatReadingsCannotProve(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	start := time.Date(2025, 10, 1, 0, 0, 0, 0, time.UTC)
	meter := func(name string, days int, series map[string]func(hour int) any) {
		createFromText(t, n.Node, "/models/"+name, "model", "formulas=e = 1\nserial_number = 'a'\nuptime = 3600")
		n.reportHas("^all,1,", "type=table", "variables=e", "group_by=all", "paths=/models/"+name)
		for variable, value := range series {
			importValues(t, n.history, "/models/"+name+":"+variable, "", hourlyValues(start, days*24, value)...)
		}
	}
	has := func(name, day, want string) {
		t.Helper()
		n.reportHas(want+"\n", "type=consumption", "variables=e", "paths=/models/"+name, "period="+day)
	}
	type series = map[string]func(int) any

	meter("frozen", 40, series{"e": func(h int) any { return 1000 + min(h, 10*24) }})
	has("frozen", "2025-10-09", ",24,,complete")
	has("frozen", "2025-10-12", `,0,,"estimated, frozen"`)
	has("frozen", "2025-10-28", `,0,,"estimated, frozen"`) // it stopped more than a week before
	meter("idle", 40, series{"e": func(int) any { return 1000 }})
	has("idle", "2025-10-28", ",0,,complete")

	meter("swapped", 3, series{"e": func(h int) any { return 1000 + h }, "serial_number": func(h int) any { return map[bool]string{true: "b", false: "a"}[h > 30] }})
	has("swapped", "2025-10-01", ",24,,complete")
	has("swapped", "2025-10-02", ",24,,jump")

	restartingAt := func(hour int) func(int) any {
		return func(h int) any { return (h + 1000 - hour) % 1000 * 3600 }
	}
	meter("plug", 3, series{"e": func(h int) any { return 1 + h }, "uptime": restartingAt(1)})
	has("plug", "2025-10-01", ",24,,reset")
	meter("rebooted", 3, series{"e": func(h int) any { return 1000 + h }, "uptime": restartingAt(1)})
	has("rebooted", "2025-10-01", ",24,,complete")

	meter("retyped", 30, series{"e": func(h int) any { return map[bool]int{true: 2, false: 1000 + h}[h > 15*24] }})
	createFromText(t, n.Node, "/reports/old", "meter-type", "paths=/models/retyped", "variables=e")
	createFromText(t, n.Node, "/reports/new", "meter-type", "paths=/models/retyped", "variables=e", "meter_type=interval-end", "from=2025-10-16T00:00:00Z")
	has("retyped", "2025-10-14..2025-10-18", "2025-10-15,24,,complete")
	has("retyped", "2025-10-14..2025-10-18", "2025-10-17,48,,complete")
}
