package router

import (
	"maps"
	"math/rand/v2"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// courseWorld is an owner, the network to it, and the disk of the node where the request was made, without any of the node's code: what TestCourses
// drives a course through.
type courseWorld struct {
	random  *rand.Rand
	owner   ownerState
	kept    []ownerState // states that the owner may be put back to
	effects int
	disk    sendState
	refuse  bool // a node on the way refuses from now on
	denies  bool // the owner does not want it
	broke   bool // the owner was put back to a state between saying that it is not done and doing it: nobody can notice that
}

type ownerState struct {
	epoch    uint64
	revision uint64
	begins   map[uint64]uint64 // first revision by epoch
	started  bool
	done     bool
}

func (s ownerState) clone() ownerState {
	begins := map[uint64]uint64{}
	maps.Copy(begins, s.begins)
	s.begins = begins
	return s
}

func (w *courseWorld) restart() {
	w.owner.epoch = w.random.Uint64()
	w.owner.revision++
	w.owner.begins[w.owner.epoch] = w.owner.revision
}

func (w *courseWorld) position() model.Position {
	return model.Position{Epoch: model.Epoch{Ordinal: 1, Random: w.owner.epoch}, Number: w.owner.revision}
}

// holds is model.Chain.Holds, over.
func (w *courseWorld) holds(p model.Position) bool {
	first, there := w.owner.begins[p.Epoch.Random]
	if !there || p.Number < first {
		return false
	}
	for _, next := range w.owner.begins {
		if next > first && p.Number >= next {
			return false
		}
	}
	return true
}

// atOwner is what the owner answers.
func (w *courseWorld) atOwner(owner model.Position, look bool) *attemptResult {
	switch {
	case w.owner.done:
		return &attemptResult{fate: model.FateDone, leftNode: true}
	case w.owner.started:
		return &attemptResult{fate: model.FateUnknown, leftNode: true}
	case !owner.IsZero() && !w.holds(owner):
		return &attemptResult{fate: model.FateUnknown, leftNode: true}
	case look || owner.Epoch.Random != w.owner.epoch:
		return &attemptResult{fate: model.FatePending, owner: w.position(), leftNode: true}
	case w.denies:
		return &attemptResult{fate: model.FateFailed, err: model.Errorf(model.KindDenied, "no"), leftNode: true}
	}
	w.owner.started, w.owner.revision = true, w.owner.revision+1
	if w.random.IntN(6) == 0 { // killed before the effect
		w.restart()
		return lost()
	}
	w.effects++
	if w.random.IntN(6) == 0 { // killed after it
		w.restart()
		return lost()
	}
	w.owner.done, w.owner.revision = true, w.owner.revision+1
	return &attemptResult{fate: model.FateDone, leftNode: true}
}

func lost() *attemptResult {
	return &attemptResult{leftNode: true, broken: true, err: model.Errorf(model.KindUnavailable, "the connection ended")}
}

// over the network: there, lost on the way, refused or lost on the way back.
func (w *courseWorld) over(owner model.Position, look bool) *attemptResult {
	switch w.random.IntN(8) {
	case 0:
		return &attemptResult{err: model.Errorf(model.KindUnavailable, "the link is down")}
	case 1:
		return &attemptResult{fate: model.FatePending, leftNode: true, err: model.Errorf(model.KindUnavailable, "the next link is down")}
	case 2:
		return lost()
	}
	if w.refuse {
		return &attemptResult{leftNode: true, err: model.Errorf(model.KindDenied, "denied on the way")}
	}
	answer := w.atOwner(owner, look)
	if w.random.IntN(5) == 0 {
		return lost()
	}
	return answer
}

// disturb does something to the owner or to the node where the request was made.
func (w *courseWorld) disturb(now sendState) sendState {
	switch w.random.IntN(12) {
	case 0:
		w.restart()
	case 1:
		w.kept = append(w.kept, w.owner.clone())
		w.owner.revision++ // something else is committed after it
	case 2:
		if len(w.kept) > 0 && w.random.IntN(3) == 0 {
			back := w.kept[w.random.IntN(len(w.kept))].clone()
			w.broke = w.broke || w.effects > 0 && !back.started && back.revision >= now.owner.Number
			w.owner = back
			w.restart()
		}
	case 3:
		return w.disk // the node is killed
	case 4:
		w.refuse = w.random.IntN(4) == 0
	}
	return now
}

// TestCourses takes requests through networks and owners that lose, die, are put back and refuse. Whatever happens the effect comes once at most, and the
// fate says what became of it.
func TestCourses(t *testing.T) {
	seed := seedtest.Seed(t)
	fates := map[model.Fate]int{}
	for walk := range 20_000 {
		random := rand.New(rand.NewPCG(seed, uint64(walk)))
		w := &courseWorld{random: random, denies: random.IntN(6) == 0, owner: ownerState{begins: map[uint64]uint64{}}}
		w.restart()
		c := sendState{fate: model.FatePending}
		w.disk = c
		patience := 1 + random.IntN(12)
		for !c.fate.Ended() {
			patience--
			if patience < 0 {
				c = c.afterDeadline()
				break
			}
			c = w.disturb(c)
			c = walkOn(w, c)
		}
		fates[c.fate]++
		if w.broke {
			continue
		}
		switch {
		case w.effects > 1:
			t.Fatalf("seed %d, walk %d: done %d times", seed, walk, w.effects)
		case c.fate == model.FateDone && w.effects != 1:
			t.Fatalf("seed %d, walk %d: done, %d times", seed, walk, w.effects)
		case (c.fate == model.FateFailed || c.fate == model.FateExpired) && w.effects != 0:
			t.Fatalf("seed %d, walk %d: %s, and done", seed, walk, c.fate)
		case c.fate == model.FateUnknown && c.attempts == 0:
			t.Fatalf("seed %d, walk %d: unknown, and never sent", seed, walk)
		}
	}
	t.Log(fates)
	for fate := model.FateDone; fate <= model.FateUnknown; fate++ {
		if fates[fate] < 100 {
			t.Errorf("%s came out %d times: this proves nothing", fate, fates[fate])
		}
	}
}

// walkOn is one try, as requestQueue.Try makes it.
func walkOn(w *courseWorld, c sendState) sendState {
	c, next := c.afterLookup(w.over(c.owner, true))
	if next != actionSend {
		return w.keep(c, next)
	}
	c = c.beforeSend()
	w.disk = c
	if w.random.IntN(8) == 0 {
		return c // killed before it was sent
	}
	if c = w.disturb(c); c.fate != model.FateSent {
		return c
	}
	c, next = c.afterSend(w.over(c.owner, false))
	if w.random.IntN(8) == 0 {
		return w.disk // killed before the answer was kept
	}
	return w.keep(c, next)
}

func (w *courseWorld) keep(c sendState, next nextAction) sendState {
	if next == actionEnd || c.fate != w.disk.fate || c.doubt != w.disk.doubt {
		w.disk = c
	}
	return c
}
