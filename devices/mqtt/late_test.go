package mqtt

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func hasHistory(t *testing.T, r *devicetest.Recorder, name string, now time.Time, want string) {
	t.Helper()
	if got := r.History(name, now); got != want {
		t.Errorf("%s has %s\nwant %s", name, got, want)
	}
}

func TestProfileNamesTheTime(t *testing.T) {
	v, now := sendNow(t, `
options: {time: $.ts}
points:
  level: {topic: tank, path: $.level}
  flow: {topic: pipe, path: $.flow, time: $.at, expire: 1h}
tables:
  sensors:
    columns:
      value: {topic: "sensors/{sensor}", path: $.v}
`), time.Now()
	hear := func(topic, format string, minutes int, retained bool) error {
		m := message{topic: topic, retained: retained, at: model.TimeOf(now), receipt: &receipt{}}
		m.payload = fmt.Appendf(nil, format, now.Add(-time.Duration(minutes)*time.Minute).UnixMilli(), minutes)
		if result := v.handle(v.record, m, nil); (result == refused) != (m.receipt.err != nil) {
			t.Errorf("%s: the outcome is %d with %v", m.payload, result, m.receipt.err)
		}
		return m.receipt.err
	}
	const tank = `{"ts":%d,"level":%d}`
	_ = hear("tank", tank, 60, false)
	v.says(t, "level", "60", model.QualityStale)
	_ = hear("tank", tank, 1, false)
	_ = hear("tank", tank, 30, false)
	v.says(t, "level", "1", good)
	if err := hear("tank", tank, -10, false); !strings.Contains(fmt.Sprint(err), "in the future") {
		t.Errorf("got %v", err)
	}
	v.says(t, "level", "1", model.QualityStale)
	hasHistory(t, v.record, "level", now, "60 good outdated 60m, 1 good current 1m, 30 good superseded 30m")

	_ = hear("pipe", `{"at":%d,"flow":%d}`, 30, true) // its own time says that it has not expired
	v.says(t, "flow", "30", good)

	_ = hear("sensors/s1", `{"ts":%d,"v":%d}`, 2, false)
	_ = hear("sensors/s1", `{"ts":%d,"v":%d}`, 3, false)
	v.says(t, "value", "2", good, "sensors", "s1")
	hasHistory(t, v.record.At("sensors", "s1"), "value", now, "2 good current 2m, 3 good superseded 3m")
}

func TestABacklogInOneMessage(t *testing.T) {
	for _, format := range []string{`[{"ts":%d,"v":3},{"ts":%d,"v":1},{"ts":%d,"v":2}]`, "{\"ts\":%d,\"v\":3}\n{\"ts\":%d,\"v\":1}\n{\"ts\":%d,\"v\":2}"} {
		v, now := sendNow(t, "options: {time: $.ts}\npoints:\n  level: {topic: tank, path: $.v}\n"), time.Now()
		ago := func(minutes time.Duration) int64 { return now.Add(-minutes * time.Minute).UnixMilli() }
		m := message{topic: "tank", payload: fmt.Appendf(nil, format, ago(30), ago(2), ago(20)), at: model.TimeOf(now), receipt: &receipt{}}
		if result := v.handle(v.record, m, nil); result != accepted {
			t.Errorf("%s: the outcome is %d", m.payload, result)
		}
		v.says(t, "level", "1", good)
		hasHistory(t, v.record, "level", now, "1 good current 2m, 2 good superseded 20m, 3 good superseded 30m")
	}
}

func TestSparkplugHistory(t *testing.T) {
	r := newRig(t)
	ago := func(minutes int) uint64 { return uint64(r.now.Add(-time.Duration(minutes) * time.Minute).UnixMilli()) }
	historical := num(5, 1)
	r.send("NBIRTH", num(1, ago(0)), int32s("a", 1, num(3, ago(500))))
	r.send("NDATA", int32s("a", 2, historical, num(3, ago(90))), int32s("a", 3, historical, num(3, ago(600))))
	r.shows("node:a 1 good")
	r.send("NDATA", int32s("a", 5, num(3, ago(2))), int32s("a", 4, num(3, ago(3))))
	r.shows("node:a 5 good")
	if r.send("NDATA", int32s("a", 6, historical, num(3, ago(-10)))) != refused {
		t.Error("a value from the future was taken")
	}
	if r.send("NDATA", int32s("a", 6, historical)) != refused {
		t.Error("a historical value without a time was taken")
	}
	r.next++ // a message is lost
	r.send("NDATA", int32s("a", 7, historical, num(3, ago(70))))
	r.shows("node:a 5 uncertain/stale")
	hasHistory(t, r.record.At("node"), "a", r.now,
		"2 good superseded 90m, 3 good superseded 600m, 4 good superseded 3m, 5 good current 2m, 7 good superseded 70m")
}

func TestBrokerIsAcknowledgedAfterTheCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := sendNow(t, "points:\n  level: {topic: tank}\n")
		d, acks := &device{view: v.profiled, broker: &broker{}}, newAcknowledger()
		defer acks.close()
		var acknowledged atomic.Int64
		receive := func(payload string) {
			m := message{topic: "tank", payload: []byte(payload), at: model.TimeOf(time.Now())}
			acks.receive(m, 1, func(m message) { d.handle(v.record, m) }, func() { acknowledged.Add(1) })
		}
		resume := v.record.Stall()
		for _, payload := range []string{"1", "2", "3"} {
			receive(payload)
		}
		synctest.Wait()
		v.says(t, "level", "3", good)
		if acknowledged.Load() != 0 {
			t.Error("a message was acknowledged before its commit")
		}
		resume()
		synctest.Wait()
		v.record.Refuse(errors.New("the disk is full"))
		receive("4")
		synctest.Wait()
		if got := []any{acknowledged.Load(), d.refused.Load(), d.lastRefused.Load()}; !slices.Equal(got, []any{int64(4), int64(1), `"tank": the disk is full`}) {
			t.Errorf("acknowledged, refused and why: %v", got)
		}
	})
}

// A broker sends only so many messages that are not acknowledged, so all arrive only if they are.
func TestHeavyAcknowledgementsReachTheBroker(t *testing.T) {
	needs.Time(t)
	needs.Program(t, "mosquitto_pub")
	t.Parallel()
	const count = maxUnacknowledged + 100
	b := startBroker(t, "allow_anonymous true", "max_queued_messages 0")
	for _, version := range []string{"3.1.1", "5"} {
		d := open(t, b, devices.Settings{"topics": model.String("t"), "discover": model.Bool(false), "mqtt_version": model.String(version)})
		stop := stream(t, d, devicetest.NewRecorder(d.Shape()))
		publisher := exec.CommandContext(t.Context(), "mosquitto_pub", "-h", b.host, "-p", b.port, "-t", "t", "-q", "1", "-m", "1", "--nodelay", "--repeat", fmt.Sprint(count))
		if out, err := publisher.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		devicetest.Eventually(t, func() error {
			if n := d.messages.Load(); n != count {
				return fmt.Errorf("MQTT %s: %d messages", version, n)
			}
			return nil
		})
		_ = stop()
	}
}
