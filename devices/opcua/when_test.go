package opcua

import (
	"slices"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

func TestTimesOfValues(t *testing.T) {
	// A change has a value, and how many minutes before its message the source and the server stamped it.
	type change struct{ value, source, server int }
	for name, c := range map[string]struct {
		sourceTime    bool
		messages      [][]change
		live, history string
	}{
		"a source with a wrong clock": {false, [][]change{{{1, 600, 0}}, {{2, 60, 0}}}, "2", "1 good current, 2 good current"},
		"a clock that is set back":    {false, [][]change{{{1, 0, 0}}, {{2, 60, 0}}}, "2", "1 good current, 2 good current"},
		"queued values": {false, [][]change{{{1, 600, 0}}, {{2, 3, 3}, {3, 2, 2}, {4, 0, 0}}}, "4",
			"1 good current, 2 good superseded 3m, 3 good superseded 2m, 4 good current"},
		"trusted and out of order": {true, [][]change{{{1, 600, 0}}, {{2, 5, 0}}, {{3, 90, 0}}, {{4, -60, 0}}}, "4",
			"1 good current 600m, 2 good current 5m, 3 good superseded 90m, 4 good current"},
		"trusted and late": {true, [][]change{{{1, 0, 0}}, {{2, 90, 0}}}, "1", "1 good current 0m, 2 good superseded 90m"},
	} {
		t.Run(name, func(t *testing.T) {
			r := devicetest.NewRecorder(&model.Schema{Kind: "test", Variables: []model.Variable{{Name: "v", Type: model.TypeInt64}}})
			it := &item{point: &profiles.Point{Type: model.TypeInt64, Scale: 1}, to: r}
			sub := &monitor{monitored: map[uint32]*item{0: it}, interval: time.Second, sourceTime: c.sourceTime, counters: &counters{}}
			now := time.Now()
			sent := now
			if !c.sourceTime {
				sent = now.AddDate(-3, 0, 0) // the server's clock does not matter
			}
			for i, message := range c.messages {
				var changes []*ua.MonitoredItemNotification
				for _, ch := range message {
					changes = append(changes, &ua.MonitoredItemNotification{Value: &ua.DataValue{
						Value:           ua.MustVariant(int32(ch.value)),
						SourceTimestamp: sent.Add(-time.Duration(ch.source) * time.Minute), ServerTimestamp: sent.Add(-time.Duration(ch.server) * time.Minute),
					}})
				}
				sub.publishChanges(changes, sent, time.Now(), &devices.Delivery{})
				if i == 0 && !c.sourceTime {
					it.last.Source -= model.Time(time.Hour) // the first message came long ago
				}
			}
			devicetest.Await(t, r, "v "+c.live+" good")
			if got := r.History("v", now); got != c.history {
				t.Errorf("got  %s\nwant %s", got, c.history)
			}
		})
	}
}

// holdRecorder records the hold of each reading.
type holdRecorder struct {
	*devicetest.Recorder
	holds []time.Duration
}

func (h *holdRecorder) Deliver(live []devices.Update, readings []devices.Reading) (devices.Commit, error) {
	for _, r := range readings {
		h.holds = append(h.holds, r.Hold)
	}
	return h.Recorder.Deliver(live, readings)
}

// History removes a gap before a reading if it is shorter than the hold, by default 15 minutes.
func TestFirstValueCoversNoOutage(t *testing.T) {
	for sourceTime, want := range map[bool][]time.Duration{false: {time.Millisecond, time.Millisecond}, true: {time.Millisecond, 0}} {
		to := &holdRecorder{Recorder: &devicetest.Recorder{}}
		it := &item{point: &profiles.Point{Type: model.TypeInt64, Scale: 1}, to: to}
		m := &monitor{monitored: map[uint32]*item{0: it}, interval: time.Second, sourceTime: sourceTime, counters: &counters{}}
		for i := range int32(2) {
			now := time.Now()
			m.publishChanges([]*ua.MonitoredItemNotification{{Value: &ua.DataValue{Value: ua.MustVariant(i), SourceTimestamp: now}}}, now, now, &devices.Delivery{})
		}

		if !slices.Equal(to.holds, want) {
			t.Errorf("with source_time=%v the holds are %v, want %v", sourceTime, to.holds, want)
		}
	}
}
