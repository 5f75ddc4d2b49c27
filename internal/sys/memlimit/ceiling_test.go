package memlimit

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestCeilingIncludesSwapSpaceThatTheProcessMayUse(t *testing.T) {
	const swap = "SwapFree: 102400 kB\n"
	for name, c := range map[string]struct {
		meminfo, swapMax string
		setting, want    int64 // MiB
	}{
		"no swap space":         {"", "max", 0, 219},
		"all of it":             {swap, "max", 0, 319},
		"the cgroup has none":   {swap, "0", 0, 219},
		"the cgroup has some":   {swap, "10485760", 0, 229},
		"the setting is strict": {swap, "max", 256, 219},
	} {
		k := &limiter{settings: Settings{Process: c.setting * mib}, detector: newDetector(system(map[string]string{
			"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/\n", "proc/meminfo": c.meminfo,
			"sys/fs/cgroup/memory.max": "268435456", "sys/fs/cgroup/memory.swap.max": c.swapMax,
		}))}
		k.update(func(int64) usage { return probe })
		if got := k.maxOwn.Load(); got != c.want*mib {
			t.Errorf("%s: %d MiB", name, got/mib)
		}
	}

	v1 := newDetector(system(map[string]string{
		"proc/self/mountinfo": mountV1, "proc/self/cgroup": "4:memory:/\n", "proc/meminfo": swap,
		"sys/fs/cgroup/memory/memory.stat": "hierarchical_memory_limit 1000\nhierarchical_memsw_limit 1500\n",
	}))
	if got := v1.swap(0); got != 500 {
		t.Errorf("cgroup v1 allows %d bytes of swap space", got)
	}
}

func TestCeilingRisesOnlyWithALastingNeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := &limiter{settings: Settings{Process: 256 * mib}, detector: newDetector(system(nil))}
		after := func(seconds int, u usage) int64 {
			for range seconds {
				time.Sleep(time.Second)
				k.update(func(int64) usage { return u })
			}
			return k.maxOwn.Load() / mib
		}

		full := usage{own: 300 * mib, runtime: 300 * mib, live: 200 * mib}
		if idle, query, lasting := after(100, probe), after(29, full), after(40, full); idle != 219 || query != 219 || lasting != 334 {
			t.Errorf("the ceiling is %d MiB when idle, %d during a query, and %d after a minute", idle, query, lasting)
		}
	})
}
