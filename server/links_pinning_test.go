package server

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// waitsForLock reports whether some goroutine is in a function and waits for a mutex there.
func waitsForLock(function string) bool {
	all := make([]byte, 1<<20)
	for one := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if strings.Contains(one, "[sync.Mutex.Lock") && strings.Contains(one, function+"(") {
			return true
		}
	}
	return false
}

func newAuthority(t *testing.T) *pki.Authority {
	t.Helper()
	made, err := pki.Create(t.TempDir(), "hq", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// TestPinnedRootStays checks that a root CA pinned during a reconciliation of links is not
// overwritten by the previous one.
func TestPinnedRootStays(t *testing.T) {
	// Not parallel: it inspects the goroutines of the process.
	berlin := makeNode(t, "berlin")
	berlin.call("/links", links.FunctionInvite, textArgument("name", "hq"), textArgument("role", "provider"))
	berlin.stop()
	berlin.Node = berlin.openedAt("berlin", "127.0.0.1:0") // only commits run: nobody else looks at its links
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- berlin.committer.Run(ctx) }()
	defer func() {
		cancel()
		if err := errors.Join(<-ended, berlin.Close()); err != nil {
			t.Error(err)
		}
	}()
	before, after := newAuthority(t), newAuthority(t)
	peer, l := before.ID(), berlin.peers
	link, _ := berlin.Tree().Lookup(model.MustPath("/links/hq"))
	if _, err := berlin.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Set{Target: controller.Target(&link), Settings: []store.Setting{
		{Name: links.SettingPeer, Value: model.String(peer.String())}, {Name: links.SettingRoots, Value: model.Bytes(before.Root().Raw)},
	}}}}); err != nil {
		t.Fatal(err)
	}
	l.Reconcile(t.Context())
	if !l.Pinned(peer, before.Root()) {
		t.Fatal("the first root is not pinned")
	}
	resume := l.PauseReconcile()
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.Reconcile(t.Context())
	}()
	berlin.until("links are looked at", func() bool { return waitsForLock("(*Links).Reconcile") })
	err := l.Pin(t.Context(), store.Audit{Who: "hq", Operation: "succeed", Outcome: audit.OutcomeDone}, peer, after.Root())
	resume()
	<-done
	if err != nil || !l.Pinned(peer, after.Root()) || l.Pinned(peer, before.Root()) {
		t.Errorf("the root before is pinned again: %v", err)
	}
}
