package doctor

import (
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	"banyan/internal/sys/memlimit"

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

func openFiles(used int, limit uint64) Finding {
	state := OK
	switch {
	case used >= 0 && uint64(used) > limit-limit/10:
		state = Failed
	case limit < fewFiles, used >= 0 && uint64(used) > limit/2:
		state = Warning
	}
	return Found("open files", state, "raise LimitNOFILE of the service, or ulimit -n, to 65536", "%d are open, %d are allowed", used, limit)
}

// Memory checks the memory limit of the process's control group, and whether the Go runtime has a
// limit too.
func Memory() Finding {
	used, limit := memlimit.Cgroup()
	return memory(cgroupMemory{used, limit}, debug.SetMemoryLimit(-1))
}

// cgroupMemory is the usage and limit of a control group, in bytes. A limit of 0 means none.
type cgroupMemory struct{ used, limit int64 }

func memory(g cgroupMemory, runtimeLimit int64) Finding {
	const remedy = "give the node more memory, or fewer contexts; the service's MemoryMax sets the limit"
	const none = int64(^uint64(0) >> 1)
	switch {
	case g.limit == 0 && runtimeLimit == none:
		return Good("memory", "no limit is set")
	case g.limit == 0:
		return Good("memory", "the program limits itself to %s", Size(runtimeLimit))
	case g.used > g.limit-g.limit/20:
		return Found("memory", Failed, remedy, "%s of %s are in use", Size(g.used), Size(g.limit))
	case runtimeLimit == none:
		return Found("memory", Warning, "call KeepMemory of the node's Ceilings, or set GOMEMLIMIT below that limit", "%s of %s are in use, and the program does not know of that limit", Size(g.used), Size(g.limit))
	case g.used > g.limit-g.limit/5:
		return Found("memory", Warning, remedy, "%s of %s are in use", Size(g.used), Size(g.limit))
	}
	return Good("memory", "%s of %s are in use", Size(g.used), Size(g.limit))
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

// pingGroups reports whether one of the groups is in text, the value of ping_group_range.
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
