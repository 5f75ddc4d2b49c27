package lifecycle

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// TestLifeCycleProperties drives an owner with random input and restarts, while a user acts on a
// mirror that lags and whose requests arrive late, twice and out of order. Real nodes go through
// the same in topologies.TestAlertsConverge.
func TestLifeCycleProperties(t *testing.T) {
	needs.Time(t)
	for seed := range uint64(200) {
		if err := exercise(rand.New(rand.NewPCG(seed, 0))); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func exercise(random *rand.Rand) error {
	seconds := func(n int) time.Duration { return time.Duration(random.IntN(n)) * time.Second }
	r := newRig(Policy{
		Delay: seconds(3), ClearDelay: seconds(3), CloseAfter: seconds(100), EscalateAfter: seconds(30), FlapWindow: 20 * time.Second, FlapCount: random.IntN(2) * 3,
	})
	var (
		mirrored string   // the occurrence that the user sees
		queue    []Action // on their way to the owner
		asked    = map[string]string{}
		verdict  Verdict
	)
	for i := range 300 {
		logged := len(r.log)
		r.lagging = random.IntN(30)
		switch n := random.IntN(20); {
		case n < 6:
			verdict = Verdict(1 + random.IntN(4))
			r.Observe(r.step(), verdict, "stale")
		case n < 11:
			r.wait(seconds(10))
		case n < 13 && r.Record != nil:
			mirrored = r.Record.ID
		case n < 16 && mirrored != "":
			a := Action{Name: Actions[random.IntN(6)], Alert: mirrored, Token: fmt.Sprint(i), By: "alice", Comment: "x", Until: after(r.now, time.Minute)}
			queue, asked[a.Token] = append(queue, a), mirrored
		case n < 19 && len(queue) > 0:
			at := random.IntN(len(queue))
			for range 1 + random.IntN(2) {
				_ = r.Act(r.step(), queue[at]) // late actions are refused; the log shows what was applied
			}
			queue = slices.Delete(queue, at, at+1)
		case n == 19 && r.Record != nil:
			stored, _ := json.Marshal(r.Record)
			r.Machine, verdict = Machine{Record: &Record{}}, 0
			if err := json.Unmarshal(stored, r.Record); err != nil {
				return err
			}
		}
		for _, e := range r.log[logged:] {
			if e.Kind == Cleared && verdict != Clear || e.Kind == Raised && verdict != Raise {
				return fmt.Errorf("step %d: %s while the verdict is %d", i, e.Kind, verdict)
			}
			if e.Token != "" && asked[e.Token] != e.Alert {
				return fmt.Errorf("step %d: an action on %s was applied to %s, or twice", i, asked[e.Token], e.Alert)
			}
			delete(asked, e.Token)
		}
		if err := r.agreesWithLog(len(r.log) > logged); err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
	}
	return nil
}

// agreesWithLog replays all transitions, and compares the outcome with the record.
func (r *rig) agreesWithLog(changed bool) error {
	type state struct {
		id                         string
		open, active, acknowledged bool
	}
	var want state
	for _, e := range r.log {
		if (e.Kind == Raised) == want.open || e.Kind != Raised && e.Alert != want.id {
			return fmt.Errorf("%s of %s in the state %+v", e.Kind, e.Alert, want)
		}
		switch e.Kind {
		case Raised:
			want = state{id: e.Alert, open: true, active: true}
		case Cleared:
			want.active = false
		case Acknowledged, Unacknowledged:
			want.acknowledged = e.Kind == Acknowledged
		case Closed:
			want.open = false
		}
	}
	if r.Record == nil {
		return nil
	}
	got := state{r.Record.ID, r.Record.Open(), r.Record.Active, r.Record.AcknowledgedBy != ""}
	if got != want || got.active && !got.open || got.open && !got.active && got.acknowledged {
		return fmt.Errorf("the record is %+v, and its transitions give %+v", got, want)
	}
	if timeline := r.Record.Timeline; changed && timeline[len(timeline)-1].Serial != uint64(len(r.log)) {
		return fmt.Errorf("the timeline ends with %+v, not with transition %d", timeline[len(timeline)-1], len(r.log))
	}
	return nil
}

// A crash between the commit and the event log must lose no transition.
func TestUnloggedTransitionsStayInTheRecord(t *testing.T) {
	r := newRig(Policy{})
	r.lagging = 100
	for range 10 {
		r.play(t, "high low")
	}
	if len(r.Record.Timeline) != 30 {
		t.Fatalf("the record has %d of 30 unlogged transitions", len(r.Record.Timeline))
	}
	r.lagging = 0
	r.play(t, "high")
	if len(r.Record.Timeline) != 1 {
		t.Fatalf("the record still has logged transitions of earlier occurrences: %+v", r.Record.Timeline)
	}
}
