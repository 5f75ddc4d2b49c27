package opcua

import (
	"math"
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

func TestReadingChangesNoValue(t *testing.T) {
	onWire := func(ticks int64) time.Time {
		b := ua.NewBuffer(nil)
		b.WriteInt64(ticks)
		return ua.NewBuffer(b.Bytes()).ReadTime()
	}
	for _, c := range []struct {
		content any
		as      model.Type
		want    string // empty if it is bad
	}{
		{1.5, model.TypeInt64, ""},
		{2.0, model.TypeInt64, "2"},
		{float32(21.3), model.TypeFloat64, "21.3"},
		{float32(1 << 31), model.TypeInt64, "2147483648"},
		{int64(1<<53 + 1), model.TypeFloat64, ""},
		{int64(1<<53 + 1), model.TypeInt64, "9007199254740993"},
		{uint64(math.MaxUint64), model.TypeInt64, ""},
		{uint64(math.MaxUint64), model.TypeString, "18446744073709551615"},
		{int32(12345678), model.TypeString, "12345678"},
		{"St\xf6rung", model.TypeString, ""},
		{[]string{"\xf6"}, model.TypeString, ""},
		{onWire(math.MaxInt64), model.TypeTime, ""},
		{onWire(2650467743990000000), model.TypeTime, ""}, // the end of 9999
		{onWire(1), model.TypeTime, ""},
		{[]float64{1, math.NaN(), math.Inf(-1)}, model.TypeString, `[1,"NaN","-Infinity"]`},
		{[][]float32{{21.3}, {float32(math.Inf(1))}}, model.TypeString, `[[21.3],["Infinity"]]`},
		{[]ua.ByteArray{{1}, {2}}, model.TypeString, "[[1],[2]]"},
		{[]*ua.Variant{ua.MustVariant("a"), ua.MustVariant(true)}, model.TypeString, `["a",true]`},
		{[]*ua.LocalizedText{ua.NewLocalizedText("on")}, model.TypeString, `["on"]`},
		{[]*ua.ExtensionObject{ua.NewExtensionObject(nil)}, model.TypeString, ""},
	} {
		it := &item{point: &profiles.Point{Type: c.as}}
		value, quality, why := it.reading(dataValue(c.content, 0))
		right := quality == model.QualityGood && value.String() == c.want
		if c.want == "" {
			right = quality.Level == model.Bad && why.description() != ""
		}
		if !right {
			t.Errorf("%v as %s is %s %s, want %q", c.content, c.as, value, quality, c.want)
		}
	}
}

func TestWritingChangesNoValue(t *testing.T) {
	for _, c := range []struct {
		value         model.Value
		scale, offset float64
		to            ua.TypeID
		want          any // nil if it is refused
	}{
		{model.Float64(1.5), 1, 0, ua.TypeIDInt16, nil},
		{model.Float64(-0.2), 1, 0, ua.TypeIDByte, nil},
		{model.Float64(4.35), 0.01, 0, ua.TypeIDInt16, int16(435)},
		{model.Float64(4.355), 0.01, 0, ua.TypeIDInt16, nil},
		{model.Float64(-273.14), 0.01, -273.15, ua.TypeIDInt16, int16(1)},
		{model.Int64(15), 10, 0, ua.TypeIDInt16, nil},
		{model.Int64(1<<53 + 1), 1, 0, ua.TypeIDInt64, int64(1<<53 + 1)},
		{model.Int64(1<<53 + 1), 1, 0, ua.TypeIDDouble, nil},
		{model.Float64(21.3), 1, 0, ua.TypeIDFloat, float32(21.3)},
		{model.Float64(70), 1.8, 32, ua.TypeIDFloat, float32(38 / 1.8)},
		{model.Float64(0), 1.8, 32, ua.TypeIDFloat, float32(-32 / 1.8)},
		{model.Float64(1677721.7), 0.1, 0, ua.TypeIDFloat, nil},
		{model.Float64(16777217), 1, 0, ua.TypeIDFloat, nil},
		{model.Float64(1e-50), 1, 0, ua.TypeIDFloat, nil},
		{model.Float64(2), 1, 0, ua.TypeIDBoolean, nil},
		{model.Bool(true), 1, 0, ua.TypeIDBoolean, true},
		{model.Instant(150), 1, 0, ua.TypeIDDateTime, nil},
	} {
		got, err := encode(&profiles.Point{Type: c.value.Type(), Scale: c.scale, Offset: c.offset}, c.value, c.to)
		if got != c.want || (err == nil) == (got == nil) {
			t.Errorf("%s as %s is %v, %v; want %v", c.value, c.to, got, err, c.want)
		}
	}

	for _, status := range []ua.StatusCode{ua.StatusGoodClamped, ua.StatusBadTimeout, ua.StatusUncertain} {
		if err := writeError(status); model.KindOf(err) != model.KindUnknownFate {
			t.Errorf("%s gives %v", statusText(status), err)
		}
	}
}

// gopcua decodes in a goroutine of its own, where a panic would end the process.
func TestNegativeArrayLengthIsAnError(t *testing.T) {
	_, err := new(ua.Variant).Decode([]byte{ua.VariantArrayValues | byte(ua.TypeIDDouble), 0xfe, 0xff, 0xff, 0xff})
	if err == nil || endsSession(err) {
		t.Errorf("got %v", err)
	}
}
