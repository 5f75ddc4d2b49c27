package flows

import (
	"encoding/binary"
	"net/netip"
	"time"

	"banyan/model"
)

// format is a datagram format, identified by its leading version number.
type format uint16

const (
	formatNetFlow5 format = 5
	formatNetFlow9 format = 9
	formatIPFIX    format = 10
	formatSFlow    format = 0 // sFlow's version field has four bytes, and the first two are zero
)

var formatNames = map[format]string{formatNetFlow5: "NetFlow v5", formatNetFlow9: "NetFlow v9", formatIPFIX: "IPFIX", formatSFlow: "sFlow v5"}

// Limits of data sets that wait for their template.
const (
	maxWaiting            = 500 // maximum data sets waiting for a template
	maxWaitingPerExporter = 250 // maximum waiting sets per exporter
	maxWaitFor            = time.Minute
	maxWaitedSize         = 16 << 20 // maximum bytes of all waiting sets
)

// counts are the published counters.
type counts struct {
	received, stored, unparsed, refused, lost, lostByKernel, missed int64
}

// collector aggregates the flow records in datagrams. It is a pure state machine, without a socket
// or a clock. Every record that it accepts is in exactly one sum.
type collector struct {
	counts
	window    *window
	exporters map[netip.Addr]*exporter
	templates int        // number of templates over all exporters
	fullUntil model.Time // do not try to evict an exporter before this time

	waiting     []waitingSet
	waitingSize int

	record dataRecord // reused for each record
}

// waitingSet is a set of records whose template has not come yet.
type waitingSet struct {
	exporter *exporter
	domain   *domain
	format   format
	id       uint16
	origin   origin
	data     []byte
}

func newCollector(by part, top int) *collector {
	return &collector{window: newWindow(by, top), exporters: map[netip.Addr]*exporter{}}
}

// handle processes one datagram. The caller may reuse the bytes afterwards.
func (c *collector) handle(from netip.Addr, datagram []byte, now model.Time) {
	if len(datagram) < 4 {
		c.countUnparsed(from, datagram, "it is too short")
		return
	}
	f := format(binary.BigEndian.Uint16(datagram))
	name, known := formatNames[f]
	if !known || f == formatSFlow && binary.BigEndian.Uint32(datagram) != 5 {
		c.countUnparsed(from, datagram, "it is neither NetFlow v5 or v9, nor IPFIX, nor sFlow v5")
		return
	}
	e := c.exporterOf(from, now)
	if e == nil {
		c.refused++
		return
	}
	e.format = name
	switch f {
	case formatNetFlow5:
		c.handleNetFlow5(e, datagram, now)
	case formatSFlow:
		c.handleSFlow(e, datagram, now)
	default:
		c.handleSets(e, f, datagram, now)
	}
}

// add counts one flow record.
func (c *collector) add(e *exporter, f *flow) {
	f.exporter = e.address.As16()
	f.has |= partExporter
	f.flows, f.rate = max(f.flows, 1), max(f.rate, 1)
	if f.first == 0 {
		f.first = f.last
	}
	if f.last == 0 {
		f.last = f.first
	}
	c.window.add(f)
	c.received++
	e.records++
}

// trackSequence records a datagram's sequence number, and counts what is missing.
func (c *collector) trackSequence(e *exporter, d *domain, at, count uint32) {
	missing := d.sequence.record(at, count)
	e.missed += missing
	c.missed += missing
}

// countUnparsed counts data that cannot be parsed.
func (c *collector) countUnparsed(from netip.Addr, data []byte, why string) {
	c.unparsed++
	c.window.addUnparsed(from, data, why)
}

// awaitTemplate queues a set until its template arrives.
func (c *collector) awaitTemplate(w waitingSet) {
	if len(c.waiting) >= maxWaiting || w.exporter.waiting >= maxWaitingPerExporter || c.waitingSize+len(w.data) > maxWaitedSize {
		c.countUnparsed(w.exporter.address, w.data, "it has records without a template, and too many others are already waiting for one")
		return
	}
	w.data = append([]byte(nil), w.data...)
	c.waiting = append(c.waiting, w)
	c.waitingSize += len(w.data)
	w.exporter.waiting++
	w.domain.waiting++
}

// release removes and returns the waiting sets that selected accepts, in order of arrival.
func (c *collector) release(selected func(*waitingSet) bool) []waitingSet {
	var out []waitingSet
	kept := c.waiting[:0]
	for i := range c.waiting {
		w := &c.waiting[i]
		if !selected(w) {
			kept = append(kept, *w)
			continue
		}
		out = append(out, *w)
		c.waitingSize -= len(w.data)
		w.exporter.waiting--
		w.domain.waiting--
	}
	clear(c.waiting[len(kept):])
	c.waiting = kept
	return out
}

// discardWaiting removes the selected waiting sets, and counts them as unparsed.
func (c *collector) discardWaiting(selected func(*waitingSet) bool) {
	for _, w := range c.release(selected) {
		c.countUnparsed(w.exporter.address, w.data, "it has records whose template did not come")
	}
}

// tick expires sets that have waited too long for their template.
func (c *collector) tick(now model.Time) {
	if len(c.waiting) > 0 {
		c.discardWaiting(func(w *waitingSet) bool { return now-w.origin.arrived > model.Time(maxWaitFor) })
	}
}

// endWindow starts a new window, and returns the previous one.
func (c *collector) endWindow() *window {
	w := c.window
	c.window = newWindow(w.by, w.top)
	return w
}
