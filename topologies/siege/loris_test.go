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

	"banyan/internal/needs"
	"banyan/topologies"
)

// slow is what a process with slow connections is told: they stand for other machines, and ten thousand of them in the same process as the honest people
// would make these wait for each other and not for the node.
type slow struct {
	API, Links string
	Sources    []string
	Count      int
	Lasts      time.Duration
}

// slowness is what it says at its end.
type slowness struct {
	Held      int // open at once, after a third of the time
	Sent, Cut uint64
}

// loris is such a process.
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

// beslow lets a process hold so many connections to a target until they were held for long enough, or ctx ends.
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

// Thousands of connections that come to nothing, at both doors and from a few addresses, in turn silent, dripping a greeting, half through the handshake,
// dripping a header, dripping a body, and idle: the node stays small and quick, the link of a friend stays up, one that was cut comes back, people log in. And
// with all of them open, and a peer that stands still, it stops within ten seconds.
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

// stop ends the node while slow connections are open and its friend stands still.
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
