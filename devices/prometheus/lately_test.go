package prometheus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestEachFailedUnitHasItsAlert(t *testing.T) {
	var failed atomic.Value
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for _, unit := range []string{"backup", "cron", "ssh"} {
			n := strings.Count(failed.Load().(string), unit)
			fmt.Fprintf(w, "node_systemd_unit_state{name=%q,state=\"failed\"} %d\n", unit, n)
			fmt.Fprintf(w, "node_systemd_unit_state{name=%q,state=\"active\"} %d\n", unit, 1-n)
		}
	}))
	t.Cleanup(target.Close)
	d, record := exporter(t, "node-exporter", target.URL)

	var checker devicetest.Checker
	for _, step := range [][2]string{{"", ""}, {"backup cron", "backup systemd-unit critical; cron systemd-unit critical"}, {"cron", "cron systemd-unit critical"}} {
		failed.Store(step[0])
		if err := d.Poll(t.Context(), record); err != nil {
			t.Fatal(err)
		}
		if got := checker.Failing(t, d, record); got != step[1] {
			t.Errorf("with %q failed: got %q, expected %q", step[0], got, step[1])
		}
	}
	hasReadings(t, record, "systemd_units/backup:state active good")
	if _, shown := record.All()["systemd_units/ssh:state"]; shown {
		t.Error("a unit that has never failed is shown")
	}
}

func TestARowGoesAnHourAfterItMetShownIf(t *testing.T) {
	table, start := &tablePlan{shownIf: map[int]string{0: "failed"}}, model.Time(1)
	rows := &shownRows{met: map[string]model.Time{"cron": start}}
	for passed, want := range map[time.Duration]bool{shownFor: true, shownFor + time.Second: false} {
		now := model.TimeOf(start.Std().Add(passed))
		rows.met["cron"] = start
		if err := rows.begin(nil, table, now); err != nil {
			t.Fatal(err)
		}
		if got := rows.shows(table, devices.Row{Name: "cron"}, []devices.Update{{Value: model.String("active")}}, now); got != want {
			t.Errorf("after %v: shown is %v", passed, got)
		}
	}
}
