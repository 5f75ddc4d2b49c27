package paging

import (
	"encoding/json"
	"maps"
	"reflect"
	"testing"
	"time"
)

const (
	storedAlert = `{"alert":{"id":"a","path":"/devices/a","definition":"/alerts/hot","node":"berlin","severity":"warning","message":"",
		"since":"0001-01-01T00:00:00Z","active":true,"acknowledged_by":""}`
	storedTold = storedAlert + `,"first":"2026-01-05T11:00:00Z","last":"2026-01-05T11:00:00Z","channels":["ops"],"told":4,"announced":["warning"],"chain":"c"`
)

// releasedRecords are as release 0.3.0 writes them.
var releasedRecords = map[string]Phase{
	storedAlert + `,"held":true,"hidden":true,"cause":"b","blind":true}`:                        PhaseUntold,
	storedAlert + `,"doubtful":true,"doubted":"2026-01-05T11:00:00Z","mounted":true}`:           PhaseUntold,
	storedAlert + `,"handled":true,"serial":7}`:                                                 PhaseHandled,
	storedAlert + `,"done":true}`:                                                               PhaseSkipped,
	storedTold + `,"steps":1,"again":true,"unknown_shown":true,"worsened":2,"told_worse":1}`:    PhaseTold,
	storedTold + `,"ack_sent":true,"unknown_sent":true,"reached":true,"covers":["/sites/one"]}`: PhaseAcknowledged,
	storedTold + `,"done":true,"closed":true}`:                                                  PhaseEnded,
}

// During an upgrade, a cluster's leaders of both releases read each other's records.
func TestRecordsOfReleasesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	for record, phase := range releasedRecords {
		tracker := NewTracker(newPolicy(t))
		if err := tracker.Restore([]byte(record)); err != nil || tracker.Entry("a").Phase != phase {
			t.Fatalf("%s: got %+v and %v, want the phase %d", record, tracker.Entry("a"), err, phase)
		}

		var was, is map[string]any
		if json.Unmarshal([]byte(record), &was) != nil || json.Unmarshal(tracker.recordOf("a"), &is) != nil {
			t.Fatal("no JSON")
		}
		maps.DeleteFunc(is, func(name string, _ any) bool { return name == "done_for" || name == "held_for" || name == "again_for" })
		if !reflect.DeepEqual(was, is) {
			t.Errorf("%v\nis stored as\n%v", was, is)
		}
	}
}

func TestRecordWithoutASeverityIsNotRaisedAgain(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.stored["a"] = []byte(storedAlert + `,"first":"2026-01-05T11:00:00Z","last":"2026-01-05T11:00:00Z","channels":["ops"]}`)
	s.restart("a")
	s.expect(time.Minute)
	s.set("a", cleared)
	s.expect(time.Minute, "1 ops resolved a")
}

func FuzzRestore(f *testing.F) {
	for record := range releasedRecords {
		f.Add([]byte(record))
	}
	f.Add([]byte(`{"note":{"outage":"o","alert":{"id":"a","event":"resolved"},"channels":["mail"]}}`))
	f.Add([]byte(`{"flap":{"key":"k","drops":3,"channels":["mail"],"latest":` + storedTold + `}}}`))
	f.Fuzz(func(t *testing.T, record []byte) {
		tracker := trackerOf(newPolicy(t, "escalate=1m boss"))
		if tracker.Restore(record) != nil && tracker.RestoreGathered(record) != nil {
			return
		}
		tracker.Scan(noon)
		out, _ := tracker.Flush(noon.Add(time.Hour))
		for _, m := range out {
			if len(m.Alerts) == 0 {
				t.Errorf("a message has no alerts: %+v", m)
			}
		}
	})
}
