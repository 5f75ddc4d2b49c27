package memlimit

import (
	"math"
	"runtime"
	"testing"
)

// probe has 100 MiB alive, 20 of the runtime's overhead, 50 of garbage and 10 outside Go.
var probe = usage{own: 180 * mib, runtime: 170 * mib, reclaimable: 50 * mib, live: 100 * mib}

func TestBudget(t *testing.T) {
	for name, c := range map[string]struct {
		limits        []limit
		source        string
		allowed, soft int64 // MiB
	}{
		"a setting":                    {[]limit{{SourceSetting, 256 * mib, 0}}, SourceSetting, 256, 194},
		"a cgroup is the same":         {[]limit{{SourceCgroup, 256 * mib, probe.own}}, SourceCgroup, 256, 194},
		"a setting above the cgroup's": {[]limit{{SourceSetting, 512 * mib, 0}, {SourceCgroup, 256 * mib, probe.own}}, SourceCgroup, 256, 194},
		"others use a larger limit":    {[]limit{{SourceCgroup, 256 * mib, probe.own}, {SourceMachine, 500 * mib, probe.own + 260*mib}}, SourceMachine, 240, 178},
		"a large limit":                {[]limit{{SourceCgroup, 2000 * mib, probe.own}}, SourceCgroup, 2000, 1858},
		"the collector keeps room":     {[]limit{{SourceCgroup, 160 * mib, probe.own}}, SourceCgroup, 160, 134},
	} {
		s, soft := budget(c.limits, probe)
		if s.Source != c.source || s.Allowed != c.allowed*mib || soft != c.soft*mib {
			t.Errorf("%s: %+v, and a soft limit of %d MiB", name, s, soft/mib)
		}
		if s.Needed != 162*mib || s.Used != 212*mib || s.AtLimit() != (c.allowed == 160) {
			t.Errorf("%s: %+v, at the limit: %t", name, s, s.AtLimit())
		}
	}
}

func TestKeeperFollowsChanges(t *testing.T) {
	root := system(map[string]string{
		"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "", "proc/self/status": "",
	})
	var soft int64
	k := &limiter{detector: newDetector(root), setSoft: func(to int64) int64 { soft = to; return 0 }}

	for _, step := range []struct {
		what, most, status   string
		soft, size, declared int64
	}{
		{"at first", "268435456", "RssAnon:\t184320 kB\nRssFile:\t90000 kB\n", 194 * mib, 256 * mib, 256 * mib / 10 * 9},
		{"SQLite grows", "268435456", "RssAnon:\t204800 kB\n", 174 * mib, 256 * mib, 256 * mib / 10 * 9},
		{"the limit is raised", "314572800", "RssAnon:\t204800 kB\n", 218 * mib, 300 * mib, 270 * mib},
		{"the limit is lifted", "max", "RssAnon:\t204800 kB\n", math.MaxInt64, 0, math.MaxInt64},
	} {
		root["sys/fs/cgroup/memory.max"].Data = []byte(step.most)
		root["proc/self/status"].Data = []byte(step.status)
		k.update(func(own int64) usage {
			u := probe
			u.own = own
			return u
		})
		if soft != step.soft || k.size.Load() != step.size || k.declared.Load() != step.declared {
			t.Errorf("%s: soft limit %d, size %d, declared %d", step.what, soft, k.size.Load(), k.declared.Load())
		}
	}
}

func TestDetectedLimitIsNotDeclared(t *testing.T) {
	root := system(map[string]string{"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.high": "268435456"})
	k := &limiter{detector: newDetector(root), setSoft: func(int64) int64 { return 0 }}
	k.update(func(int64) usage { return probe })
	if k.size.Load() != 256*mib || k.declared.Load() != math.MaxInt64 {
		t.Errorf("under memory.high, the size is %d and %d is declared", k.size.Load(), k.declared.Load())
	}
}

func TestSoftLimitIsNoHardLimit(t *testing.T) {
	for name, c := range map[string]struct {
		settings             Settings
		soft, size, declared int64
		source               string
	}{
		"far below what is needed": {Settings{Runtime: 64 * mib}, 64 * mib, 0, 64 * mib, ""},
		"below a hard limit":       {Settings{Runtime: 100 * mib, Process: 256 * mib}, 100 * mib, 256 * mib, 100 * mib, SourceSetting},
		"above a hard limit":       {Settings{Runtime: 512 * mib, Process: 256 * mib}, 194 * mib, 256 * mib, 512 * mib, SourceSetting},
		"only a hard limit":        {Settings{Process: 256 * mib}, 194 * mib, 256 * mib, 256 * mib / 10 * 9, SourceSetting},
	} {
		var soft int64
		k := &limiter{detector: newDetector(system(nil)), settings: c.settings, setSoft: func(to int64) int64 { soft = to; return 0 }}
		s, _ := k.update(func(int64) usage { return probe })
		if soft != c.soft || k.size.Load() != c.size || k.declared.Load() != c.declared {
			t.Errorf("%s: soft limit %d, size %d, declared %d", name, soft, k.size.Load(), k.declared.Load())
		}
		if s.Source != c.source || s.Limit != c.size || s.AtLimit() {
			t.Errorf("%s: the status is %+v", name, s)
		}
	}
}

func TestGarbageIsNotNeeded(t *testing.T) {
	needed := func() int64 {
		runtime.GC()
		s, _ := budget([]limit{{SourceSetting, 1 << 30, 0}}, readUsage(0))
		return s.Needed
	}

	before := needed()
	held := make([]byte, 64*mib)
	during := needed()
	runtime.KeepAlive(held)
	if after := needed(); during < before+60*mib || after > before+8*mib {
		t.Errorf("%d MiB are needed before, %d with 64 more, and %d after", before/mib, during/mib, after/mib)
	}
}
