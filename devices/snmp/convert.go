package snmp

import (
	"math"
	"strconv"
	"time"

	"banyan/model"
)

// firstUseful returns the first useful answer among a point's OIDs, and the position of that OID or
// -1. It skips empty strings and zero counters if there is an alternative, because some agents
// have 64-bit counters that never count.
func (p *point) firstUseful(answers []reading) (r reading, which int) {
	which = -1
	for i, at := range p.from {
		switch a := answers[at]; {
		case !a.present():
			if which < 0 && a.form > r.form {
				r = a // keep the reason why there is no value
			}
		case !a.blank():
			return p.preprocess(a), i
		case which < 0:
			r, which = a, i
		}
	}
	return p.preprocess(r), which
}

// blank reports whether a reading is a placeholder: an empty string or a zero counter.
func (r reading) blank() bool {
	emptyString := r.form == octets && r.text == ""
	zeroCounter := (r.form == counter64 || r.form == counter32) && r.number == 0
	return emptyString || zeroCounter
}

// convert turns a reading into the variable's value.
func (p *point) convert(r reading) (model.Value, model.Quality) {
	switch {
	case r.form == broken:
		return model.Value{}, qualityFailed
	case !r.present():
		return model.Value{}, qualityUnsupported
	}
	v := model.Value{}
	q := model.QualityGood
	ok := false
	switch p.declared.Type {
	case model.TypeString:
		v, q, ok = p.text(r)
	case model.TypeInt64, model.TypeFloat64:
		v, q, ok = p.number(r)
	case model.TypeDuration:
		v, q, ok = p.duration(r)
	case model.TypeBool:
		v = model.Bool(int64(r.number) == p.on)
		ok = r.numeric()
	case model.TypeTime:
		v, ok = instant(r)
	case model.TypeBytes:
		v, ok = model.Bytes([]byte(r.text)), r.form == octets
	}
	if !ok {
		return model.Value{}, qualityFailed
	}
	return v, q
}

func (p *point) text(r reading) (model.Value, model.Quality, bool) {
	if r.form == octets && p.declared.Values != nil { // some agents send the number as text
		if n, err := strconv.ParseInt(r.text, 10, 64); err == nil {
			r = reading{form: integer, number: uint64(n)}
		}
	}
	if r.numeric() && p.declared.Values != nil {
		n, _ := r.signed()
		v, q, err := p.declared.ConvertInt(n)
		return v, q, err == nil
	}
	if r.form == octets {
		text, ok := show(r.text, p.as)
		return model.String(text), model.QualityGood, ok
	}
	return model.String(r.plain()), model.QualityGood, true
}

// number converts a numeric reading, or text that contains a number.
func (p *point) number(r reading) (model.Value, model.Quality, bool) {
	f := 0.0
	switch r.form {
	case float:
		f = math.Float64frombits(r.number)
	case octets:
		unit := p.declared.Unit
		if p.declared.Scale != 1 || p.declared.Offset != 0 {
			unit = "" // the profile converts it
		}
		var ok bool
		if f, ok = parseQuantity(r.text, unit); !ok {
			return model.Value{}, model.Quality{}, false
		}
	default:
		if !r.numeric() {
			return model.Value{}, model.Quality{}, false
		}
		n, exact := r.signed()
		if p.unsigned && n < 0 {
			n += 1 << 32
		}
		if exact {
			v, q, err := p.declared.ConvertInt(n)
			return v, q, err == nil
		}
		f = float64(r.number)
		if p.declared.Type == model.TypeInt64 && p.declared.Scale == 1 && p.declared.Offset == 0 {
			return model.Int64(math.MaxInt64), qualityRange, true
		}
	}
	v, q, err := p.declared.Convert(f)
	return v, q, err == nil
}

// amount returns a reading as a non-negative quantity. Agents let Integer32 values above 2^31
// overflow into negative numbers.
func amount(r reading) (float64, bool) {
	n, _ := r.signed()
	if r.form == integer && n < 0 {
		n += 1 << 32
	}
	return float64(n), r.numeric()
}

// relative computes a value from other columns of its row, for the keys times and percent_of.
func (p *point) relative(r reading, cells []reading, points []point) (model.Value, model.Quality) {
	if !r.present() {
		return p.convert(r)
	}
	f, ok := amount(r)
	other := func(column int) float64 {
		if column < 0 {
			return 1
		}
		o, _ := points[column].firstUseful(cells)
		n, known := amount(o)
		ok = ok && known
		return n
	}
	f *= other(p.times)
	if p.percentOf >= 0 {
		f /= other(p.percentOf) / 100
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return model.Value{}, qualityUnsupported // the total is zero
		}
	}
	v, q, err := p.declared.Convert(f)
	if !ok || err != nil {
		return model.Value{}, qualityFailed
	}
	return v, q
}

// duration converts TimeTicks exactly. Other numbers are seconds after scaling.
func (p *point) duration(r reading) (model.Value, model.Quality, bool) {
	switch {
	case r.form == ticks && p.declared.Scale == 1 && p.declared.Offset == 0:
		return model.Duration(time.Duration(r.number) * 10 * time.Millisecond), model.QualityGood, true
	case r.form == ticks:
		v, q, err := p.declared.Convert(float64(r.number) / 100)
		return v, q, err == nil
	case r.numeric():
		n, _ := r.signed()
		v, q, err := p.declared.Convert(float64(n))
		return v, q, err == nil
	}
	return model.Value{}, model.Quality{}, false
}

// instant converts a DateAndTime, or a number of seconds since 1970.
func instant(r reading) (model.Value, bool) {
	if r.form == octets {
		t, ok := dateAndTime(r.text)
		return model.Instant(t), ok
	}
	n, _ := r.signed()
	return model.Instant(model.TimeOf(time.Unix(min(n, math.MaxUint32), 0))), r.numeric() && n > 0
}
