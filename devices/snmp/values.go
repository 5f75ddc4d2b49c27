package snmp

import (
	"strings"

	"banyan/devices"
	"banyan/model"
)

// batch returns the updates of all variables of a row, in order. The next call reuses the slice.
func (t *tableState) batch(d *device, w *row) []devices.Update {
	batch := t.scratch.batch[:0]
	cells := t.cells(w)
	source := model.TimeOf(w.at.wall)
	speed := int64(0)
	if t.isInterfaces {
		ifSpeed := cells[t.points[ifColumns.ifSpeed].from[0]]
		speed = speedOf(ifSpeed, cells[t.points[ifColumns.highSpeed].from[0]])
		t.checkDiscontinuity(w, cells)
	}
	rates := 0
	for i := range t.points {
		p := &t.points[i]
		u := devices.Update{Variable: i, Source: t.sourceTime(w, p, source)}
		if p.declared.Rate {
			maxRate := 0.0
			if t.isInterfaces && (i == ifColumns.inRate || i == ifColumns.outRate) {
				maxRate = float64(speed) / 8
			}
			u.Value, u.Quality = t.rate(w, p, rates, maxRate)
			rates++
		} else if p.compute != nil {
			u.Value, u.Quality = p.computed(batch)
		} else {
			u.Value, u.Quality = t.value(d, w, p, d.texts.convert)
		}
		if p.declared.Name == "size" {
			w.size = goodNumber(u)
		}
		batch = append(batch, u)
	}
	t.markOverflows(d, w, batch)
	t.fillComparisons(d, w, batch)
	if t.isInterfaces {
		batch = w.flaps.add(addUsage(batch, speed, source), w.at)
	}
	t.scratch.batch = batch
	return batch
}

// failedBatch returns the updates for a row that could not be read because the table's walk failed.
func (t *tableState) failedBatch() []devices.Update {
	batch := t.scratch.batch[:0]
	for i := range t.schema.Variables {
		batch = append(batch, devices.Update{Variable: i, Quality: qualityFailed, Source: model.TimeOf(t.clock.seen)})
	}
	t.scratch.batch = batch
	return batch
}

// checkDiscontinuity discards an interface's counters if its ifCounterDiscontinuityTime has changed.
func (t *tableState) checkDiscontinuity(w *row, cells []reading) {
	began := cells[t.points[ifColumns.discontinuity].from[0]]
	if began.form == ticks && began.number != w.discontinuity {
		w.discontinuity, w.counters = began.number, nil
	}
}

// value returns the value of a row's variable, unless the column's conditions exclude this row.
func (t *tableState) value(d *device, w *row, p *point, convert converter) (model.Value, model.Quality) {
	if !p.guard.empty() {
		if admitted, known := p.guard.admits(t.getter(d, w)); !known {
			return model.Value{}, qualityFailed
		} else if !admitted {
			return model.Value{}, qualityUnsupported
		}
	}
	return t.unguarded(d, w, p, convert)
}

// getter gives conditions the values of a row, before any condition is applied to them.
func (t *tableState) getter(d *device, w *row) getter {
	return func(r ref) (model.Value, model.Quality) {
		return t.unguarded(d, w, &t.points[r.column], d.texts.convertForCondition)
	}
}

// unguarded returns a value without applying conditions. It comes from the row's own column, its
// index, or a column of another table.
func (t *tableState) unguarded(d *device, w *row, p *point, convert converter) (model.Value, model.Quality) {
	switch {
	case w.gone != "":
		return t.vanishedValue(w, p)
	case p.part >= 0:
		parts, err := decodeIndex(t.index, w.index)
		if err != nil {
			return model.Value{}, qualityFailed
		}
		return convert(p, parts[p.part].value)
	case p.lookup >= 0:
		key, ok := t.lookupKey(w, p)
		if !ok {
			return model.Value{}, qualityUnsupported
		}
		if p.limit > 0 {
			return p.sensor(sensorLimit(d.lookups[p.oids[0]], key, p.limit-1), t.cells(w), t.points)
		}
		r, found := d.lookups[p.oids[0]][strings.TrimPrefix(key+p.suffix, ".")]
		if !found {
			r = d.lookups[p.oids[0]][""]
		}
		return convert(p, p.preprocess(r))
	}
	cells := t.cells(w)
	r, _ := p.firstUseful(cells)
	if p.times >= 0 || p.percentOf >= 0 {
		return p.relative(r, cells, t.points)
	}
	if p.decimals >= 0 || p.siScale >= 0 {
		return p.sensor(r, cells, t.points)
	}
	return convert(p, r)
}

// lookupKey returns the index by which a row finds its entry in another table.
func (t *tableState) lookupKey(w *row, p *point) (string, bool) {
	if p.by < 0 { // suffix alone
		return "", true
	} else if p.by < len(t.index) {
		parts, err := decodeIndex(t.index, w.index)
		if err != nil {
			return "", false
		}
		return parts[p.by].arcs, true
	}
	by := &t.points[p.by-len(t.index)]
	if by.part >= 0 {
		parts, err := decodeIndex(t.index, w.index)
		if err != nil {
			return "", false
		}
		return parts[by.part].arcs, true
	}
	r, _ := by.firstUseful(t.cells(w))
	kind := indexInteger
	switch r.form {
	case octets:
		kind = indexString
	case address:
		kind = indexIP
	case objectID:
		kind = indexRest
	}
	return encodePart(kind, r)
}

// rate returns the rate of a row's counter. number is its index among the row's counters.
func (t *tableState) rate(w *row, p *point, number int, maxRate float64) (model.Value, model.Quality) {
	cells := t.cells(w)
	r, which := p.firstUseful(cells)
	if !r.numeric() {
		return p.convert(r)
	}
	for len(w.counters) <= number {
		w.counters = append(w.counters, counter{})
	}
	at := t.scratch.when[w.line*len(t.columns)+p.from[which]]
	return p.rate(&w.counters[number], r, which, at, maxRate)
}

// rate returns the scaled rate of a counter.
func (p *point) rate(c *counter, r reading, which int, at *moment, maxRate float64) (model.Value, model.Quality) {
	if c.started && c.which != which {
		c.drop() // the value now comes from another OID
	}
	c.which = which
	perSecond, quality := c.next(r, at, maxRate)
	if !c.rated {
		return model.Value{}, quality
	}
	v, judged, err := p.declared.Convert(perSecond)
	if err != nil {
		return model.Value{}, qualityFailed
	}
	return v, quality.Worse(judged)
}
