package receiver

import (
	"fmt"
	"maps"

	"banyan/server/internal/timeseries/receiver/wire"
)

const (
	// settingSender holds the wire.Identity of the process that first sent a series.
	settingSender = "series.sender"
	senderFormat  = "%x-%x-%x"

	// Beyond these, a restart is not noticed, and the former series last until stale_after.
	maxProcesses, maxReplicas = 100_000, 1000
	// sameExport is the time in milliseconds within which two requests count as one export.
	sameExport = 500
	// decidedAfter is the number of exports after which a process that has replaced no other one
	// counts as an additional replica.
	decidedAfter = 4
)

// process is one run of a service that sends OTLP. Times are those of its samples.
type process struct {
	wire.Identity
	exports     []int64 // the times of its first few exports; nil if it has not sent since the node started
	last        int64   // the time of its newest sample
	lastRequest int64   // when its last request arrived, by the node's clock
	versions    map[string]string

	successor   *process // set while it counts as ended
	isSuccessor bool     // it has replaced another process
}

// processes tracks OTLP senders, to distinguish a restarted service from an additional replica.
type processes struct {
	byService map[uint64]map[uint64]*process
	count     int
	pruned    int64
}

// getOrAdd returns the process with an identity, and adds it if it is new. It returns nil if the
// sender is not a service, or a limit is reached.
func (all *processes) getOrAdd(id wire.Identity, now int64) *process {
	replicas := all.byService[id.Service]
	full := all.count >= maxProcesses || len(replicas) >= maxReplicas
	if p := replicas[id.Process]; p != nil || id.Service == 0 || full {
		return p
	}

	if all.byService == nil {
		all.byService = map[uint64]map[uint64]*process{}
	}
	if replicas == nil {
		replicas = map[uint64]*process{}
		all.byService[id.Service] = replicas
	}
	all.count++
	replicas[id.Process] = &process{Identity: id, lastRequest: now}
	return replicas[id.Process]
}

// hasEnded reports whether a sender has been replaced, so that its samples are late ones.
func (all *processes) hasEnded(s *wire.Sender) bool {
	if s == nil {
		return false
	}
	p := all.byService[s.Service][s.Process]
	return p != nil && p.successor != nil
}

// restore returns the process of a series that was stored before the node started.
func (all *processes) restore(stored string, last, now int64) *process {
	var id wire.Identity
	if stored == "" {
		return nil
	}
	if _, err := fmt.Sscanf(stored, senderFormat, &id.Service, &id.Labels, &id.Process); err != nil {
		return nil
	}

	p := all.getOrAdd(id, now)
	if p != nil && p.exports == nil {
		p.last = max(p.last, last)
	}
	return p
}

// prune forgets the processes whose series are stale anyway.
func (all *processes) prune(now, hold int64) {
	if now < all.pruned+hold {
		return
	}
	all.pruned, all.count = now, 0
	maps.DeleteFunc(all.byService, func(_ uint64, replicas map[uint64]*process) bool {
		maps.DeleteFunc(replicas, func(_ uint64, p *process) bool { return max(p.lastRequest, p.last)+hold < now })
		all.count += len(replicas)
		return len(replicas) == 0
	})
}

// recordRequest records a request of the process. It reports whether the service has restarted with
// the same attributes, but another version of a library.
func (p *process) recordRequest(s *wire.Sender, now int64) (upgraded bool) {
	for name, version := range s.Versions {
		before, known := p.versions[name]
		upgraded = upgraded || known && before != version
	}
	upgraded = upgraded && s.Start > p.last

	if p.successor != nil && s.Last > max(p.last, p.successor.exports[0]) { // it still runs
		p.successor.isSuccessor = false
		p.successor = nil
	}
	if n := len(p.exports); n == 0 || n <= decidedAfter && s.First > p.exports[n-1]+sameExport {
		p.exports = append(p.exports, s.First)
	}
	if len(s.Versions) <= maxReplicas {
		p.versions = s.Versions
	}
	p.last = max(p.last, s.Last)
	p.lastRequest = now
	return upgraded
}

// mayBeRestartOf reports whether p, which has just sent s, can be a restart of old.
func (p *process) mayBeRestartOf(old *process, s *wire.Sender) bool {
	switch n := len(p.exports); {
	case old == p, old.successor != nil, old.last >= s.First:
		return false
	case n == 1 && s.Unique: // it has the other's service.instance.id
		return true
	case n == 1: // it began after the other's last sample
		return old.last <= s.Start
	default: // they overlapped, or it does not say when it began, and the other has missed two exports
		return n > 2 && old.last <= p.exports[n-3]
	}
}

// replacedBy marks and returns the processes that p, which has just sent s, replaces. Among several
// replicas it picks the one that has been silent longest. It also returns all candidates from before
// the node started, since some of those may have ended already.
func (all *processes) replacedBy(p *process, s *wire.Sender, hold int64) (ended []*process) {
	if p.isSuccessor || len(p.exports) > decidedAfter {
		return nil
	}

	var oldest *process
	for _, old := range all.byService[p.Service] {
		switch {
		case !p.mayBeRestartOf(old, s), old.last+hold <= s.First:
		case old.exports == nil:
			ended = append(ended, old)
		case oldest == nil || old.last < oldest.last:
			oldest = old
		}
	}
	if oldest != nil {
		ended = append(ended, oldest)
	}

	for _, old := range ended {
		old.successor, p.isSuccessor = p, true
	}
	return ended
}

// endReplaced ends the series of the processes that the senders of a batch have replaced.
func (x *index) endReplaced(batch *wire.Batch, now, hold int64) {
	x.processes.prune(now, hold)
	ended, processOf := map[*process]int64{}, map[*wire.Sender]*process{}
	var standard []*wire.Sender
	for i := range batch.Series {
		naming := batch.Series[i].Naming
		s := naming.Sender()
		if s == nil || processOf[s] != nil || !isPlausible(s.Last, now) {
			continue
		}
		if processOf[s] = x.processes.getOrAdd(s.Identity, now); processOf[s] == nil {
			continue
		}
		if upgraded := processOf[s].recordRequest(s, now); naming.Metric() != nil {
			standard = append(standard, s)
			if upgraded {
				ended[processOf[s]] = s.First
			}
		}
	}

	for _, s := range standard {
		for _, old := range x.processes.replacedBy(processOf[s], s, hold) {
			ended[old] = s.First
		}
	}
	if len(ended) == 0 {
		return
	}

	for key, s := range x.series {
		if at := ended[s.process]; at != 0 && !s.outlivesProcess() {
			x.endAt(key, at)
		}
	}
}

// outlivesProcess reports whether a series from before the node started may belong to the successor
// of its process already. Only its first sender is stored.
func (s *series) outlivesProcess() bool {
	p := s.process
	return p.exports == nil && p.successor.Labels == p.Labels && s.key.Name != wire.TargetInfo
}

// isPlausible reports whether a sample's time is set, and not too far in the future.
func isPlausible(at, now int64) bool { return at > 0 && at <= now+maxAhead.Milliseconds() }
