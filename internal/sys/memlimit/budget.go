package memlimit

import "runtime/metrics"

const (
	// programPages is left for the pages of the program that are in use. The kernel can drop them,
	// but would then read them from disk again all the time.
	programPages = 32 << 20
	// minMargin is left for what is allocated before a collection can end, such as the 19 MiB of a
	// password hash. A large limit has a twentieth instead.
	minMargin = 20 << 20
	// minGrowth, and a tenth of the live heap, may be allocated between two collections whatever the
	// limit. With less, the collector would take all CPU time, and a node that does not fit would
	// hang instead of reporting that.
	minGrowth = 4 << 20
)

// Status compares the memory use of the process with its tightest limit, in bytes. It is zero if no
// limit is known.
type Status struct {
	Source  string
	Limit   int64
	Allowed int64 // Limit, less what other processes use of it
	Used    int64 // by this process, including the allowance for the program's pages
	Needed  int64 // Used, less what garbage collection can free
}

// Percent returns the share of the allowed memory that is needed.
func (s Status) Percent() int64 { return 100 * s.Needed / max(s.Allowed, 1) }

// AtLimit reports whether most of the margin below the limit is used up, if only by garbage.
func (s Status) AtLimit() bool { return s.Limit > 0 && s.Used > s.Allowed-s.margin()/2 }

func (s Status) margin() int64 { return max(s.Allowed/20, min(minMargin, s.Allowed/8)) }

func (s Status) programPages() int64 { return min(programPages, s.Limit/4) }

// usage is the memory of the process, in bytes.
type usage struct {
	own         int64 // as in detector.own
	runtime     int64 // the part that the soft limit applies to
	reclaimable int64 // of runtime: garbage, and free pages
	live        int64 // of runtime: what the last collection found in use
}

func readUsage(own int64) usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) }

	total := value(0)
	released := value(1)
	free := value(2)
	objects := value(3)
	live := value(4)
	return usage{own: own, runtime: total - released, reclaimable: free + max(objects-live, 0), live: live}
}

// budget returns the status under some limits, and the soft limit for the runtime, which is 0 if there
// are no limits.
func budget(limits []limit, u usage) (s Status, soft int64) {
	for _, l := range limits {
		others := max(l.used-u.own, 0)
		if allowed := max(l.bytes-others, 1); s.Limit == 0 || allowed < s.Allowed {
			s = Status{Source: l.source, Limit: l.bytes, Allowed: allowed}
		}
	}
	if s.Limit == 0 {
		return Status{}, 0
	}

	// SQLite, the C library, thread stacks and page tables are outside the runtime's count.
	outside := max(u.own-u.runtime, 0) + s.programPages()
	s.Used = outside + u.runtime
	s.Needed = s.Used - u.reclaimable

	floor := u.runtime - u.reclaimable + minGrowth + u.live/10
	return s, max(s.Allowed-outside-s.margin(), floor)
}
