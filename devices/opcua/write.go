package opcua

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

func (d *device) Write(ctx context.Context, variable int, value model.Value, _ devices.Publisher) error {
	return d.write(ctx, ":"+d.shape.Variables[variable].Name, value)
}

func (d *device) WriteChild(ctx context.Context, at []string, variable string, value model.Value, _ devices.Publisher) error {
	return d.write(ctx, "/"+strings.Join(at, "/")+":"+variable, value)
}

// write returns when the server has accepted a value. The subscription reports its effect.
func (d *device) write(ctx context.Context, address string, value model.Value) error {
	d.mu.Lock()
	s := d.session
	items := d.status.items
	discovered := d.discovered
	d.mu.Unlock()
	it := items[address]
	switch {
	case items == nil && (d.profile != nil || discovered):
		return model.Errorf(model.KindUnavailable, "there is no session with %s", d.server.endpoint)
	case it == nil:
		return model.Errorf(model.KindNotFound, "no such variable was found at the server since the device started")
	case it.node == nil:
		return model.Errorf(model.KindNotFound, "%s", it.absent.description())
	}

	ranged := make(chan error, 1) // checked concurrently, so that it does not delay the command
	go func() { ranged <- s.checkRange(ctx, it, value, d.strict) }()
	builtin, before, err := s.writtenType(ctx, it)
	if err = cmp.Or(err, <-ranged); err != nil {
		return err
	}
	content, err := encode(it.point, value, builtin)
	if err != nil {
		return err
	}

	response, err := send[*ua.WriteResponse](ctx, s, &ua.WriteRequest{NodesToWrite: []*ua.WriteValue{{
		NodeID: it.node, AttributeID: ua.AttributeIDValue, Value: &ua.DataValue{EncodingMask: ua.DataValueValue, Value: ua.MustVariant(content)},
	}}})
	if err == nil && len(response.Results) != 1 {
		err = errCount
	}
	if err != nil {
		return model.Errorf(model.KindUnknownFate, "the server did not confirm the value: %v", err)
	}
	if err := writeError(response.Results[0] & codeMask); err != nil {
		return err
	}
	s.expect(ctx, it, content, before)
	return nil
}

// writtenType returns the type that a value must have now, and the present value. It first checks that
// the node ID is still valid.
func (s *session) writtenType(ctx context.Context, it *item) (ua.TypeID, *ua.DataValue, error) {
	if err := s.check(ctx); err != nil {
		return 0, nil, model.Errorf(model.KindUnavailable, "nothing was written: %v", err)
	}
	columns, err := s.attributes(ctx, []*ua.NodeID{it.node}, ua.AttributeIDDataType, ua.AttributeIDValue)
	if err != nil {
		return 0, nil, explain("reading the variable's type", err)
	}

	dataType, value := columns[0][0], columns[1][0]
	switch {
	case contentOf(value) == nil && isBad(dataType.Status):
		return 0, nil, model.Errorf(model.KindInvalid, "the variable's type cannot be read: %v", dataType.Status)
	case contentOf(value) != nil && value.Value.Has(ua.VariantArrayValues):
		return 0, nil, model.Errorf(model.KindUnsupported, "the variable is an array, and arrays cannot be written")
	}
	return builtinOf(dataType, value), value, nil
}

// writeError interprets the result of a write. If a gateway's device did not answer, the outcome is unknown.
func writeError(status ua.StatusCode) error {
	switch level := qualityOf(status).Level; {
	case status == ua.StatusGoodClamped:
		return model.Errorf(model.KindUnknownFate, "the server wrote another value, within its limits: %v", status)
	case level == model.Uncertain, status == ua.StatusBadTimeout, status == ua.StatusBadCommunicationError:
		return model.Errorf(model.KindUnknownFate, "the server did not confirm the value: %v", status)
	case level == model.Bad:
		return model.Errorf(model.KindInvalid, "the server refused the value: %v", status)
	}
	return nil
}

