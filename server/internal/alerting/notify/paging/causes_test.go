package paging

import (
	"maps"
	"testing"
	"time"

	"banyan/model"
)

func critical(o *Observation) { o.Alert.Severity = "critical" }
func unknown(o *Observation)  { o.Alert.Unknown = true }
func known(o *Observation)    { o.Alert.Unknown, o.Blind, o.Cause = false, false, "" }

func behind(cause string) func(*Observation) {
	return func(o *Observation) { o.Cause, o.Blind, o.Alert.Unknown = cause, true, true }
}

func occurrenceOf(key string, serial uint64) func(*Observation) {
	return func(o *Observation) { o.Alert.Key, o.Serial = key, serial }
}

func TestLastMessageIsAboutTheLatestOccurrence(t *testing.T) {
	t.Parallel()
	for _, groupBy := range []string{"definition", "alert"} {
		s := newStory(t, "group_by="+groupBy)
		s.set("a", occurrenceOf("tank", 1))
		s.expect(2*time.Second, "1 ops raised a")
		s.set("a", cleared, closed, occurrenceOf("tank", 3))
		s.set("b", occurrenceOf("tank", 4))
		at := map[string]string{"definition": "4", "alert": "1"}[groupBy]
		s.expect(time.Minute, at+" ops resolved a", at+" ops raised b")
	}
}

func TestCauseThatIsNotReportedHidesNothing(t *testing.T) {
	t.Parallel()
	s := newStory(t, "repeat=100s", "unknown_after=0s")
	s.set("oven", critical)
	s.expect(5*time.Second, "1 ops raised oven")
	s.set("down", func(o *Observation) { o.Match = Unmatched })
	s.set("oven", behind("down"))
	s.expect(100*time.Second, "97 ops reminder oven")
}

func TestCauseIsAsSevereAsWhatItHides(t *testing.T) {
	t.Parallel()
	s := newStory(t, "group_by=alert", "group_interval=0s", "escalate=10m boss")
	s.set("down")
	s.expect(5*time.Second, "1 ops raised down")
	s.set("silent", critical, behind("down"))
	s.expect(time.Minute, "2 ops raised down")
	if told := s.entries["down"].Sent.Severity; told != model.SeverityCritical {
		t.Errorf("the cause was reported as %s", told)
	}
	s.set("down", cleared)
	s.set("silent", func(o *Observation) { o.Cause = "" }) // it has had no sample yet
	s.expect(20*time.Second, "1 ops resolved down")
	s.set("silent", known, cleared)
	s.expect(time.Hour)
}

func TestAcknowledgedLesserCauseHidesNothing(t *testing.T) {
	t.Parallel()
	s := newStory(t, "unknown_after=0s")
	s.set("down", acknowledged)
	s.expect(10*time.Second, "1 ops raised down", "1 ops acknowledged down")
	s.set("silent", critical, behind("down"))
	s.expect(time.Minute, "1 ops raised silent")
}

func TestEscalationGoesOnBehindACause(t *testing.T) {
	t.Parallel()
	s := newStory(t, "group_interval=0s", "escalate=5m boss", "repeat=1m")
	s.set("oven")
	s.expect(5*time.Second, "1 ops raised oven")
	s.set("down", acknowledged)
	s.set("oven", behind("down"))
	s.expect(10*time.Minute, "1 ops raised down", "1 ops acknowledged down", "297 boss escalated oven")
	s.set("oven", known)
	s.expect(5*time.Second, "1 ops reminder oven", "1 boss reminder oven")
}

func TestUnknownIsSentOnceItLasts(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.set("a", unknown)
	s.set("a", known)
	s.expect(10*time.Second, "1 ops raised a")
	s.set("a", unknown)
	s.expect(50 * time.Second)
	s.set("a", known)
	s.set("a", unknown)
	s.expect(10*time.Minute, "61 ops unknown a")
	s.set("a", known)
	s.expect(time.Minute, "1 ops known a")
}

