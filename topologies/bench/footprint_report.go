package main

import (
	"fmt"
	"time"
)

// probeWrites returns the GB a day that a probe writes. If the window lacks the hourly compaction of
// history, low assumes that an hour's samples cost as much to compact as the window's, and high that
// the cost is in proportion to the samples.
func (r *footprintResult) probeWrites(f *footprint) (low, high float64) {
	inWindow := r.daily(f.probe.written)
	if r.holdsWhole(time.Hour) {
		return inWindow, inWindow
	}
	hourly := window{max(time.Hour, r.Duration)}
	return inWindow + hourly.daily(f.compaction), inWindow + r.daily(f.compaction)
}

// Limits of HQ's recent copy of mounted values, in bytes, as in server/internal/history/recent.
const (
	recentBudget = 64 << 20
	recentShare  = 2048 // of a variable
)

// hqWrites returns the GB a day that HQ writes. Its recent copy is saved hourly and grows for a day,
// so low takes it at its present size and high at its limit.
func (r *footprintResult) hqWrites(f *footprint) (low, high float64) {
	limit := min(f.series*recentShare, recentBudget)
	hourly := window{time.Hour}
	present := min(float64(f.recent), limit)

	low = r.daily(f.hq.written)
	if !r.holdsWhole(time.Hour) {
		low += hourly.daily(present)
	}
	return low, low + hourly.daily(limit-present)
}

func (r *footprintResult) report() {
	fmt.Printf("P16 %d switches and %d other devices, polled every %s, in GB a day from a window of %s; checkpoints come every %d minutes\n",
		r.switches, r.devices-r.switches, r.every, r.Duration, checkpointMinutes)
	if r.holdsWhole(time.Hour) {
		fmt.Println("P16 hourly writes: the window holds the compactions of history, and nothing is added")
	} else {
		fmt.Println("P16 hourly writes: one compaction of history is forced after the window. The probe's low figure adds it once an hour, " +
			"and its high one once a window. -minutes 60 measures it in place")
	}
	fmt.Println("P16 hourly writes: HQ saves its recent copy, which grows for a day. The low figure has it at its present size, and the high one at its limit")
	fmt.Println("P16 rarer writes count only if they fall in the window: history's rollups, expiry and unchanged variables (8 hours), and Prometheus's blocks (2 hours)")

	r.reportPair("this checkout", &r.ours)
	if r.alone {
		return
	}
	r.reportPair("0.3.0", &r.release)
	remote := r.daily(r.prometheus.sent)
	written := r.daily(r.prometheus.written)
	fmt.Printf("P16 Prometheus: %.0f scrapes; remote write %.3f in request bodies; writes %.3f; %.0f MiB at most with snmp_exporter\n",
		r.scrapes, remote, written, mebibytes(r.prometheus.peak))

	low, high := r.probeWrites(&r.ours)
	releaseLow, releaseHigh := r.probeWrites(&r.release)
	r.compare("on the link", r.daily(r.ours.probe.traffic()), r.daily(r.release.probe.traffic()), remote, wantedLinkShare)
	r.compare("written at the probe, low", low, releaseLow, written, wantedProbeShare)
	r.compare("written at the probe, high", high, releaseHigh, written, wantedProbeShare)

	low, high = r.hqWrites(&r.ours)
	releaseLow, releaseHigh = r.hqWrites(&r.release)
	r.compare("written at HQ, low", low, releaseLow, written, wantedHQShare)
	r.compare("written at HQ, high", high, releaseHigh, written, wantedHQShare)
}

func (r *footprintResult) reportPair(name string, f *footprint) {
	fmt.Printf("P16 %s: %.0f polls (%d are due of the site); link %.3f up and %.3f down; the probe writes %.3f in the window, and %.1f MB in a compaction\n",
		name, f.polls, r.devices*int(r.Duration/r.every), r.daily(f.probe.sent), r.daily(f.probe.received), r.daily(f.probe.written), f.compaction/1e6)

	growth := fmt.Sprintf("%.3f", f.growth)
	if r.Duration < blockPolls*r.every {
		growth = fmt.Sprintf("unknown (the window needs %d polls)", blockPolls)
	}
	low, high := r.probeWrites(f)
	fmt.Printf("P16 %s, sizing of the probe: %.0f MiB at most; files %.0f MB; growth of history %s; writes %.3f to %.3f; traffic %.3f\n",
		name, mebibytes(f.probe.peak), float64(f.probeFiles)/1e6, growth, low, high, r.daily(f.probe.traffic()))
	low, high = r.hqWrites(f)
	fmt.Printf("P16 %s, sizing of HQ: %.0f MiB at most; files %.0f MB; writes %.3f to %.3f, of which %.3f in the window\n",
		name, mebibytes(f.hq.peak), float64(f.hqFiles)/1e6, low, high, r.daily(f.hq.written))
}

func (r *footprintResult) compare(what string, ours, release, prometheus, share float64) {
	fmt.Printf("P16 %s: %.3f, %.2f times Prometheus (target: at most %.2f): %s; 0.3.0 has %.1f times as much (target: at least %d): %s\n",
		what, ours, ours/prometheus, share, r.verdict(ours <= share*prometheus), release/ours, wantedReduction, r.verdict(release >= wantedReduction*ours))
}
