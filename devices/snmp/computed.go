package snmp

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// checkComputed parses the keys no_value, preprocess, compute and suffix. all has the point and its
// siblings.
func checkComputed(p *profiles.Point, o *object, keys *pointKeys, all []profiles.Point) {
	o.steps = profiles.ReadSteps(p, keys.Preprocess)
	o.compute = profiles.ReadCompute(p, keys.Compute, all)
	for _, text := range keys.NoValue {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			p.Source.Fault("no_value", "list whole numbers as the device sends them, like [-1, 65535]", "%.40q is not a whole number", text)
		}
		o.noValue = append(o.noValue, n)
	}
	if keys.Suffix != "" {
		o.suffix = "." + keys.Suffix
	}
	_, notArcs := parseOID("1.3" + o.suffix)
	suffixAlone := keys.Suffix != "" && keys.By == ""
	plainRead := len(keys.OIDs) == 1 && !p.Rate && !p.Writable
	usesOtherColumns := keys.Times+keys.PercentOf+keys.Decimals+keys.SIScale+keys.Limit != ""
	switch {
	case notArcs != nil:
		p.Source.Fault("suffix", "write numbers with dots between them", "suffix is %.40q", keys.Suffix)
	case suffixAlone && (!plainRead || usesOtherColumns):
		p.Source.Fault("suffix", "give one oid, and no rate, writable or other column", "suffix alone reads one object as it is")
	case keys.Compute != "" && (len(keys.OIDs)+len(keys.Preprocess)+len(keys.Where)+len(keys.Unless)+len(keys.ListedIn)+len(keys.SameAs) > 0 ||
		keys.Index+keys.By+keys.Times+keys.PercentOf+keys.Decimals+keys.SIScale != "" || keys.Static):
		p.Source.Fault("compute", "leave the other keys of SNMP out", "a computed value is not read from the device")
	case len(o.steps) > 0 && keys.Index+keys.Limit+keys.As != "":
		p.Source.Fault("preprocess", "leave index, limit and as out", "only the plain text of an object can be preprocessed")
	}
}

// preprocess applies a point's no_value list and preprocessing steps to a reading. It also converts a
// counter that is sent as text or as a float, whose raw value would otherwise be shown as the rate.
func (p *point) preprocess(r reading) reading {
	if r.numeric() && slices.Contains(p.noValue, int64(r.number)) {
		return reading{form: absent}
	}
	usableAsIs := len(p.steps) == 0 && (!p.declared.Rate || r.numeric())
	if usableAsIs || !r.present() {
		return r
	}
	text := r.plain()
	if r.form == float {
		text = strconv.FormatFloat(math.Float64frombits(r.number), 'f', -1, 64)
	} else if r.form == octets && !isText(strings.TrimRight(r.text, "\x00")) {
		text = fmt.Sprintf("% X", r.text) // as snmpwalk shows it
	}
	text, ok := p.steps.Apply(text)
	count, notCount := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
	whole, notWhole := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	switch {
	case !ok && p.onNameplate: // such as a description without a version in it
		return reading{form: absent}
	case !ok || p.declared.Rate && notCount != nil:
		return reading{form: broken}
	case p.declared.Rate:
		return reading{form: counter64, number: count}
	case notWhole == nil && (p.declared.Type != model.TypeString || p.declared.Values != nil):
		return reading{form: integer, number: uint64(whole)}
	}
	return reading{form: octets, text: text}
}

// computed returns the value of a point that has the key compute. before ends with the updates of
// the points that precede it in its profile or table.
func (p *point) computed(before []devices.Update) (model.Value, model.Quality) {
	before = before[len(before)-p.position:]
	return p.compute.Compute(p.declared, func(i int) (model.Value, model.Quality) { return before[i].Value, before[i].Quality })
}