// tick is the resolution of a DateTime, in nanoseconds.
const tick = 100

var integers = map[ua.TypeID]any{
	ua.TypeIDSByte: int8(0), ua.TypeIDByte: uint8(0), ua.TypeIDInt16: int16(0), ua.TypeIDUint16: uint16(0),
	ua.TypeIDInt32: int32(0), ua.TypeIDUint32: uint32(0), ua.TypeIDInt64: int64(0), ua.TypeIDUint64: uint64(0),
}

// encode converts a value to exactly the variable's type, which servers require. It refuses a value
// that would change.
func encode(p *profiles.Point, value model.Value, to ua.TypeID) (any, error) {
	switch zero, integer := integers[to]; {
	case integer:
		return encodeInteger(p, value, zero)
	case to == ua.TypeIDString && value.Type() == model.TypeString:
		return value.Text(), nil
	case to == ua.TypeIDLocalizedText && value.Type() == model.TypeString:
		return ua.NewLocalizedText(value.Text()), nil
	case to == ua.TypeIDByteString && value.Type() == model.TypeBytes:
		return value.Bytes(), nil
	case to == ua.TypeIDDateTime && value.Type() == model.TypeTime:
		if value.Time().Std().Nanosecond()%tick != 0 {
			return nil, misfit(value, "DateTime, which counts in steps of 100 ns")
		}
		return value.Time().Std(), nil
	case to != ua.TypeIDBoolean && to != ua.TypeIDFloat && to != ua.TypeIDDouble:
		return nil, model.Errorf(model.KindUnsupported, "a %s cannot be written to a variable of the server's type %s", value.Type(), to)
	}

	raw, err := p.Raw(value)
	switch {
	case err != nil:
		return nil, err
	case value.Type() == model.TypeInt64 && !fitsFloat(big.NewInt(value.Int64())):
		return nil, misfit(value, "type")
	case to == ua.TypeIDBoolean && raw != 0 && raw != 1:
		return nil, misfit(value, "Boolean")
	case to == ua.TypeIDBoolean:
		return raw != 0, nil
	case to == ua.TypeIDDouble && !math.IsInf(raw, 0):
		return raw, nil
	case !fitsFloat32(p, raw):
		return nil, misfit(value, "float32")
	}
	return float32(raw), nil
}

func misfit(value model.Value, serverType string) error {
	return model.Errorf(model.KindInvalid, "%s does not fit the server's %s", value, serverType)
}

// fitsFloat32 reports whether a raw number survives the round trip through a Float. Hardly any number does
// after a scale such as 1.8. For a scaled point it is therefore enough that the value has at most the six
// digits that a Float guarantees.
func fitsFloat32(p *profiles.Point, raw float64) bool {
	if math.Abs(raw) > math.MaxFloat32 {
		return false
	}

	back := widen(float32(raw))
	if !isScaled(p) {
		return back == raw || float64(float32(raw)) == raw
	}

	value := scaled(p, raw)
	short, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 6, 64), 64)
	underflows := math.Abs(back-raw) > 1e-6*math.Abs(raw)
	return nearly(p, value, scaled(p, back)) || nearly(p, value, short) && !underflows
}

func encodeInteger(p *profiles.Point, value model.Value, zero any) (any, error) {
	raw, err := p.RawInt(value)
	if err != nil {
		return nil, err
	}
	if unrounded, _ := p.Raw(value); !nearly(p, scaled(p, unrounded), scaled(p, float64(raw))) {
		return nil, misfit(value, fmt.Sprintf("%T without rounding", zero))
	}

	switch v := reflect.New(reflect.TypeOf(zero)).Elem(); {
	case v.CanInt() && !v.OverflowInt(raw):
		v.SetInt(raw)
		return v.Interface(), nil
	case v.CanUint() && raw >= 0 && !v.OverflowUint(uint64(raw)):
		v.SetUint(uint64(raw))
		return v.Interface(), nil
	}
	return nil, misfit(value, fmt.Sprintf("%T", zero))
}
