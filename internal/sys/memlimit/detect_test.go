package memlimit

import (
	"slices"
	"testing"
	"testing/fstest"
)

const (
	mib = 1 << 20

	mountV2        = "30 24 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
	mountV1        = "40 36 0:36 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n37 36 0:33 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n"
	mountContainer = "40 36 0:36 /docker/ab /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
	noLimitV1      = "9223372036854771712\n"
)

func system(files map[string]string) fstest.MapFS {
	root := fstest.MapFS{}
	for name, text := range files {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

func TestLimitsAreFound(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  []limit
	}{
		"nothing can be read": {},
		"v2, without the page cache": {map[string]string{
			"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1000\n", "sys/fs/cgroup/memory.high": "max\n",
			"sys/fs/cgroup/memory.stat": "anon 100\nfile 800\nanon_thp 50\nshmem 20\nkernel_stack 3\npagetables 4\nsock 5\nslab_reclaimable 60\nslab_unreclaimable 6\n",
		}, []limit{{SourceCgroup, 1000, 138}}},
		"v2, on parents": {map[string]string{
			"proc/self/mountinfo": mountV2, "proc/self/cgroup": "1:name=x:/y\n0::/a/b\n",
			"sys/fs/cgroup/a/b/memory.max": "max\n", "sys/fs/cgroup/a/b/memory.stat": "anon 5\n",
			"sys/fs/cgroup/a/memory.max": "100\n", "sys/fs/cgroup/a/memory.stat": "anon 50\n", "sys/fs/cgroup/memory.max": "1000\n",
		}, []limit{{SourceCgroup, 100, 50}, {SourceCgroup, 1000, 0}}},
		"v2, memory.high": {map[string]string{
			"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "1000\n", "sys/fs/cgroup/a/memory.high": "800\n",
		}, []limit{{SourceCgroup, 800, 0}}},
		"v2, outside the namespace": {map[string]string{
			"proc/self/mountinfo": mountV2, "proc/self/cgroup": "0::/../other\n", "sys/fs/cgroup/memory.max": "1000\n",
		}, nil},
		"v1 beside an empty v2": {map[string]string{
			"proc/self/mountinfo": mountV1 + "46 36 0:42 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n", "proc/self/cgroup": "4:memory:/a\n1:cpu:/b\n0::/\n",
			"sys/fs/cgroup/memory/a/memory.limit_in_bytes": "1000\n", "sys/fs/cgroup/memory/a/memory.stat": "rss 1\ntotal_cache 800\ntotal_rss 100\ntotal_rss_huge 50\ntotal_shmem 20\n",
			"sys/fs/cgroup/memory/b/memory.limit_in_bytes": "7\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": noLimitV1,
		}, []limit{{SourceCgroup, 1000, 120}}},
		"v1 without a limit": {map[string]string{
			"proc/self/mountinfo": mountV1, "proc/self/cgroup": "4:memory:/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": noLimitV1, "sys/fs/cgroup/memory/memory.stat": "hierarchical_memory_limit " + noLimitV1,
		}, nil},
		"v1 in a container, on a hidden parent": {map[string]string{
			"proc/self/mountinfo": mountContainer, "proc/self/cgroup": "4:memory:/docker/ab\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": noLimitV1, "sys/fs/cgroup/memory/memory.stat": "hierarchical_memory_limit 1000\ntotal_rss 100\n",
		}, []limit{{SourceCgroup, 1000, 100}}},
		"v1, the mount of another container": {map[string]string{
			"proc/self/mountinfo": mountContainer, "proc/self/cgroup": "4:memory:/docker/abc\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "1000\n",
		}, nil},
		"a small machine": {
			map[string]string{"proc/meminfo": "MemTotal:     245760 kB\nMemFree:    1024 kB\nMemAvailable:   143360 kB\n"},
			[]limit{{SourceMachine, 240 * mib, 100 * mib}},
		},
		"a large machine": {
			map[string]string{"proc/meminfo": "MemTotal:   16777216 kB\nMemAvailable:   1024 kB\n"},
			[]limit{{SourceMachine, 16 << 30, 0}},
		},
	} {
		if got := newDetector(system(c.files)).limits(0); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func FuzzDetector(f *testing.F) {
	f.Add(mountV2, "0::/\n", "1000\n", "anon 100\n")
	f.Add(mountContainer, "4:memory:/docker/ab\n", noLimitV1, "hierarchical_memory_limit 1000\nMemTotal: 5 kB\n")
	f.Fuzz(func(t *testing.T, mounts, groups, most, stat string) {
		d := newDetector(system(map[string]string{
			"proc/self/mountinfo": mounts, "proc/self/cgroup": groups, "proc/meminfo": stat,
			"sys/fs/cgroup/memory.max": most, "sys/fs/cgroup/memory.stat": stat,
			"sys/fs/cgroup/memory/memory.limit_in_bytes": most, "sys/fs/cgroup/memory/memory.stat": stat,
		}))
		for _, l := range d.limits(0) {
			if l.bytes == 0 {
				t.Errorf("%v is no limit", l)
			}
		}
	})
}
