package hostile

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/pki"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/store/backup"
)

const (
	// mostGrown is how much one malicious message may raise the victim's peak memory.
	mostGrown = 64 << 20
	// everyday is how many malicious messages a short run sends beyond those needed to cover each
	// message type.
	everyday = 25
)

// aftermath is the outcome of one malicious message.
type aftermath struct {
	reason string // that the victim gave
	thrown bool   // the victim let the message be sent
	grown  int64  // growth of its peak memory in bytes
	took   time.Duration
	beside seen
}

// throw sends one malicious message, and waits until the victim has given a reason for refusing it or
// has carried on.
func (s *scene) throw(b *Bomb, other *beside) aftermath {
	s.Helper()
	before := s.settle()
	other.saw()
	began := time.Now()
	ctx, cancel := context.WithTimeout(s.Context(), 9*time.Second)
	defer cancel()
	o := aftermath{thrown: true}
	switch {
	case b.Asks == AskJoin || b.Asks == AskFetch:
		o.reason = s.invited(ctx, b)
	case b.Role() == pki.RoleConsumer:
		if err := s.consumer.Throw(ctx, b); err != nil {
			o.reason = err.Error()
		}
	default:
		o.reason, o.thrown = s.provided(ctx, cancel, b)
	}
	o.took, o.beside = time.Since(began), other.saw()
	o.grown = s.memory("VmHWM") - before
	return o
}

// invited has the victim join, or its replacement fetch a backup, with a hostile inviter's token.
func (s *scene) invited(ctx context.Context, b *Bomb) string {
	s.Helper()
	token, err := s.inviter.Invite(ctx, b)
	if err != nil {
		s.Fatal(err)
	}
	if b.Asks == AskFetch {
		key, err := backup.NewKey()
		if err != nil {
			s.Fatal(err)
		}
		_, err = server.FetchBackup(ctx, server.Fetch{Token: token, Key: key, Dir: s.TempDir()})
		return fmt.Sprint(err)
	}
	_, err = s.victim.Tree.Call(ctx, &apiv1.CallRequest{Path: "/links", Function: "join", Texts: map[string]string{"token": token, "mount": "/worse"}})
	return fmt.Sprint(err)
}

// provided has the provider send a malicious message, first triggering the request that it answers.
// It returns the victim's error, from the caller's response or the link's status.
func (s *scene) provided(ctx context.Context, cancel context.CancelFunc, b *Bomb) (reason string, thrown bool) {
	at := s.text("/links/evil-provider:last_problem_at")
	select {
	case <-s.provider.Thrown():
	default:
	}
	var came atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			_ = s.provider.Throw(ctx, b) // the victim ends the connection
			if b.Reason != "" || came.Load() || len(s.provider.Thrown()) > 0 {
				return
			}
			<-time.After(20 * time.Millisecond) // the victim has not released the previous connection yet
		}
	}()
	defer func() {
		cancel()
		<-done
	}()
	asked, began := b.Asks == Nothing, time.Now()
	for time.Since(began) < 7*time.Second {
		select {
		case <-s.provider.Thrown():
			thrown = true
			came.Store(true)
		case <-time.After(20 * time.Millisecond):
		}
		if thrown && !asked && (b.Asks == AskInspect || s.text("/links/evil-provider:state") == "up") {
			asked, reason = true, s.ask(b.Asks)
		}
		if now := s.text("/links/evil-provider:last_problem_at"); now != at {
			if problem := s.text("/links/evil-provider:last_problem"); strings.Contains(problem, Shunned) {
				at = now
			} else if !strings.Contains(reason, b.Reason) || b.Reason == "" && b.Asks == Nothing {
				reason = problem
			}
		}
		ready := thrown && asked
		if b.Asks == AskBackup {
			ready = ready && time.Since(began) > 2*time.Second
		}
		if ready && b.Reason == "" || b.Reason != "" && strings.Contains(reason, b.Reason) {
			break
		}
	}
	return reason, thrown || b.Reason != ""
}

// ask sends the victim a request that a hostile provider answers, and returns what the caller gets.
func (s *scene) ask(q Question) string {
	ctx, cancel := context.WithTimeout(s.Context(), 5*time.Second)
	defer cancel()
	var err error
	tree := s.victim.Tree
	switch q {
	case AskSet:
		_, err = tree.Set(ctx, &apiv1.SetRequest{Address: "/evil/a:note", Text: "x"})
	case AskKept:
		_, err = tree.Set(ctx, &apiv1.SetRequest{Address: "/evil/a:note", Text: "x", Until: "1s"})
	case AskCall:
		_, err = tree.Call(ctx, &apiv1.CallRequest{Path: "/evil/a", Function: "poke"})
	case AskExplain:
		_, err = tree.Call(ctx, &apiv1.CallRequest{Path: "/system", Function: "explain_right", Texts: map[string]string{"user": "admin", "address": "/evil/a:note"}})
	case AskInspect:
		_, err = tree.Call(ctx, &apiv1.CallRequest{Path: "/links/evil-provider", Function: "explain"})
	case AskSearch:
		_, err = s.victim.Events.Search(ctx, &apiv1.SearchRequest{Newest: true, Timeout: "2s"})
	case AskHistory:
		_, err = s.victim.History.History(ctx, &apiv1.HistoryRequest{Address: "/evil/a:load"})
	case AskAuthors:
		return s.logged(ctx, "more authors")
	case AskCount:
		_, err = s.victim.Events.Count(ctx, &apiv1.CountRequest{By: "source", Timeout: "2s"})
	default:
		return ""
	}
	if err != nil {
		return err.Error()
	}
	return "done"
}

