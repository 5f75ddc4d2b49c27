package doctor

import (
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	"banyan/internal/memlimit"

	"golang.org/x/sys/unix"
)

// fewFiles is the lowest limit on open files that draws no warning. Every link, client and device
// needs some.
const fewFiles = 4096

// OpenFiles checks the process's limit on open files.
func OpenFiles() Finding {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return Found("open files", Unknown, "", "the limit cannot be read: %v", err)
	}
	used := -1
	if entries, err := os.ReadDir("/proc/self/fd"); err == nil {
		used = len(entries) - 1
	}
	return openFiles(used, limit.Cur)
}

func openFiles(used int, most uint64) Finding {
	state := OK
	switch {
	case used >= 0 && uint64(used) > most-most/10:
		state = Failed
	case most < fewFiles, used >= 0 && uint64(used) > most/2:
		state = Warning
	}
	return Found("open files", state, "raise LimitNOFILE of the service, or ulimit -n, to 65536", "%d are open, %d are allowed", used, most)
}

// Memory checks the memory limit of the process's control group, and whether the Go runtime has a
// limit too.
func Memory() Finding {
	used, most := memlimit.Cgroup()
	return memory(group{used, most}, debug.SetMemoryLimit(-1))
}

// MemoryAllowed returns the memory limit of the process's control group in bytes, or 0 if there is
// none.
func MemoryAllowed() int64 {
	_, most := memlimit.Cgroup()
	return most
}

// group is the memory usage and limit of a control group, in bytes; most is 0 if there is no limit.
type group struct{ used, most int64 }

func memory(g group, program int64) Finding {
	const remedy = "give the node more memory, or fewer contexts; the service's MemoryMax sets the limit"
	const none = int64(^uint64(0) >> 1)
	switch {
	case g.most == 0 && program == none:
		return Good("memory", "no limit is set")
	case g.most == 0:
		return Good("memory", "the program limits itself to %s", Size(program))
	case g.used > g.most-g.most/20:
		return Found("memory", Failed, remedy, "%s of %s are in use", Size(g.used), Size(g.most))
	case program == none:
		return Found("memory", Warning, "call KeepMemory of the node's Ceilings, or set GOMEMLIMIT below that limit", "%s of %s are in use, and the program does not know of that limit", Size(g.used), Size(g.most))
	case g.used > g.most-g.most/5:
		return Found("memory", Warning, remedy, "%s of %s are in use", Size(g.used), Size(g.most))
	}
	return Good("memory", "%s of %s are in use", Size(g.used), Size(g.most))
}

// Ping checks that the process may send ICMP echo requests, through CAP_NET_RAW or
// ping_group_range.
func Ping() Finding {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var data [2]unix.CapUserData
	if unix.Capget(&header, &data[0]) == nil && data[0].Effective&(1<<unix.CAP_NET_RAW) != 0 {
		return Good("ping", "the node has CAP_NET_RAW")
	}
	raw, err := os.ReadFile("/proc/sys/net/ipv4/ping_group_range")
	if err == nil && pingGroups(string(raw), append([]int{os.Getegid()}, groups()...)) {
		return Good("ping", "the group of the node may send echo requests (net.ipv4.ping_group_range)")
	}
	return Found("ping", Failed, "give the service CAP_NET_RAW (AmbientCapabilities=CAP_NET_RAW), or set net.ipv4.ping_group_range",
		"ping devices are configured, but the node may not send echo requests")
}

func groups() []int {
	list, err := os.Getgroups()
	if err != nil {
		return nil
	}
	return list
}

func pingGroups(text string, groups []int) bool {
	fields := strings.Fields(text)
	if len(fields) != 2 {
		return false
	}
	first, errFirst := strconv.ParseInt(fields[0], 10, 64)
	last, errLast := strconv.ParseInt(fields[1], 10, 64)
	if errFirst != nil || errLast != nil {
		return false
	}
	for _, g := range groups {
		if int64(g) >= first && int64(g) <= last {
			return true
		}
	}
	return false
}
