package main

import "fmt"

// writes returns the GB a day that the probe and HQ of this checkout write.
func (r *footprintResult) writes() (probe, hq float64) {
	return r.daily(r.ours.probe.written) + r.day.probe, r.daily(r.ours.hq.written) + r.day.hq
}

func (r *footprintResult) report() {
	r.day.report("exact")
	r.roundedDay.report("rounded")
	fmt.Printf("P16 in virtual time, HQ writes %.3f GB a day for its recent copy\n", r.day.hq)
	if r.Duration == 0 {
		return
	}

	fmt.Printf("P16 %d switches and %d other devices, polled every %s, in GB a day from a window of %s; checkpoints come every %d minutes\n",
		r.switches, r.devices-r.switches, r.every, r.Duration, checkpointMinutes)
	r.reportPair("this checkout", &r.ours)
	r.reportPair("with rounded rates", &r.rounded)

	probe, hq := r.writes()
	rounded := r.daily(r.rounded.probe.written) + r.roundedDay.probe
	fmt.Printf("P16 the probe writes %.3f in all (target: at most %.1f): %s; with rounded rates %.3f (target: at most %.1f): %s\n",
		probe, wantedProbeWrites, r.verdict(probe <= wantedProbeWrites), rounded, wantedRoundedWrites, r.verdict(rounded <= wantedRoundedWrites))
	fmt.Printf("P16 sizing of the probe: %.0f MiB at most; files %.0f MB; growth of history %.3f; writes %.3f; traffic %.3f\n",
		mebibytes(r.ours.probe.peak), float64(r.ours.probeFiles)/1e6, r.day.growth, probe, r.daily(r.ours.probe.traffic()))
	fmt.Printf("P16 sizing of HQ: %.0f MiB at most; files %.0f MB; writes %.3f\n", mebibytes(r.ours.hq.peak), float64(r.ours.hqFiles)/1e6, hq)
	if r.alone {
		return
	}

	fmt.Println("P16 the writes of 0.3.0 are those of the window alone, which favours it")
	r.reportPair("0.3.0", &r.release)
	remote := r.daily(r.prometheus.sent)
	log := r.daily(r.prometheus.written)
	written := log + r.compactions
	fmt.Printf("P16 Prometheus: %.0f scrapes; remote write %.3f in request bodies; writes %.3f: %.3f of log, and %.3f of chunks and compactions; %.0f MiB at most with snmp_exporter\n",
		r.scrapes, remote, written, log, r.compactions, mebibytes(r.prometheus.peak))

	r.compare("on the link", r.daily(r.ours.probe.traffic()), r.daily(r.release.probe.traffic()), remote, wantedLinkShare)
	r.compare("written at the probe", probe, r.daily(r.release.probe.written), written, wantedProbeShare)
	r.compare("written at HQ", hq, r.daily(r.release.hq.written), written, wantedHQShare)
}

func (r *footprintResult) reportPair(name string, f *footprint) {
	fmt.Printf("P16 %s, in the window: %.0f variables; %.0f polls (%d are due of the site); link %.3f up and %.3f down; the probe writes %.3f, and HQ %.3f\n",
		name, f.series, f.polls, r.devices*int(r.Duration/r.every), r.daily(f.probe.sent), r.daily(f.probe.received), r.daily(f.probe.written), r.daily(f.hq.written))
}

func (r *footprintResult) compare(what string, ours, release, prometheus, share float64) {
	fmt.Printf("P16 %s: %.3f, %.2f times Prometheus (target: at most %.2f): %s; 0.3.0 has %.1f times as much (target: at least %d): %s\n",
		what, ours, ours/prometheus, share, r.verdict(ours <= share*prometheus), release/ours, wantedReduction, r.verdict(release >= wantedReduction*ours))
}
