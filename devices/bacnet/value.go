package bacnet

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/invalid"
	"banyan/model"
)

var (
	qualityFailed      = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	qualityRange       = model.Quality{Level: model.Bad, Reason: model.ReasonRange}
	qualityUnsupported = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
	qualityOutOfUse    = model.Quality{Level: model.Bad, Reason: model.ReasonDisabled}
	qualityOverridden  = model.Quality{Level: model.Uncertain, Reason: model.ReasonDisabled}
	qualityHalted      = model.Quality{Level: model.Uncertain, Reason: model.ReasonFailed}
)

// problem is why a value is not good. The zero value is none.
type problem struct {
	quality model.Quality
	text    string
}

var problemUndecodable = problem{devices.QualityUndecodable, "its text cannot be decoded: check the setting encoding"}

func problemOf(err error) problem {
	switch {
	case err == nil:
		return problem{}
	case errors.Is(err, client.ErrSilent):
		return problem{model.QualityNoReply, err.Error()}
	case client.IsAny(err, wire.ErrUnknownObject, wire.ErrUnknownProperty):
		return problem{qualityUnsupported, err.Error()}
	}
	return problem{qualityFailed, err.Error()}
}

// maxExact is the limit up to which a float64 represents every integer exactly.
const maxExact = 1 << 53

// numberOf accepts any numeric type, because schedules have all of them and gateways mix them up.
func numberOf(e wire.Element) (float64, bool) {
	if e.Class != wire.Application {
		return 0, false
	}
	if n, ok := e.Unsigned(); ok {
		return float64(n), n <= maxExact
	}
	if n, ok := e.Signed(); ok {
		return float64(n), n >= -maxExact && n <= maxExact
	}
	if b, ok := e.Bool(); ok {
		return float64(model.Bool(b).Bits()), true
	}
	return e.Float()
}

func isFinite(n float64) bool { return !math.IsNaN(n) && !math.IsInf(n, 0) }

// valueOf converts a present value. With a problem there may be no value.
func (d *description) valueOf(e wire.Element) (model.Value, problem) {
	if text, isText, valid := e.TextIn(d.encoding); isText && d.value == model.TypeString {
		if !valid {
			return model.String(text), problemUndecodable
		}
		return model.String(text), problem{}
	}

	n, ok := numberOf(e)
	switch {
	case e.Is(wire.TagNull):
		return model.Value{}, problem{qualityUnsupported, "the value is null"}
	case !ok || !isFinite(n*d.scale):
	case d.value == model.TypeFloat64:
		return model.Float64(d.scaled(n)), problem{}
	case d.value == model.TypeBool && (n == 0 || n == 1):
		return model.Bool(n == 1), problem{}
	case d.value == model.TypeInt64 && n == math.Trunc(n) && math.Abs(n) <= maxExact:
		if !d.hasState(int64(n)) {
			return model.Int64(int64(n)), problem{qualityRange, fmt.Sprintf("it has no state %.0f", n)}
		}
		return model.Int64(int64(n)), problem{}
	}
	return model.Value{}, problem{qualityFailed, fmt.Sprintf("the value %.40q is not valid for its type", e)}
}

// scaled applies the scale, and rounds off the error that a factor like 0.1 adds in the last digit.
func (d *description) scaled(n float64) float64 {
	if d.scale != 1 {
		n, _ = strconv.ParseFloat(strconv.FormatFloat(n*d.scale, 'g', 15, 64), 64)
	}
	return n
}

func (d *description) hasState(n int64) bool {
	tooHigh := d.stateCount > 0 && uint64(n) > d.stateCount
	return !d.isMultiState() || n >= 1 && !tooHigh
}

// format returns a value as users read it.
func (d *description) format(v model.Value) string {
	if name, named := d.names[v.Bits()]; named && !v.IsNone() {
		return name
	}
	return v.String()
}

// stateNamed is the inverse of format, for objects with states.
func (d *description) stateNamed(text string) (model.Value, error) {
	var found []model.Value
	var names []string
	for _, n := range slices.Sorted(maps.Keys(d.names)) {
		if names = append(names, d.names[n]); strings.EqualFold(d.names[n], text) {
			found = append(found, model.Scalar(d.value, n))
		}
	}

	switch {
	case len(found) > 1:
		return model.Value{}, invalid.Input("give the value instead", "several states are called %.60q", text)
	case len(names) == 0:
		return model.Value{}, invalid.Input("give the value instead", "its states have no names")
	case len(found) == 0:
		return model.Value{}, invalid.Input("", "it has no state %.60q: use one of %.500s", text, strings.Join(names, ", "))
	}
	return found[0], nil
}

// elementOf converts a value to write, and refuses one that the object's type cannot hold.
func (d *description) elementOf(v model.Value) (wire.Element, error) {
	n, f := int64(v.Bits()), v.Float64()
	_, isState := d.states[v.Bits()]
	switch {
	case v.Type() != d.value:
		return wire.Element{}, invalid.Input("", "give a value of the type %s, or the text of a state", d.value)
	case !d.hasState(n), d.states != nil && !isState:
		return wire.Element{}, invalid.Input("see its variable states", "it has no state %d", n)
	}

	text, err := d.encoding.Encode(v.Text())
	fits, e := err == nil, wire.Text(text)
	switch d.tag {
	case wire.TagReal:
		losesDigits := math.Abs(f) > 1<<24 && float64(float32(f)) != f
		fits = isFinite(f) && !losesDigits
		e = wire.Real(float32(f))
	case wire.TagDouble:
		fits, e = isFinite(f), wire.Double(f)
	case wire.TagEnum:
		e = wire.Enum(v.Bits())
	case wire.TagUnsigned:
		fits = n >= 0 && n <= math.MaxUint32
		e = wire.Unsigned(v.Bits())
	case wire.TagSigned:
		fits = n >= math.MinInt32 && n <= math.MaxInt32
		e = wire.Signed(n)
	}
	if !fits {
		return e, invalid.Input("", "an object of the type %s cannot hold %s", d.typ, v)
	}
	return e, nil
}

// health is what a device says about the value of an object.
type health struct {
	flags, reliability uint64
	outOfService       bool
}

var faultQualities = map[string]model.Quality{
	"over-range": qualityRange, "under-range": qualityRange, "multi-state-out-of-range": qualityRange, "communication-failure": model.QualityNoReply,
}

// allFlags returns the status flags, with those added that some devices fail to set.
func (h health) allFlags() uint64 {
	if h.reliability != 0 {
		h.flags |= wire.FlagFault
	}
	if h.outOfService {
		h.flags |= wire.FlagOutOfService
	}
	return h.flags
}

func (h health) quality(r role) model.Quality {
	switch flags := h.allFlags(); {
	case flags&wire.FlagOutOfService != 0:
		return qualityOutOfUse
	case flags&wire.FlagFault != 0:
		return faultQualities[wire.Reliabilities[h.reliability]].Worse(qualityFailed)
	case flags&wire.FlagOverridden != 0 && r == input:
		return qualityOverridden
	}
	return model.QualityGood
}

func (h health) words() []string {
	var words []string
	for i, word := range []string{"alarm", "fault", "overridden", "out-of-service"} {
		if 1<<i == wire.FlagFault && h.reliability != 0 {
			word += " (" + wire.Reliabilities.Of(h.reliability, "reliability") + ")"
		}
		if h.allFlags()&(1<<i) != 0 {
			words = append(words, word)
		}
	}
	return words
}
