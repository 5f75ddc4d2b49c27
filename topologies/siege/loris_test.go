package siege

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/topologies"
)

// slow configures a child process that holds slow connections. They stand for other machines: ten
// thousand of them in the honest clients' process would slow those down regardless of the node.
type slow struct {
	API, Links string
	Sources    []string
	Count      int
	Lasts      time.Duration
}

// slowness is that process's final report.
type slowness struct {
	Held      int // open at once, after a third of the time
	Sent, Cut uint64
}

// loris runs such a process.
func loris(order string) error {
	var o slow
	if err := json.Unmarshal([]byte(order), &o); err != nil {
		return err
	}
	if err := topologies.StandAside(); err != nil {
		return err
	}
	target := &Target{API: o.API, Links: o.Links, Sources: o.Sources}
	api, links := &Loris{Target: target, Count: o.Count / 2}, &Loris{Target: target, Count: o.Count / 2, Links: true}
	ctx, cancel := context.WithTimeout(context.Background(), o.Lasts)
	defer cancel()
	var work sync.WaitGroup
	work.Go(func() { api.Run(ctx) })
	work.Go(func() { links.Run(ctx) })
	pause(ctx, o.Lasts/3)
	said := slowness{Held: api.Held() + links.Held()}
	work.Wait()
	said.Sent, said.Cut = target.Sent.Load(), target.Cut.Load()
	return json.NewEncoder(os.Stdout).Encode(said)
}

// beslow has a child process hold the given number of connections to a target, for a duration or
// until ctx ends.
func beslow(ctx context.Context, target *Target, count int, lasts time.Duration) (said slowness, err error) {
	self, err := os.Executable()
	if err != nil {
		return said, err
	}
	order, err := json.Marshal(slow{target.API, target.Links, target.Sources, count, lasts})
	if err != nil {
		return said, err
	}
	command := exec.CommandContext(ctx, self, "loris", string(order))
	command.Stderr = os.Stderr
	out, err := command.Output()
	if err != nil {
		return said, err
	}
	return said, json.Unmarshal(out, &said)
}

// Thousands of useless connections arrive at both listeners from a few addresses: silent, trickling a
// greeting, stalled in the handshake, trickling a header or a body, and idle. The node must stay
// small and responsive, an honest link must stay up, a cut one must reconnect, and users must be able
// to log in. With all of them open and a peer suspended, the node must stop within ten seconds.
func TestSlowLoris(t *testing.T) {
	needs.Time(t)
	scene := besiege(t)
	count, lasts := 400, 3*time.Second
	if full() {
		count, lasts = 10_000, time.Minute
	}
	scene.warm(t)
	for _, from := range [][]string{{"127.66.0.1"}, scene.Target.Sources} {
		target := &Target{API: scene.Target.API, Links: scene.Target.Links, Sources: from}
		var said slowness
		var failed error
		f, err := Measure(t.Context(), scene.PID, lasts, scene.Honest(), target, fmt.Sprintf("%d slow connections from %d addresses", count, len(from)), func(context.Context, *Target) {
			said, failed = beslow(t.Context(), target, count, lasts)
		})
		if err != nil {
			t.Fatal(err)
		}
		if failed != nil {
			t.Fatal(failed)
		}
		f.Sent, f.Cut = said.Sent, said.Cut
		t.Logf("%s; %d open at once at the attacker", f, said.Held)
		if broken := f.Broken(MostCores); broken != "" {
			t.Error(broken)
		}
	}
	stop(t, scene, count)
}

// stop stops the node while slow connections are open and its honest peer is suspended.
func stop(t *testing.T, scene *Scene, count int) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	work.Go(func() { _, _ = beslow(ctx, scene.Target, count, time.Minute) }) // it is killed
	friend := 0
	status, err := scene.Network.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range status.Rows {
		if row.Node == "friend" {
			friend = row.PID
		}
	}
	if err := syscall.Kill(friend, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Kill(friend, syscall.SIGCONT) }()
	pause(ctx, time.Second)
	began := time.Now()
	if err := syscall.Kill(scene.PID, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for {
		if raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", scene.PID)); err != nil || strings.Contains(string(raw), ") Z ") {
			break
		}
		if time.Since(began) > 10*time.Second {
			t.Fatal("with slow connections open and a peer that stands still the node does not stop within 10 s")
		}
		pause(ctx, 10*time.Millisecond)
	}
	t.Logf("stopped within %s", time.Since(began).Round(time.Millisecond))
}
