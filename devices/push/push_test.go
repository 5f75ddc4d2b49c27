package push

import (
	"testing"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestDriver(t *testing.T) { devicetest.Run(t, Driver{}) }

func TestSilentDeviceGoesStaleThenOffline(t *testing.T) {
	needs.Time(t)
	driver := Driver{devicetest.Profile(t, Check, "kind: push\npoints:\n  level: {path: $.mm, scale: 0.001, unit: m}\n")}
	for offline, readings := range map[string][]string{
		"0s": {"level 1.25 uncertain/stale", "state ok"},
		"2s": {"state no-response", "level 1.25 bad/no-response"},
	} {
		d := devicetest.Start(t, driver, "profile=p", "stale_after=1s", "offline_after="+offline, "poll_interval=50ms")
		if _, err := d.Manager.Call(t.Context(), d.ID, Function, []model.Argument{{Name: "payload", Value: model.String(`{"mm":1250}`)}}); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, d.Recorder, readings...)
	}
}
