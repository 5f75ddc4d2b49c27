package config

import (
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	"banyan/doctor"
	"banyan/model"
)

// Ceilings are how much a node takes of its machine at most. They stand in the configuration file: what a machine bears does not change with its tree.
type Ceilings struct {
	// Memory is what the program keeps below, bytes, without what SQLite takes: it collects garbage more often as it comes near. 0 is what GOMEMLIMIT in
	// the environment says, else nine tenths of what its control group allows.
	Memory int64
	// Contexts is how many contexts the tree may have, mounted ones included, before more are refused; default 2,000,000. One takes about 2 KiB.
	Contexts int
	// Devices is how many devices there may be; default 10,000.
	Devices int
	// Connections is how many connections to the API may be open on which somebody proved who they are; others are refused until one is closed. Default 4096;
	// each takes a file and about 50 KiB.
	Connections int
}

const (
	defaultContexts    = 2_000_000
	defaultDevices     = 10_000
	defaultConnections = 4096
	leastMemory        = 64 << 20
)

func (c *Ceilings) validate() error {
	for _, ceiling := range []struct {
		name  string
		at    *int
		other int
		least int
	}{
		{"contexts", &c.Contexts, defaultContexts, 100}, {"devices", &c.Devices, defaultDevices, 1}, {"connections", &c.Connections, defaultConnections, 10},
	} {
		if *ceiling.at == 0 {
			*ceiling.at = ceiling.other
		}
		if *ceiling.at < ceiling.least {
			return model.Errorf(model.KindInvalid, "limits: %s is %d, at least %d is needed", ceiling.name, *ceiling.at, ceiling.least)
		}
	}
	if c.Memory != 0 && c.Memory < leastMemory {
		return model.Errorf(model.KindInvalid, "limits: memory is %s, at least %s is needed", doctor.Size(c.Memory), doctor.Size(leastMemory))
	}
	return nil
}

// parseSize reads a number of bytes: 536870912, 512MiB, 2GiB.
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
		return 0, model.Errorf(model.KindInvalid, "%q is no size: write it like 512MiB", text)
	}
	return n * factor, nil
}

// KeepMemory lets the whole program keep below its ceiling. A program calls it once for the node that it runs.
func (c *Ceilings) KeepMemory() {
	most := c.Memory
	if most == 0 && os.Getenv("GOMEMLIMIT") == "" {
		most = doctor.MemoryAllowed() / 10 * 9
	}
	if most > 0 {
		debug.SetMemoryLimit(most)
	}
}
