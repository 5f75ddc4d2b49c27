package archive

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/fill"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// tell sends messages for one time, like "1 2+3 r1": 2 and 3 come together, and 1 is redelivered.
func (s *sender) tell(at int64, messages string) {
	for message := range strings.FieldsSeq(messages) {
		message, redelivered := strings.CutPrefix(message, "r")
		values := strings.Split(message, "+")
		for i, text := range values {
			var v float64
			_, err := fmt.Sscan(text, &v)
			s.must(err)
			s.claim = fill.Claim{Corrects: true, Redelivered: redelivered, Nth: int32(i), Of: int32(len(values))}
			s.must(s.take(at, v))
		}
	}
	s.recorder.drain()
}

func (r *rig) values(t model.Type) string {
	var got []float64
	for _, p := range r.all(t, 3) {
		if p.Good() {
			got = append(got, p.Number(t))
		}
	}
	return strings.Trim(fmt.Sprint(got), "[]")
}

func TestCorrectionReplaces(t *testing.T) {
	needs.Time(t)
	for _, c := range []struct {
		sent, want string
		corrected  int64
	}{
		{"1 1", "1", 0},
		{"1 2 2", "2", 1},
		{"1 2 1", "1", 2},
		{"1 2 r1", "2", 1},
		{"1 2 3 r1 r2", "3", 2},
		{"1 r2", "2", 1}, // its first delivery was lost
		{"1+2 1+2", "1 2", 0},
		{"1+2 2+3", "2 3", 2},
		{"1+2+3 4", "1 2 3 4", 0},
	} {
		for _, age := range []int64{1000, Hour} {
			s := newSender(t)
			s.clock.Add(5000)
			s.tell(s.now()-age, c.sent)
			held := s.result(measured, Range{From: s.now() - age + 100, Until: s.now() - age + 101, Limit: 1}).Points
			if got := s.values(model.TypeFloat64); got != c.want || s.Status().Corrected != c.corrected || !strings.HasSuffix(got, fmt.Sprint(held[0].Number(measured.Type))) {
				t.Errorf("%s, %d ms old: %s with %d corrections, and %v holds", c.sent, age, got, s.Status().Corrected, held)
			}
		}
	}
}

func TestRedeliveryIsKnownAfterACrash(t *testing.T) {
	s := newSender(t)
	s.tell(s.minute(-60), "1 2")
	s.crash()
	s.start()
	s.tell(s.minute(-60), "r1")
	s.shows("-60=2 -55=no-data")
	if got := s.result(measured, always).Corrected; got != 1 {
		t.Errorf("%d samples count as corrected", got)
	}
}

func TestReadingThatYieldsLeavesTheFirst(t *testing.T) {
	s := newSender(t)
	s.tell(s.minute(-60), "1")
	s.claim.Yields = true
	s.must(s.take(s.minute(-60), 2))
	s.shows("-60=1 -55=no-data")
}

func TestCoarseClockKeepsAll(t *testing.T) {
	s := newSender(t)
	s.rule.KeepsSameTime = true
	s.tell(s.minute(-60), "1 2 3 2")
	s.expect("[1 2 3 no-data]")
}

func (r *rig) replace(key Key, points ...Point) {
	r.t.Helper()
	_, err := r.ImportPart(r.t.Context(), key, Part{Samples: points, Hold: 1000, Replace: true})
	r.must(err)
}

func TestMembersAgreeOnTheLastCorrection(t *testing.T) {
	for _, sweeps := range []bool{false, true} {
		c := newMembers(t)
		a, b, third := c.add(ship.Leader), c.add(ship.Follower), c.add(ship.Follower)
		first := c.record(a, Hour, 1, 2, 3)
		c.pull(b, a, true)
		c.pull(third, a, true)
		a.replace(measured, sampleAt(first[0].Time, 10), sampleAt(first[1].Time, 20))

		c.now += 5000
		c.become(b, ship.Leader)
		b.replace(measured, sampleAt(first[1].Time, 200))
		c.become(a, ship.Follower)
		if sweeps {
			c.forgetFrames(a)
			c.forgetFrames(b)
		}
		c.pull(third, b, true) // the later one comes first
		c.pull(third, a, true)
		c.pull(a, b, true)
		c.pull(b, a, true)
		for i, r := range []*rig{a, b, third} {
			if got := r.values(measured.Type); got != "10 200 3" {
				t.Errorf("sweeps %v: member %d has %s", sweeps, i, got)
			}
		}
		revisions, err := third.Revisions(t.Context(), 0, 10)
		if err != nil || !slices.ContainsFunc(revisions, func(r Revision) bool { return r.Corrected }) {
			t.Errorf("as the next leader, it would not tell copies: %v, %v", revisions, err)
		}
	}
}

func TestCorrectionOfWhatOnlyTheFormerLeaderHad(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	c.pull(b, a, true)
	at := c.record(a, 1000, 1)[0].Time
	c.now += 5000
	c.become(b, ship.Leader)
	b.replace(measured, sampleAt(at, 2))
	c.become(a, ship.Follower)
	c.pull(a, b, true)
	c.pull(b, a, true)
	if got := a.values(measured.Type) + " " + b.values(measured.Type); got != "2 2" {
		t.Errorf("the members have %s", got)
	}
}

func TestUpgradedMemberStoresTheCorrectionsThatItIgnored(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	at := c.record(a, 1000, 0, 2)[0].Time
	a.replace(measured, sampleAt(at, 1))
	c.pull(b, a, true)
	a.replace(measured, sampleAt(at, 10))

	// As 0.3.0 does, it logs the frames and keeps its sample.
	_, err := b.db.SQL.ExecContext(t.Context(), "CREATE TRIGGER old BEFORE INSERT ON corrections BEGIN SELECT RAISE(IGNORE); END")
	b.must(err)
	c.pull(b, a, true)
	_, err = b.db.SQL.ExecContext(t.Context(), "DROP TRIGGER old; DELETE FROM replica_synced")
	b.must(err)
	before := b.values(measured.Type)

	c.become(b, ship.Follower)
	b.must(b.Replica().Beat(t.Context()))
	if after := b.values(measured.Type); before != "1 2" || after != "10 2" {
		t.Errorf("it had %s, and has %s", before, after)
	}
}