// sweep has the provider remove everything that it sent.
func (s *scene) sweep() {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 9*time.Second)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			_ = s.provider.Throw(ctx, Sweep()) // the victim ends the connection, or did not hear it
		}
	}()
	s.until("what the hostile provider told is gone", 9*time.Second, func() bool { return s.text("/mounts/evil-provider:state") == "withdrawn" })
	cancel()
	<-done
}

// sentAll checks that every link message type, and every field of their oneofs, was really sent.
func (s *scene) sentAll() {
	s.Helper()
	sent := map[string]bool{}
	for _, name := range slices.Concat(s.provider.Sent(), s.consumer.Sent(), s.inviter.Sent()) {
		sent[name] = true
	}
	for _, name := range Wanted() {
		if !sent[name] {
			s.Errorf("no bomb sent a %s", name)
		}
	}
}

// drawn picks just enough malicious messages to cover each message type, plus a few more, in their
// usual order.
func drawn(rng *rand.Rand) (some []*Bomb) {
	all := Bombs()
	left := map[string]bool{}
	for _, name := range Wanted() {
		left[name] = true
	}
	hits := func(b *Bomb) (n int) {
		for _, aim := range b.Aims {
			if left[aim] {
				n++
			}
		}
		return n
	}
	shuffled := slices.Clone(all)
	rng.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	take := func(b *Bomb) {
		some = append(some, b)
		for _, aim := range b.Aims {
			delete(left, aim)
		}
		shuffled = slices.DeleteFunc(shuffled, func(other *Bomb) bool { return other == b })
	}
	for len(left) > 0 {
		take(slices.MaxFunc(shuffled, func(a, b *Bomb) int { return hits(a) - hits(b) }))
	}
	for _, b := range slices.Clone(shuffled[:min(everyday, len(shuffled))]) {
		take(b)
	}
	slices.SortFunc(some, func(a, b *Bomb) int { return slices.Index(all, a) - slices.Index(all, b) })
	return some
}

// chosen returns this run's malicious messages: all in a full run, the one that BOMB names, or else a
// seeded sample.
func chosen(t *testing.T) []*Bomb {
	t.Helper()
	if full() {
		Within = 3 * time.Second
	}
	if only := os.Getenv("BOMB"); only != "" {
		return slices.DeleteFunc(Bombs(), func(b *Bomb) bool { return b.Name != only })
	}
	if full() || os.Getenv("AIMS") != "" {
		return Bombs()
	}
	return drawn(seedtest.Rand(t))
}

// Admitted peers that send invalid messages are refused with a reason and at little memory cost,
// while the API and the honest peer's link keep working. Nothing outside their mounts changes. A
// short run sends a sample of the messages, and TRIALS=full all.
func TestHostilePeers(t *testing.T) {
	needs.Time(t)
	bombs := chosen(t)
	s := besiege(t)
	own, other := s.own(), s.lookOn()
	for _, b := range bombs {
		o := s.throw(b, other)
		if !o.thrown || !strings.Contains(o.reason, b.Reason) { // the last report may still be about the previous connection
			t.Logf("again: %s: %.200q", b.Name, o.reason)
			o = s.throw(b, other)
		}
		t.Logf("%-9s %-32s %6.1f MiB %8s  others %6s  %s", b.Role(), b.Name, float64(o.grown)/(1<<20), o.took.Round(time.Millisecond), o.beside.slowest.Round(time.Millisecond), plain(o.reason))
		if !o.thrown {
			t.Errorf("%s: the victim did not let it be thrown: %.300q", b.Name, o.reason)
		} else if !strings.Contains(o.reason, b.Reason) {
			t.Errorf("%s: the victim says %.300q, want %q", b.Name, o.reason, b.Reason)
		}
		if o.grown > mostGrown {
			t.Errorf("%s: the victim's memory grew by %d MiB", b.Name, o.grown>>20)
		}
		if broken := o.beside.broken(); broken != "" {
			t.Errorf("%s: beside it %s", b.Name, broken)
		}
		if b.Role() == pki.RoleProvider && b.Asks != AskJoin && b.Asks != AskFetch {
			s.sweep()
		}
	}
	if len(bombs) > 1 {
		s.sentAll()
	}
	if now := s.own(); !slices.Equal(now, own) {
		t.Errorf("the victim's own tree is\n%s\nit was\n%s", strings.Join(now, "\n"), strings.Join(own, "\n"))
	}
}

// plain returns the start of a reason, without control characters.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '.'
		}
		return r
	}, text[:min(len(text), 100)])
}
