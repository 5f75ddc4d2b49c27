package flows

import (
	"encoding/binary"

	"banyan/model"
)

// Numbers of the sets that hold templates (RFC 3954, section 5.2; RFC 7011, section 3.3.2).
const (
	templates9     = 0
	options9       = 1
	templatesIPFIX = 2
	optionsIPFIX   = 3
)

// handleSets processes a NetFlow v9 or IPFIX datagram: a header, then sets of templates or records.
func (c *collector) handleSets(e *exporter, f format, datagram []byte, now model.Time) {
	at, number, id, sets, ok := readHeader(f, datagram)
	if !ok {
		c.countUnparsed(e.address, datagram, "it is shorter than its header says")
		return
	}
	d := e.domainOf(f, id)
	if d == nil {
		c.refused++
		return
	}
	at.arrived = now
	records, sure := 0, true
	for len(sets) >= 4 {
		set := binary.BigEndian.Uint16(sets)
		length := int(binary.BigEndian.Uint16(sets[2:]))
		if length < 4 || length > len(sets) {
			c.countUnparsed(e.address, datagram, "it has a set that is cut short")
			sure = false
			break
		}
		body := sets[4:length]
		sets = sets[length:]
		netFlowTemplates := f == formatNetFlow9 && (set == templates9 || set == options9)
		ipfixTemplates := f == formatIPFIX && (set == templatesIPFIX || set == optionsIPFIX)
		switch {
		case set >= firstDataSet:
			n, known := c.handleRecords(e, d, f, set, body, at)
			records, sure = records+n, sure && known
		case netFlowTemplates, ipfixTemplates:
			c.handleTemplates(e, d, f, body, set == options9 || set == optionsIPFIX, now)
		}
	}
	if f == formatNetFlow9 {
		c.trackSequence(e, d, number, 1)
		return
	}
	c.trackSequence(e, d, number, uint32(records)) // IPFIX sequence numbers count records, not datagrams
	if !sure {
		d.sequence.reset()
	}
}

// readHeader reads the header of NetFlow v9 (RFC 3954, section 5.1) or of IPFIX (RFC 7011, section 3.1).
func readHeader(f format, b []byte) (at origin, number, domain uint32, sets []byte, ok bool) {
	word := func(i int) uint32 { return binary.BigEndian.Uint32(b[i:]) }
	if f == formatNetFlow9 {
		if len(b) < 20 {
			return at, 0, 0, nil, false
		}
		at = origin{up: word(4), hasUp: true, exported: model.Time(word(8)) * 1e9}
		return at, word(12), word(16), b[20:], true
	}
	if len(b) < 16 {
		return at, 0, 0, nil, false
	}
	length := int(binary.BigEndian.Uint16(b[2:]))
	if length < 16 || length > len(b) {
		return at, 0, 0, nil, false
	}
	return origin{exported: model.Time(word(4)) * 1e9}, word(8), word(12), b[16:length], true
}

// handleTemplates stores a set of templates, and processes the records that waited for them.
func (c *collector) handleTemplates(e *exporter, d *domain, f format, set []byte, options bool, now model.Time) {
	for len(set) > 0 {
		id, t, rest, err := readTemplate(set, f, options)
		if err != nil {
			c.countUnparsed(e.address, set, "it has "+err.Error())
		}
		set = rest
		if t == nil {
			continue
		}
		if d.templates[id] == nil {
			if !c.canAddTemplate(e, now) {
				c.refused++
				continue
			}
			if d.templates == nil {
				d.templates = map[uint16]*template{}
			}
			e.templates++
			c.templates++
		}
		t.refreshed = now
		d.templates[id] = t
		if d.waiting > 0 {
			for _, w := range c.release(func(w *waitingSet) bool { return w.domain == d && w.id == id }) {
				c.handleRecords(e, d, f, id, w.data, w.origin)
			}
		}
	}
}

// handleRecords processes a data set. Without its template, the set is queued and its number of
// records is unknown.
func (c *collector) handleRecords(e *exporter, d *domain, f format, id uint16, set []byte, at origin) (records int, known bool) {
	t := d.templates[id]
	if t == nil {
		c.awaitTemplate(waitingSet{exporter: e, domain: d, format: f, id: id, origin: at, data: set})
		return 0, false
	}
	for data := set; len(data) >= t.minSize; {
		at.bootTime = d.bootTime
		r := &c.record
		*r = dataRecord{}
		var whole bool
		if data, whole = t.read(r, data, &at); !whole {
			c.countUnparsed(e.address, set, "it has a record that is cut short")
			return records, false
		}
		records++
		if t.isOptions {
			d.learn(r)
			continue
		}
		r.rate = d.rateOf(r)
		if r.first == 0 && r.last == 0 {
			r.last = at.exported
		}
		c.add(e, &r.flow)
	}
	return records, true
}
