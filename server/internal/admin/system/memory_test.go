package system

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/doctor"
	"banyan/internal/sys/memlimit"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

func needing(percent int64) memlimit.Status {
	return memlimit.Status{Source: memlimit.SourceCgroup, Limit: 200 << 20, Allowed: 200 << 20, Used: percent * 2 << 20, Needed: percent * 2 << 20}
}

func watchIn(t *testing.T, dir string) *MemoryWatch {
	w := WatchMemory(dir, hclog.NewNullLogger())
	t.Cleanup(w.Close)
	return w
}

func TestMemoryShortage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchIn(t, "")
		for i, step := range []struct {
			percent int64
			lasts   time.Duration
			says    string
			state   doctor.State
		}{
			{79, time.Hour, "", doctor.OK},
			{84, 50 * time.Second, "", doctor.OK}, // a peak
			{79, time.Second, "", doctor.OK},
			{80, 50 * time.Second, "", doctor.OK},
			{80, 20 * time.Second, "it needs 160 MiB of 200 MiB (cgroup); " + memoryHint, doctor.Warning},
			{75, time.Hour, "it needs 160 MiB", doctor.Warning}, // the text stays as it is
			{95, time.Second, "it needs 190 MiB", doctor.Failed},
			{74, 4 * time.Minute, "it needs 190 MiB", doctor.Warning}, // a dip
			{74, time.Minute, "", doctor.OK},
			{85, time.Second, "it needs 170 MiB", doctor.Failed},
		} {
			for range step.lasts / time.Second {
				w.Observe(needing(step.percent))
				time.Sleep(time.Second)
			}

			says := w.values()[variableMemoryProblem].Text()
			if !strings.HasPrefix(says, step.says) || (says == "") != (step.says == "") || doctor.Worst(w.findings()) != step.state {
				t.Errorf("step %d: %q, %v", i, says, w.findings())
			}
		}

		w.Observe(memlimit.Status{Source: memlimit.SourceCgroup, Limit: 1 << 30, Allowed: 1 << 30, Needed: 170 << 20})
		if says := w.values()[variableMemoryProblem].Text(); says != "" {
			t.Errorf("with more memory: %q", says)
		}
	})
}

func TestMemoryOfOtherProcessesIsNamed(t *testing.T) {
	s := memlimit.Status{Source: memlimit.SourceMachine, Limit: 240 << 20, Allowed: 180 << 20, Needed: 160 << 20}
	if got, want := describeMemory(s), "160 MiB of 240 MiB (physical RAM), of which other processes have 60 MiB"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestKillForLackOfMemory(t *testing.T) {
	garbage := needing(60)
	garbage.Used = 199 << 20
	for name, c := range map[string]struct {
		seen  []memlimit.Status
		stops bool
		says  string
	}{
		"killed when short":       {[]memlimit.Status{needing(80), needing(95)}, false, "it last needed 190 MiB of 200 MiB (cgroup)"},
		"killed in a burst":       {[]memlimit.Status{garbage}, false, "it last needed 120 MiB"},
		"killed with room":        {[]memlimit.Status{needing(79)}, false, ""},
		"killed after a shortage": {[]memlimit.Status{needing(95), needing(60)}, false, ""},
		"stopped when short":      {[]memlimit.Status{needing(95)}, true, ""},
	} {
		dir := t.TempDir()
		first := watchIn(t, dir)
		for _, s := range c.seen {
			first.Observe(s)
		}
		if c.stops {
			first.Close()
			first.Observe(needing(99))
		}

		says := watchIn(t, dir).values()[variableMemoryKilled].Text()
		if !strings.HasPrefix(says, c.says) || (says == "") != (c.says == "") {
			t.Errorf("%s: %q", name, says)
		}
	}
}

func TestStartsAfterAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, killMarkerFile), nil, 0o600); err != nil { // cut short by the kill
			t.Fatal(err)
		}
		watchIn(t, dir).Observe(needing(30)) // this run is killed too, before it sees that coming

		w := watchIn(t, dir)
		w.Observe(needing(30))
		if doctor.Worst(w.findings()) != doctor.Failed || delayOfDevices(t, w) != devicesWaitAfterKill {
			t.Errorf("after the second kill: %v", w.findings())
		}

		time.Sleep(killReportedFor)
		w.Observe(needing(30))
		if doctor.Worst(w.findings()) != doctor.OK || delayOfDevices(t, watchIn(t, dir)) != 0 {
			t.Errorf("long after it: %v", w.findings())
		}
	})
}

func delayOfDevices(t *testing.T, w *MemoryWatch) (delay time.Duration) {
	began := time.Now()
	devices := controller.Module{Tasks: []controller.Task{{Run: func(context.Context) error {
		delay = time.Since(began)
		return nil
	}}}}
	if err := w.DelayAfterKill(devices).Tasks[0].Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return delay
}
