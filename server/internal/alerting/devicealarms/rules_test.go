package devicealarms

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// journal records transitions, and the acknowledgements that are sent.
type journal struct{ kinds []string }

func (j *journal) Describe(r *lifecycle.Record) { r.ID = strconv.Itoa(len(j.kinds)) }

func (j *journal) Transition(_ *lifecycle.Record, e lifecycle.Entry) (serial, logged uint64) {
	if e.By == atDevice {
		e.Kind += "-there"
	}
	j.kinds = append(j.kinds, e.Kind)
	return 0, 0
}

// TestRules runs scripts. A report is on or off, the occurrence, and what it awaits; a ! marks one
// that is announced. Each input is applied twice, because a repetition must change nothing.
func TestRules(t *testing.T) {
	awaiting := map[string]devices.Awaiting{"alarm": devices.AwaitingAlarm, "return": devices.AwaitingReturn}
	for script, want := range map[string]string{
		"on:1: gone":                                 "raised cleared",
		"on:1:alarm gone":                            "raised cleared",
		"off:1:alarm":                                "raised cleared",
		"off:1:return":                               "",
		"on::alarm on:1:alarm on:: on:1:alarm":       "raised",
		"on:1:alarm on:1: off:1:return":              "raised acknowledged-there cleared closed",
		"off:1:alarm gone":                           "raised cleared acknowledged-there closed",
		"off:1:alarm off:2:return gone":              "raised cleared",
		"on:1:alarm on:2:":                           "raised",
		"on:1: acknowledge":                          "raised acknowledged",
		"off:1:alarm acknowledge off:1:alarm":        "raised cleared acknowledged closed sent",
		"on:1:alarm acknowledge on:1: off:1:return":  "raised acknowledged sent cleared closed sent",
		"on:1:alarm acknowledge on:2:alarm":          "raised acknowledged sent withdrawn closed raised",
		"on:1:alarm acknowledge off:2:alarm":         "raised acknowledged sent cleared closed raised cleared",
		"on:1:alarm acknowledge off:2:return":        "raised acknowledged sent cleared closed",
		"on:1:alarm acknowledge unacknowledge on:1:": "raised acknowledged sent unacknowledged",
		"on!:1:alarm on:1: on:1:":                    "raised",
		"on!:1:alarm off!:1:alarm gone":              "raised cleared",
		"on!:1:alarm on!:1:":                         "raised acknowledged-there",
		"on!:1:alarm on:1:alarm on:1:":               "raised acknowledged-there",
		"on:: gone on::":                             "raised cleared closed raised",
		"on:1: starting no-response starting ok":     "raised unknown known",
	} {
		m, j := &lifecycle.Machine{}, &journal{}
		s := lifecycle.Step{Now: 1, Policy: &lifecycle.Policy{CloseAfter: time.Hour}, Host: j}
		for input := range strings.FieldsSeq(script) {
			for range 2 {
				switch parts := strings.Split(input, ":"); {
				case len(parts) == 3:
					state, announced := strings.CutSuffix(parts[0], "!")
					apply(m, s, &devices.Alarm{Active: state == "on", Announced: announced, Occurrence: parts[1], Awaiting: awaiting[parts[2]]})
				case input == "gone":
					drop(m, s)
				case strings.HasSuffix(input, lifecycle.Acknowledge):
					_ = m.Act(s, lifecycle.Action{Name: input, Alert: m.Record.ID, By: "alice@hq"})
				default:
					observe(m, s, input, true)
				}

				if r := m.Record; r != nil && owesAcknowledgement(r) {
					r.Alarm.Answer = lifecycle.Answer{To: r.Alarm.Awaiting, Given: r.AcknowledgedAt}
					j.kinds = append(j.kinds, "sent")
				}
			}
		}
		if m.Record != nil && m.Record.Alarm.Listed && m.Disposable(lifecycle.Step{Now: 1 << 60, Policy: s.Policy}, 0) {
			t.Errorf("%s: its record would be removed while the device lists it", script)
		}
		if got := strings.Join(j.kinds, " "); got != want {
			t.Errorf("%s: %q, want %q", script, got, want)
		}
	}
}
