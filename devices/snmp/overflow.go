package snmp

import (
	"math"
	"slices"

	"banyan/devices"
	"banyan/model"
)

// markOverflows marks a row's sizes and its percentage as uncertain if a count of allocation units
// has overflowed in the agent. Some agents clamp the count at the largest Integer32. Others let it
// wrap, which is detected if the percentage is out of range, or if another table reports a size
// that a 32-bit count cannot reach.
func (t *tableState) markOverflows(d *device, w *row, batch []devices.Update) {
	for i := range t.points {
		if t.points[i].percentOf < 0 {
			continue
		}
		total := &t.points[t.points[i].percentOf]
		if total.times < 0 {
			continue
		}

		count, _ := total.firstUseful(t.cells(w))
		unit := goodNumber(batch[total.times])
		unreachable := unit > 0 && d.sizeIn(total.sizeIn, w.label) >= unit*(1<<32)

		// The used space of such a volume wraps next, and its percentage then looks right again.
		used, _ := t.points[i].firstUseful(t.cells(w))
		if batch[i].Quality == qualityRange && uint32(used.number) > math.MaxInt32 {
			w.wrappedSize = count.number
		}
		wrapped := batch[i].Quality == qualityRange || w.wrappedSize != 0 && w.wrappedSize == count.number
		if !wrapped && count.number != math.MaxInt32 && !unreachable {
			continue
		}
		for k := range t.points {
			if k == i || t.points[k].times == total.times {
				batch[k].Quality = batch[k].Quality.Worse(qualityRange)
			}
		}
	}
}

// sizeIn returns the largest size that these tables show for a label, or 0.
func (d *device) sizeIn(tables []string, label string) (size float64) {
	for _, t := range d.tables {
		if !slices.Contains(tables, t.declared.Name) {
			continue
		}
		for _, w := range t.order {
			if !w.hidden && w.label == label {
				size = max(size, w.size)
			}
		}
	}
	return size
}

// goodNumber returns the number in an update, or 0 if it has no good one.
func goodNumber(u devices.Update) float64 {
	switch {
	case u.Quality != model.QualityGood:
		return 0
	case u.Value.Type() == model.TypeInt64:
		return float64(u.Value.Int64())
	}
	return u.Value.Float64()
}
