package push

import (
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestSilenceCountsOnlyInWorkingHours(t *testing.T) {
	driver := Driver{devicetest.Profile(t, Check, "kind: push\npoints:\n  level: {path: $.level}\n")}
	synctest.Test(t, func(t *testing.T) {
		until := func(day, hour, minute int) { // in Berlin
			time.Sleep(time.Until(time.Date(2000, 1, day, hour-1, minute, 0, 0, time.UTC)))
		}
		until(7, 17, 0) // a Friday
		d := devicetest.Start(t, driver, "profile=p", "stale_after=90m", "offline_after=2h", "poll_interval=5m", "hours=mon-fri 08:00-18:00", "timezone=Europe/Berlin")
		if _, err := d.Manager.Call(t.Context(), d.ID, Function, []model.Argument{{Name: "payload", Value: model.String(`{"level":1}`)}}); err != nil {
			t.Fatal(err)
		}

		until(10, 8, 29)
		devicetest.Await(t, d.Recorder, "level 1 good", "state ok")
		until(10, 8, 31)
		devicetest.Await(t, d.Recorder, "level 1 uncertain/stale", "state ok")
		until(10, 9, 10)
		devicetest.Await(t, d.Recorder, "state no-response")
		until(10, 20, 0)
		devicetest.Await(t, d.Recorder, "state no-response")
	})
}

// A release without working hours accepted such a profile.
func TestPointKeepsTheNameOfANewerSetting(t *testing.T) {
	driver := Driver{devicetest.Profile(t, Check, "kind: push\npoints:\n  hours: {path: $.h}\n  timezone: {path: $.z}\n")}
	d := devicetest.Start(t, driver, "profile=p")
	if _, err := d.Manager.Call(t.Context(), d.ID, Function, []model.Argument{{Name: "payload", Value: model.String(`{"h":12}`)}}); err != nil {
		t.Fatal(err)
	}
	devicetest.Await(t, d.Recorder, "hours 12 good")
}

func TestValidityFollowsPointsAndHours(t *testing.T) {
	driver := Driver{devicetest.Profile(t, Check, "kind: push\npoints:\n  level: {path: $.l}\n  battery: {path: $.b, expire: 24h}\n")}
	settings := devices.Settings{"profile": model.String("p"), "stale_after": model.Duration(time.Hour), "offline_after": model.Duration(0), SettingHours: model.String("mon-fri")}
	friday := model.TimeOf(time.Date(2000, 1, 7, 12, 0, 0, 0, time.UTC))
	for point, want := range map[string]time.Duration{"level": time.Hour, "battery": 72 * time.Hour} {
		if got := driver.Validity(settings, point, friday); got != want {
			t.Errorf("%s is valid for %s, want %s", point, got, want)
		}
	}
}
