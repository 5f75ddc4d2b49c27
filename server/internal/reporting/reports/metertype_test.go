package reports

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/moduletest"
	"banyan/tree"
)

// withMeterTypes runs f from midnight on 2000-01-01. expect compares the types of /devices/m since the day before, as DAY TYPE.
func withMeterTypes(t *testing.T, f func(n *moduletest.Node, expect func(want string))) {
	synctest.Test(t, func(t *testing.T) {
		n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
			return []controller.Module{{Name: "meter types", Kinds: []controller.Declaration{meterTypeKind(n.Env)}}}
		})
		path := model.MustPath("/devices/m")
		meter := &series{subject: &subject{Context: tree.Context{Path: path}}, Variable: &model.Variable{Name: "e"}, stays: references.Past{}.Stays(path, 0)}
		f(n, func(want string) {
			t.Helper()
			r := &run{cfg: &Config{Env: n.Env}, spec: &spec{period: tally.Period{From: time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC), Until: time.Now().Add(time.Hour)}}}
			var got []string
			for _, era := range r.erasOf(meter, r.declarations()) {
				got = append(got, fmt.Sprint(era.cut(r.period).From.Day(), " ", cmp.Or(era.Type, typeAuto)))
			}
			if text := strings.Join(got, ", "); text != want {
				t.Errorf("got %q, want %q", text, want)
			}
		})
	})
}

func TestRemovedMeterTypeKeepsItsPast(t *testing.T) {
	withMeterTypes(t, func(n *moduletest.Node, expect func(string)) {
		admin := n.Admin()
		declare := func() {
			admin.Create("/reports/m", meterscope.Kind, "paths=/devices/m, /devices/other", "variables=e", "meter_type=net")
		}
		removeRecords := func() {
			for _, c := range controller.DirectlyBelow(n.Tree, Root) {
				if n.Kinds.IsRecord(&c) {
					admin.Remove(c.Path.String())
				}
			}
		}
		declare()
		admin.Remove("/reports/m")
		expect("31 auto") // on its first day, that is a correction

		declare()
		n.Stop()
		time.Sleep(48 * time.Hour)
		n.Restart()
		admin.Set("/reports/m:paths", "/devices/other")
		expect("31 net, 3 auto")
		removeRecords()
		expect("31 auto")

		admin.Set("/reports/m:paths", "/devices/other, /devices/m")
		expect("31 net")
		admin.Remove("/reports/m")
		expect("31 net, 3 auto")
	})
}

func TestMeterTypeCountsFromItsChange(t *testing.T) {
	withMeterTypes(t, func(n *moduletest.Node, expect func(string)) {
		admin := n.Admin()
		admin.Create("/reports/m", meterscope.Kind, "paths=/devices/*", "variables=e", "meter_type=net")
		time.Sleep(time.Minute)
		admin.Set("/reports/m:meter_type", "session")
		expect("31 session")

		n.Stop()
		time.Sleep(48 * time.Hour)
		n.Restart()
		admin.Set("/reports/m:meter_type", "net")
		admin.Set("/reports/m:meter_type", "rising")
		expect("31 session, 3 rising")
		admin.Set("/reports/m:from", "2000-01-02T00:00:00Z")
		expect("31 session, 2 rising")

		admin.Create("/reports/next", meterscope.Kind, "paths=/devices/*", "variables=e", "meter_type=net", "from=2000-01-03T00:00:00Z")
		expect("31 session, 2 rising, 3 net")
		admin.Set("/reports/m:from", "1990-01-01T00:00:00Z")
		expect("31 rising, 3 net")
	})
}
