package prometheus

import (
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// knownExporters lists the profiles that are applied automatically, each with the metric by which its
// exporter identifies itself.
var knownExporters = []struct{ profile, metric string }{
	{"node-exporter", "node_exporter_build_info"},
	{"windows-exporter", "windows_exporter_build_info"},
}

// detection is the state of a device whose settings name no profile. A detected profile is applied in
// addition to the series. It stays until the device restarts, so that an incomplete scrape does not remove
// its checks.
type detection struct {
	from    Profiles
	profile *profiles.Profile // nil unless the target is a known exporter
	held    *fetched          // the scrape that changed the shape, reused when the poll is repeated
}

// fetched is a scrape that has not been published.
type fetched struct {
	all     *scraped
	buffers *buffers
	size    int64
	took    time.Duration
	at      model.Time
}

// newDetection returns nil if there is no profile to detect.
func newDetection(from Profiles) *detection {
	k := &detection{from: from}
	for _, e := range knownExporters {
		if from != nil && k.named(e.profile) != nil {
			return k
		}
	}
	return nil
}

func (k *detection) named(name string) *profiles.Profile {
	p, err := k.from.Profile(Kind, name)
	if err != nil || p.Name != name {
		return nil
	}
	if _, usable := p.Driver.(*plan); !usable {
		return nil
	}
	return p
}

// choose returns the profile for a parsed scrape, or nil.
func (k *detection) choose(all *scraped, shown *filter) *profiles.Profile {
	if k.profile != nil {
		return k.named(k.profile.Name)
	}

	displaces := func(t profiles.Table) bool { return all.families[t.Name] != nil }
	for _, e := range knownExporters {
		// Several series mean a gateway with the metrics of several hosts.
		if f := all.families[e.metric]; f == nil || len(f.series) != 1 || !shown.includes(e.metric) {
			continue
		}
		if p := k.named(e.profile); p != nil && !slices.ContainsFunc(p.Tables, displaces) {
			return p
		}
	}
	return nil
}

// mayDetect reports whether detect will apply a profile to a parsed scrape.
func (d *device) mayDetect(all *scraped) bool {
	return d.detection != nil && d.detection.choose(all, &d.series.filter) != nil
}

// fetch scrapes the target, unless the same poll has done so before it changed the shape.
func (d *device) fetch(ctx context.Context, at model.Time) (f *fetched, err error) {
	if k := d.detection; k != nil {
		held := k.held
		k.held = nil
		if held != nil && held.at == at {
			return held, nil
		}
		if k.profile != nil && k.named(k.profile.Name) != k.profile {
			d.last = nil // the profile was edited, and may need other metrics
		}
	}

	began := time.Now()
	f = &fetched{buffers: bufferPool.Get().(*buffers), at: at}
	f.all, f.size, err = d.scrape(ctx, f.buffers)
	f.took = time.Since(began)
	return f, err
}

// detect applies the profile that fits a scrape. If that changes the shape, it keeps the scrape and
// returns true.
func (d *device) detect(f *fetched) bool {
	k := d.detection
	if k == nil || f.all.repeated {
		return false
	}
	p := k.choose(f.all, &d.series.filter)
	if d.shape != nil && p == k.profile {
		return false
	}

	k.profile = p
	k.held = f
	d.shape = schema
	d.points = nil
	checks := slices.Clone(d.FixedChecks)
	if p != nil {
		d.shape = p.Schema(schema)
		d.points = newProfiled(p.Driver.(*plan))
		d.points.optional = true
		checks = append(checks, p.Checks...)
	}
	d.detectedChecks.Store(&checks)
	return true
}

// Checks returns the device's checks. Without a named profile they are known after the first scrape.
func (d *device) Checks() (checks []profiles.DeviceCheck, known bool) {
	if detected := d.detectedChecks.Load(); detected != nil {
		return *detected, true
	}
	return d.FixedChecks, d.detection == nil
}

var _ devices.Detector = (*device)(nil)

// DetectedProfile returns the name of the profile that applies without being named, or "".
func (d *device) DetectedProfile() string {
	if d.detection == nil || d.detection.profile == nil {
		return ""
	}
	return d.detection.profile.Name
}
