package reports

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/moduletest"
	"banyan/tree"
)

func TestMeterTypeCountsFromItsChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // time begins at midnight on 2000-01-01
		n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
			return []controller.Module{{Name: "meter types", Kinds: []controller.Declaration{meterTypeKind(n.Env)}}}
		})
		admin := n.Admin()
		meter := &series{subject: &subject{Context: tree.Context{Path: model.MustPath("/devices/m")}}, Variable: &model.Variable{Name: "e"}}
		expect := func(want string) {
			t.Helper()
			r := &run{cfg: &Config{Env: n.Env}, spec: &spec{period: tally.Period{From: time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC), Until: time.Now().Add(time.Hour)}}}
			var got []string
			for _, era := range r.erasOf(meter, r.declarations()) {
				got = append(got, fmt.Sprint(era.cut(r.period).From.Day(), " ", era.Type))
			}
			if text := strings.Join(got, ", "); text != want {
				t.Errorf("got %q, want %q", text, want)
			}
		}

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
