package config

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"banyan/internal/doctor"
	"banyan/internal/sys/memlimit"
	"banyan/model"
)

// Ceilings are a node's resource limits. They are in the configuration file because they depend on
// the machine, not on the tree.
type Ceilings struct {
	// Memory is the Go runtime's soft memory limit in bytes, which excludes SQLite. Garbage
	// collection runs more often near it. 0 means GOMEMLIMIT if that is set, and otherwise what the
	// process's hard limit leaves for Go.
	Memory int64
	// ProcessMemory is a hard limit on the whole process in bytes, for one that the node cannot find
	// by itself. The limit of its cgroup and physical RAM apply too. Near the lowest, an alert is
	// raised; the node never stops itself.
	ProcessMemory int64
	// Contexts is the maximum number of contexts in the tree, including mounted ones; default
	// 2,000,000. Each takes about 2 KiB.
	Contexts int
	// Devices is the maximum number of devices; default 10,000.
	Devices int
	// Connections is the maximum number of authenticated API connections; default 4096. Further
	// ones are refused. Each takes a file descriptor and about 50 KiB.
	Connections int
	// QuerySamples is the maximum number of samples that a PromQL query holds at a time; default
	// DefaultQuerySamples. A query at the limit takes about 50 bytes for each.
	QuerySamples int
}

// DefaultQuerySamples is enough for almost 5,000 series at 1,000 steps.
const DefaultQuerySamples = 5_000_000

const (
	defaultContexts    = 2_000_000
	defaultDevices     = 10_000
	defaultConnections = 4096
	minMemory          = 64 << 20
)

func (c *Ceilings) validate() error {
	for _, ceiling := range []struct {
		name  string
		at    *int
		other int
		least int
	}{
		{"contexts", &c.Contexts, defaultContexts, 100}, {"devices", &c.Devices, defaultDevices, 1}, {"connections", &c.Connections, defaultConnections, 10},
		{"query_samples", &c.QuerySamples, DefaultQuerySamples, 100_000},
	} {
		if *ceiling.at == 0 {
			*ceiling.at = ceiling.other
		}
		if *ceiling.at < ceiling.least {
			return model.Errorf(model.KindInvalid, "limits: %s is %d, at least %d is needed", ceiling.name, *ceiling.at, ceiling.least)
		}
	}
	return cmp.Or(checkMemory("memory", c.Memory), checkMemory("process_memory", c.ProcessMemory))
}

func checkMemory(name string, bytes int64) error {
	if bytes != 0 && bytes < minMemory {
		return model.Errorf(model.KindInvalid, "limits: %s is %s, at least %s is needed", name, doctor.Size(bytes), doctor.Size(minMemory))
	}
	return nil
}

// parseSize parses a size in bytes, such as 536870912, 512MiB or 2GiB.
func parseSize(text string) (int64, error) {
	factor := int64(1)
	number := text
	for i, unit := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if rest, is := strings.CutSuffix(text, unit); is {
			factor, number = 1<<(10*(i+1)), strings.TrimSpace(rest)
		}
	}
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt64/factor {
		return 0, model.Errorf(model.KindInvalid, "%q is not a size: write it like 512MiB", text)
	}
	return n * factor, nil
}

// KeepMemory sets the memory limit of the whole process. A program calls it once, before it creates
// its node. server.KeepThrift then tracks changes to the limit.
func (c *Ceilings) KeepMemory() {
	memlimit.Keep(memlimit.Settings{Runtime: c.Memory, Process: c.ProcessMemory})
}
