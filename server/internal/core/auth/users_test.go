package auth

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestPasswords(t *testing.T) {
	p := NewPasswords()
	hash, err := p.Hash(t.Context(), "correct horse")
	if err != nil || !strings.HasPrefix(hash, "$argon2id$v=19$m=19456,t=2,p=1$") {
		t.Fatal(hash, err)
	}
	if again, _ := p.Hash(t.Context(), "correct horse"); again == hash {
		t.Error("two hashes of one password are the same")
	}
	for password, want := range map[string]bool{"correct horse": true, "correct horsf": false, "": false, strings.Repeat("x", 1000): false} {
		if good, err := p.verify(t.Context(), hash, password); good != want || err != nil {
			t.Errorf("%.20q: %v, %v", password, good, err)
		}
	}
	if good, err := p.verify(t.Context(), "", "correct horse"); good || err != nil {
		t.Errorf("nobody's password is right: %v, %v", good, err)
	}
	for _, damaged := range []string{
		"x", "$argon2id$v=19$m=19456,t=2,p=1$AAAA", "$argon2id$v=18$m=19456,t=2,p=1$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAA",
		"$argon2id$v=19$m=99999999,t=2,p=1$AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAA", strings.Replace(hash, "t=2", "t=0", 1),
	} {
		if good, err := p.verify(t.Context(), damaged, "correct horse"); good || model.KindOf(err) != model.KindCorrupt {
			t.Errorf("%s: %v, %v", damaged, good, err)
		}
	}
	for _, short := range []string{"", "123456789", strings.Repeat("x", 257)} {
		if _, err := p.Hash(t.Context(), short); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%d bytes: %v", len(short), err)
		}
	}
}

func TestDrawPassword(t *testing.T) {
	seen := map[string]bool{}
	for range 1000 {
		p := DrawPassword()
		if len(p) != 20 || strings.ContainsAny(p, "il01o") || seen[p] {
			t.Fatal(p)
		}
		seen[p] = true
	}
}

// TestLockout: five tries in fifteen minutes, also when they are made at the same time; fifty from one address, whatever the names are.
func TestLockout(t *testing.T) {
	needs.Time(t)
	synctest.Test(t, func(t *testing.T) {
		l := &lockout{now: time.Now}
		var allowed atomic.Int32
		var group sync.WaitGroup
		for i := range 200 {
			group.Go(func() {
				if l.Begin("alice", fmt.Sprintf("10.0.0.%d:4711", i%50)) == nil {
					allowed.Add(1)
				}
			})
		}
		group.Wait()
		if allowed.Load() != MostTries {
			t.Errorf("%d tries were allowed", allowed.Load())
		}
		if err := l.Begin("bob", "10.0.0.1:1"); err != nil {
			t.Error("somebody else is locked too:", err)
		}
		time.Sleep(lockoutWindow - time.Second)
		if model.KindOf(l.Begin("alice", "10.0.0.1:1")) != model.KindExhausted {
			t.Error("it is over too early")
		}
		time.Sleep(time.Second)
		if err := l.Begin("alice", "10.0.0.1:1"); err != nil {
			t.Error("it is never over:", err)
		}
		l.succeeded("alice", "10.0.0.1:1")
		for range MostTries {
			if err := l.Begin("alice", "10.0.0.1:1"); err != nil {
				t.Error("whoever knows the password is locked out:", err)
			}
		}
		if locks := l.Locks(); len(locks) != 1 || locks[0].What != "alice" || !locks[0].name || locks[0].tries != MostTries {
			t.Errorf("locked: %v", locks)
		}
		if !l.unlock("alice") || l.unlock("alice") || l.Begin("alice", "10.0.0.1:1") != nil {
			t.Error("it is not unlocked")
		}
		for i := range maxTracked + 20 {
			address := fmt.Sprintf("10.%d.%d.%d:1", 1+i/65536, i/256%256, i%256)
			_ = l.Begin(fmt.Sprintf("name-%d", i), address)
			_ = l.Begin(fmt.Sprintf("no name %d", i), address)
		}
		if len(l.names) > maxTracked+1 || len(l.sources) > maxTracked+1 {
			t.Errorf("%d names and %d addresses are remembered", len(l.names), len(l.sources))
		}
	})
}

// TestLockoutOfSource: one address tries fifty times, under however many names, and the names that it did not get to stay free.
func TestLockoutOfSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &lockout{now: time.Now}
		var allowed atomic.Int32
		var group sync.WaitGroup
		for i := range 500 {
			group.Go(func() {
				if l.Begin(fmt.Sprintf("name-%d", i%100), fmt.Sprintf("[2001:db8:0:1::%x]:%d", i, 1000+i)) == nil {
					allowed.Add(1)
				}
			})
		}
		group.Wait()
		if allowed.Load() != MostTriesOfSource {
			t.Errorf("%d tries were allowed", allowed.Load())
		}
		locked := 0
		for i := range 100 {
			if l.Begin(fmt.Sprintf("name-%d", i), "[2001:db8:0:2::1]:1") != nil {
				locked++
			}
		}
		if locked > MostTriesOfSource { // the second address is locked after its own fifty
			t.Errorf("%d names are locked", locked)
		}
		if locks := l.Locks(); len(locks) != 2 || locks[0].What != "2001:db8:0:1::/64" || locks[0].name {
			t.Errorf("locked: %v", locks)
		}
		// Whoever knows the password counts as no try.
		for range 3 * MostTriesOfSource {
			if l.Begin("alice", "192.0.2.1:1") != nil {
				t.Fatal("right passwords lock an address")
			}
			l.succeeded("alice", "192.0.2.1:1")
		}
	})
}

// TestPasswordsWaitInLine: no more than two at once, and a bounded number waits.
func TestPasswordsWaitInLine(t *testing.T) {
	p := NewPasswords()
	var leave []func()
	for range cap(p.working) {
		l, err := p.enter(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		leave = append(leave, l)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.enter(gone); err == nil {
		t.Error("a third one came in")
	}
	for range cap(p.waiting) {
		p.waiting <- struct{}{}
	}
	if _, err := p.enter(t.Context()); model.KindOf(err) != model.KindExhausted {
		t.Error(err)
	}
	for _, l := range leave {
		l()
	}
}
