package memlimit

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// The sources of a limit, as messages name them.
const (
	SourceSetting = "limits.process_memory"
	SourceCgroup  = "cgroup"
	SourceMachine = "physical RAM"
)

const (
	// unlimited and above is how cgroup v1 says that there is no limit.
	unlimited = 1 << 62
	// smallMachine is the largest RAM size at which the memory of other programs counts against the limit.
	// Larger machines often have caches that shrink on demand but are reported as used, such as that of ZFS.
	smallMachine = 4 << 30
)

// limit is one bound on the memory of the process, in bytes.
type limit struct {
	source string
	bytes  int64
	// used is the unreclaimable memory of all processes under the limit, or 0 if that is unknown.
	// It excludes the page cache, which grows up to any limit and causes no OOM kill.
	used int64
}

// detector reads limits from the kernel's files. Libraries such as automemlimit give only the lowest
// limit, without memory.high, swap space, or what other processes use of each limit.
type detector struct {
	root   fs.FS
	mounts []cgroupMount
}

// cgroupMount is where a hierarchy of control groups with a memory controller is visible.
type cgroupMount struct {
	v1    bool
	group string // the group at the mount point; in a container, its own
	dir   string
}

func newDetector(root fs.FS) *detector {
	d := &detector{root: root}
	for line := range strings.Lines(d.read("proc/self/mountinfo")) {
		before, after, _ := strings.Cut(line, " - ")
		mount := strings.Fields(before)
		system := strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 {
			continue
		}

		v1 := system[0] == "cgroup" && listsMemory(system[2])
		if v1 || system[0] == "cgroup2" {
			group := strings.ReplaceAll(mount[3], `\134`, `\`) // systemd's names have backslashes
			d.mounts = append(d.mounts, cgroupMount{v1: v1, group: group, dir: path.Join(".", mount[4])})
		}
	}
	return d
}

func listsMemory(controllers string) bool {
	return slices.Contains(strings.Split(controllers, ","), "memory")
}

// limits returns all that apply now. setting is Settings.Process.
func (d *detector) limits(setting int64) (found []limit) {
	if setting > 0 {
		found = append(found, limit{source: SourceSetting, bytes: setting})
	}
	return slices.Concat(found, d.cgroups(), d.machine())
}

// cgroups returns the limits of the process's control group, and of those above it.
func (d *detector) cgroups() []limit {
	v1, v2 := d.groupDirs()
	return slices.Concat(d.version1(v1), d.version2(v2))
}

// memoryMax returns the lowest memory.max of cgroup v2, or 0.
func (d *detector) memoryMax() (bytes int64) {
	_, dirs := d.groupDirs()
	for _, dir := range dirs {
		bytes = lowest(bytes, number(d.read(dir+"/memory.max")))
	}
	return bytes
}

// groupDirs returns the directories of the process's control group and of those above it, by version.
func (d *detector) groupDirs() (v1, v2 []string) {
	for line := range strings.Lines(d.read("proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) < 3 {
			continue
		}

		for _, m := range d.mounts {
			switch {
			case m.v1 && listsMemory(fields[1]):
				v1 = append(v1, m.upFrom(fields[2])...)
			case !m.v1 && fields[0] == "0":
				v2 = append(v2, m.upFrom(fields[2])...)
			}
		}
	}
	return v1, v2
}

// upFrom lists the directories of a group and of its visible ancestors. It lists none for a group
// outside the mount.
func (m cgroupMount) upFrom(group string) (dirs []string) {
	below, inside := strings.CutPrefix(group+"/", strings.TrimSuffix(m.group, "/")+"/")
	if !inside || strings.HasPrefix(below, "../") {
		return nil
	}

	for below = path.Join("/", below); below != "/"; below = path.Dir(below) {
		dirs = append(dirs, path.Join(m.dir, below))
	}
	return append(dirs, m.dir)
}

func (d *detector) version1(dirs []string) (found []limit) {
	for _, dir := range dirs {
		// The hierarchical limit includes those of ancestors that a container cannot see.
		stat := d.read(dir + "/memory.stat")
		bytes := lowest(sum(stat, "hierarchical_memory_limit"), number(d.read(dir+"/memory.limit_in_bytes")))
		if bytes == 0 {
			break
		}
		found = append(found, limit{SourceCgroup, bytes, sum(stat, "total_rss", "total_shmem")})
	}
	return found
}

func (d *detector) version2(dirs []string) (found []limit) {
	for _, dir := range dirs {
		// Above memory.high a process is not killed, but slowed until it is of no use.
		bytes := lowest(number(d.read(dir+"/memory.max")), number(d.read(dir+"/memory.high")))
		if bytes > 0 {
			used := sum(d.read(dir+"/memory.stat"), "anon", "shmem", "kernel_stack", "pagetables", "slab_unreclaimable", "sock")
			found = append(found, limit{SourceCgroup, bytes, used})
		}
	}
	return found
}

// machine returns the physical RAM. Swap space does not count: a garbage collector reads all of a heap.
func (d *detector) machine() []limit {
	info := d.read("proc/meminfo")
	total := sum(info, "MemTotal:") << 10
	available := sum(info, "MemAvailable:") << 10
	switch {
	case total <= 0:
		return nil
	case total > smallMachine, !strings.Contains(info, "MemAvailable:"):
		return []limit{{source: SourceMachine, bytes: total}}
	}
	return []limit{{SourceMachine, total, total - available}}
}

// own returns the memory of this process that the kernel cannot drop, and what it has swapped out.
func (d *detector) own() (resident, swapped int64) {
	status := d.read("proc/self/status")
	return sum(status, "RssAnon:", "RssShmem:", "VmPTE:") << 10, sum(status, "VmSwap:") << 10
}

// swap returns how much swap space the process can have, with what it has swapped out already.
func (d *detector) swap(swapped int64) int64 {
	bytes := sum(d.read("proc/meminfo"), "SwapFree:")<<10 + swapped
	if bytes == 0 {
		return 0
	}

	v1, v2 := d.groupDirs()
	for _, dir := range v1 {
		stat := d.read(dir + "/memory.stat")
		if both := sum(stat, "hierarchical_memsw_limit"); both > 0 {
			bytes = min(bytes, max(both-sum(stat, "hierarchical_memory_limit"), 0))
		}
	}
	for _, dir := range v2 {
		if text := strings.TrimSpace(d.read(dir + "/memory.swap.max")); text != "" && text != "max" {
			bytes = min(bytes, number(text))
		}
	}
	return bytes
}

// read returns "" for a file that cannot be read, which then sets no limit.
func (d *detector) read(name string) string {
	text, _ := fs.ReadFile(d.root, name)
	return string(text)
}

// sum adds the numbers in the lines that begin with one of the keys.
func sum(text string, keys ...string) (total int64) {
	for line := range strings.Lines(text) {
		for _, key := range keys {
			rest, found := strings.CutPrefix(line, key)
			if found && strings.IndexAny(rest, " \t") == 0 {
				total += number(strings.TrimSuffix(strings.TrimSpace(rest), "kB"))
			}
		}
	}
	return total
}

// number returns 0 for any other text, such as "max".
func number(text string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if err != nil || n < 0 || n >= unlimited {
		return 0
	}
	return n
}

// lowest returns the lower of two limits, where 0 means none.
func lowest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
