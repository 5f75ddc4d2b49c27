package siege

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/server"
)

// TestMain runs a node, or slow connections, where the test's program was started for that.
func TestMain(m *testing.M) {
	roles := map[string]func(string) error{"serve": serve, "loris": loris}
	if len(os.Args) == 3 && roles[os.Args[1]] != nil {
		if err := roles[os.Args[1]](os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func serve(config string) error {
	file, err := server.LoadFile(config)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	node, err := server.New(ctx, server.Config{File: file, Logger: server.NewLogger(file.Log, file.Name)})
	if err != nil {
		return err
	}
	return node.Run(ctx)
}

// full reports whether to run at full size, as before a release.
func full() bool { return os.Getenv("TRIALS") == "full" }

// logs shows the end of each node's log.
func logs(t *testing.T, dir string) {
	files, _ := filepath.Glob(filepath.Join(dir, "nodes", "*", "node.log"))
	for _, file := range files {
		if out, err := exec.Command("tail", "-n", "15", file).Output(); err == nil {
			t.Logf("%s:\n%s", filepath.Base(filepath.Dir(file)), out)
		}
	}
}

func besiege(t *testing.T) *Scene {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	scene, err := Prepare(t.Context(), dir, func(config string) []string { return []string{self, "serve", config} })
	if err != nil {
		logs(t, filepath.Join(dir, "network"))
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			logs(t, scene.Network.Dir())
		}
		if err := scene.End(); err != nil {
			t.Error(err)
		}
	})
	return scene
}

// Attacks by unauthenticated clients, by users with a token and by a linked node cost the node at
// most one CPU and 64 MiB, while honest users and links are still served. A short run combines each
// attacker's attacks for two seconds and only logs the CPU cost. With TRIALS=full, each runs alone
// for ten.
func TestSiege(t *testing.T) {
	needs.Time(t)
	scene := besiege(t)
	cores, only := MostCores, os.Getenv("SIEGE")
	attacks := slices.DeleteFunc(Attacks(), func(a Attack) bool { return !strings.Contains(a.String(), only) })
	lasts := 10 * time.Second
	if !full() {
		attacks, lasts, cores = together(attacks), 2*time.Second, 0 // twenty attackers may cost more than one may
		scene.Target.Connections = 1
	}
	scene.warm(t)
	for _, a := range attacks {
		f, err := Measure(t.Context(), scene.PID, lasts, scene.Honest(), scene.Target, a.String(), a.Run)
		if err != nil {
			t.Fatal(err)
		}
		t.Log(f.String())
		if broken := f.Broken(cores); broken != "" {
			t.Errorf("%s: %s", a, broken)
		}
	}
}

// warm lets the honest clients allocate their memory first, so that it is not charged to an attack.
func (s *Scene) warm(t *testing.T) {
	t.Helper()
	f, err := Measure(t.Context(), s.PID, time.Second, s.Honest(), s.Target, "nothing", func(ctx context.Context, _ *Target) { <-ctx.Done() })
	if err != nil {
		t.Fatal(err)
	}
	t.Log(f.String())
}

// together combines all attacks by one attacker on one listener.
func together(all []Attack) []Attack {
	var groups []Attack
	for len(all) > 0 {
		of := all[0]
		var runs []func(context.Context, *Target)
		all = slices.DeleteFunc(slices.Clone(all), func(a Attack) bool {
			same := a.Who == of.Who && a.Door == of.Door
			if same {
				runs = append(runs, a.Run)
			}
			return same
		})
		groups = append(groups, Attack{Name: fmt.Sprintf("all %d attacks", len(runs)), Who: of.Who, Door: of.Door, Run: func(ctx context.Context, t *Target) {
			var work sync.WaitGroup
			for _, run := range runs {
				work.Go(func() { run(ctx, t) })
			}
			work.Wait()
		}})
	}
	return groups
}