func TestWorseAlertIsRaisedAgain(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.set("ups", acknowledged)
	s.expect(10*time.Second, "1 ops raised ups", "1 ops acknowledged ups")
	s.set("ups", critical, func(o *Observation) { o.Worsened, o.Alert.AcknowledgedBy = 1, "" })
	s.restart("ups")
	s.expect(time.Minute, "1 ops raised ups")
}

func TestStaleMirrorTakesNothingBack(t *testing.T) {
	t.Parallel()
	s := newStory(t, "unknown_after=0s")
	s.set("a", occurrenceOf("door", 2), acknowledged)
	s.expect(10*time.Second, "1 ops raised a", "1 ops acknowledged a")
	past := func(o *Observation) { o.Serial, o.Alert.AcknowledgedBy, o.Stale, o.Alert.Unknown = 1, "", true, true }
	past(s.alerts["a"])
	s.restart("a")
	s.set("long-closed", past)
	s.expect(30 * time.Second)
	s.set("a", known, acknowledged, func(o *Observation) { o.Serial, o.Stale = 2, false })
	s.set("long-closed", cleared, closed)
	s.expect(time.Hour)
}

func TestRestartsDoNotPostponeADoubtfulAlertForEver(t *testing.T) {
	t.Parallel()
	s := newStory(t, "unknown_after=0s")
	s.set("a", func(o *Observation) { o.Serial, o.Stale, o.Alert.Unknown = 1, true, true })
	s.expect(40 * time.Second)
	s.restart("a")
	s.expect(40*time.Second, "21 ops raised a")
}

func TestOlderStateCountsOnlyIfItLasts(t *testing.T) {
	t.Parallel()
	s := newStory(t, "group_interval=0s")
	active := func(o *Observation) { o.Mounted, o.Serial, o.Alert.Active, o.Closed = true, 1, true, false }
	over := func(o *Observation) { o.Serial, o.Alert.Active, o.Closed = 3, false, true }
	s.set("a", active)
	s.expect(5*time.Second, "1 ops raised a")
	s.set("a", over)
	s.expect(5*time.Second, "1 ops resolved a")
	s.restart()
	s.set("a", active) // a tier in between has crashed
	s.expect(5 * time.Second)
	s.set("a", over)
	s.expect(2 * time.Minute)
	s.set("a", active) // the owner was restored
	s.expect(2*time.Minute, "61 ops raised a")
}

// A leader that loses its majority may send what it cannot record.
func TestRepeatAfterAFailoverHasTheSameID(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	ids := map[string]bool{}
	for _, change := range []func(*Observation){known, acknowledged, cleared} {
		s.set("a", change, func(o *Observation) { o.Alert.Since = noon })
		s.restart("a")
		stored := maps.Clone(s.stored)
		first, _ := s.Flush(s.now.Add(time.Minute))
		s.stored = stored
		clear(s.dirty)
		s.restart("a")
		again, _ := s.Flush(s.now.Add(2 * time.Minute))
		if len(first) != 1 || len(again) != 1 || first[0].ID != again[0].ID || ids[first[0].ID] {
			t.Fatalf("got %+v and then %+v", first, again)
		}
		ids[first[0].ID] = true
	}
}

func TestCauseThatOutlastsItsOwnCauseIsOnePage(t *testing.T) {
	t.Parallel()
	s := newStory(t, "group_by=alert", "group_interval=0s", "unknown_after=0s")
	s.set("head")
	s.set("leaf", behind("head"))
	s.expect(5*time.Second, "1 ops raised head")
	s.set("head", cleared)
	s.set("leaf", func(o *Observation) { o.Cause = "" }) // it may yet answer
	s.set("port", behind("leaf"))
	s.expect(20*time.Second, "1 ops resolved head")
	s.set("leaf", known)
	s.expect(time.Hour, "1 ops raised leaf")
}
