package flows

import (
	"net/netip"
	"time"

	"banyan/model"
)

// Limits of the state kept for exporters. Anyone can send datagrams from any address.
const (
	maxExporters    = 1000
	maxDomains      = 256    // observation domains per exporter
	maxTemplates    = 1000   // templates per exporter
	maxAllTemplates = 20_000 // in total: about 30 MB if each has the maximum size
	maxSamplers     = 64     // samplers per observation domain

	silentFor   = 10 * time.Minute // idle time after which an exporter can be evicted
	templateFor = time.Hour        // time after which a template that was not resent can be evicted
)

// exporter is a sender of flow records, identified by its address.
type exporter struct {
	address         netip.Addr
	format          string // format of the exporter's last datagram
	records, missed int64
	lastSeen        model.Time
	templates       int // number of templates over all its domains
	waiting         int // sets that wait for a template
	domains         map[domainKey]*domain
}

// domainKey identifies a process within an exporter that has its own sequence numbers and
// templates: an engine (NetFlow v5), a source ID (v9), an observation domain (IPFIX) or a sub-agent
// (sFlow).
type domainKey struct {
	format format
	id     uint32
}

type domain struct {
	sequence  sequence
	templates map[uint16]*template
	waiting   int // sets that wait for a template

	bootTime model.Time        // the exporter's boot time, from an options record; the base of uptimes
	rate     uint64            // sampling rate of records without a sampler; 0 if unknown
	samplers map[uint64]uint64 // sampling rates by sampler ID
}

// exporterOf returns the exporter with an address, or nil if it is new and the limit is reached.
func (c *collector) exporterOf(from netip.Addr, now model.Time) *exporter {
	e := c.exporters[from]
	if e == nil {
		if len(c.exporters) >= maxExporters && !c.evictExporter(now) {
			return nil
		}
		e = &exporter{address: from, domains: map[domainKey]*domain{}}
		c.exporters[from] = e
	}
	e.lastSeen = now
	return e
}

// evictsBefore orders exporters for eviction: first those that never sent a flow record, then by
// the time of their last datagram.
func (e *exporter) evictsBefore(other *exporter) bool {
	if unused := e.records == 0; unused != (other.records == 0) {
		return unused
	}
	return e.lastSeen < other.lastSeen
}

// evictExporter evicts the exporter that has been idle for longest: at once if it never sent a flow
// record, otherwise after silentFor. A flood from spoofed addresses therefore cannot displace
// active exporters.
func (c *collector) evictExporter(now model.Time) bool {
	if now < c.fullUntil {
		return false
	}
	var oldest *exporter
	for _, e := range c.exporters {
		if oldest == nil || e.evictsBefore(oldest) {
			oldest = e
		}
	}
	if oldest.records > 0 && now-oldest.lastSeen < model.Time(silentFor) {
		c.fullUntil = now + model.Time(time.Second) // scanning all exporters for each datagram would help a flood
		return false
	}
	c.forget(oldest)
	c.fullUntil = now + model.Time(10*time.Millisecond)
	return true
}

func (c *collector) forget(e *exporter) {
	c.discardWaiting(func(w *waitingSet) bool { return w.exporter == e })
	c.templates -= e.templates
	delete(c.exporters, e.address)
}

// domainOf returns a domain of the exporter, or nil if it is new and the limit is reached.
func (e *exporter) domainOf(f format, id uint32) *domain {
	k := domainKey{f, id}
	d := e.domains[k]
	if d == nil && len(e.domains) < maxDomains {
		d = &domain{}
		e.domains[k] = d
	}
	return d
}

// learn applies an options record: sampling rates and boot time.
func (d *domain) learn(r *dataRecord) {
	if r.bootTime != 0 {
		d.bootTime = r.bootTime
	}
	rate := r.ownRate()
	switch {
	case rate == 0:
	case r.sampler == 0:
		d.rate = rate
	case d.samplers[r.sampler] != 0 || len(d.samplers) < maxSamplers:
		if d.samplers == nil {
			d.samplers = map[uint64]uint64{}
		}
		d.samplers[r.sampler] = rate
	}
}

// rateOf returns a record's sampling rate: its own, else its sampler's, else the domain's. If a
// domain has only one sampler, that applies to records that name none.
func (d *domain) rateOf(r *dataRecord) uint64 {
	if rate := r.ownRate(); rate != 0 {
		return rate
	}
	if rate := d.samplers[r.sampler]; rate != 0 {
		return rate
	}
	if d.rate == 0 && len(d.samplers) == 1 && !r.hasSampler {
		for _, rate := range d.samplers {
			return rate
		}
	}
	return max(d.rate, 1)
}

// canAddTemplate reports whether an exporter can add a template. At a limit, it first evicts templates
// that the exporter no longer sends.
func (c *collector) canAddTemplate(e *exporter, now model.Time) bool {
	if e.templates < maxTemplates && c.templates < maxAllTemplates {
		return true
	}
	for _, d := range e.domains {
		for id, t := range d.templates {
			if now-t.refreshed > model.Time(templateFor) {
				delete(d.templates, id)
				e.templates--
				c.templates--
			}
		}
	}
	return e.templates < maxTemplates && c.templates < maxAllTemplates
}
