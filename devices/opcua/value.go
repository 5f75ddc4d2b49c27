package opcua

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"time"
	"unicode/utf8"

	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// The parts of a status code (OPC 10000-4, StatusCode).
const (
	codeMask             = 0xffff0000
	flagSemanticsChanged = 0x4000
	flagOverflow         = 0x0480 // with the info type DataValue
)

var reasons = map[ua.StatusCode]model.Reason{
	ua.StatusBadNoCommunication: model.ReasonNoReply, ua.StatusBadCommunicationError: model.ReasonNoReply,
	ua.StatusBadNotConnected: model.ReasonNoReply, ua.StatusBadTimeout: model.ReasonNoReply,
	ua.StatusBadNodeIDUnknown: model.ReasonUnsupported, ua.StatusBadNodeIDInvalid: model.ReasonUnsupported,
	ua.StatusBadAttributeIDInvalid: model.ReasonUnsupported, ua.StatusBadNotReadable: model.ReasonUnsupported,
	ua.StatusBadOutOfRange: model.ReasonRange, ua.StatusUncertainEngineeringUnitsExceeded: model.ReasonRange,
	ua.StatusBadWaitingForInitialData: model.ReasonNotRead, ua.StatusUncertainInitialValue: model.ReasonNotRead,
	ua.StatusUncertainLastUsableValue: model.ReasonStale, ua.StatusUncertainNoCommunicationLastUsableValue: model.ReasonStale,
	ua.StatusBadOutOfService: model.ReasonDisabled, ua.StatusBadConfigurationError: model.ReasonNotSet,
	ua.StatusBadNoData: model.ReasonUnsupported, ua.StatusBadNotSupported: model.ReasonUnsupported,
}

// qualityOf maps a status code. Its top two bits are the severity, and its low 16 bits are flags
// (OPC 10000-4, StatusCode).
func qualityOf(status ua.StatusCode) model.Quality {
	level := min(model.Level(status>>30), model.Bad)
	if level == model.Good {
		return model.QualityGood
	}
	reason, known := reasons[status&codeMask]
	if !known {
		reason = model.ReasonFailed
	}
	return model.Quality{Level: level, Reason: reason}
}

func isBad(status ua.StatusCode) bool { return qualityOf(status).Level == model.Bad }

func contentOf(v *ua.DataValue) any {
	if v == nil || v.Value == nil {
		return nil
	}
	return v.Value.Value()
}

// reading converts what the server reported for an item.
func (it *item) reading(v *ua.DataValue) (model.Value, model.Quality, fault) {
	refuse := func(f fault) (model.Value, model.Quality, fault) { return model.Value{}, qualityOf(f.status), f }
	quality := qualityOf(v.Status)
	reported := fault{status: v.Status & codeMask}
	switch {
	case quality.Level == model.Bad:
		return refuse(reported)
	case contentOf(v) == nil:
		return refuse(faultNull)
	case quality.Level == model.Good:
		reported = fault{}
	}

	natural := typeOf(v.Value.Type(), v.Value.Has(ua.VariantArrayValues))
	widened := natural == model.TypeInt64 && it.point.Type == model.TypeFloat64
	followsValue := it.typing == typedByValue || it.typing == typedByDefault
	retyped := natural != it.point.Type && !widened
	switch {
	case natural == model.TypeNone:
		return refuse(faultStructure)
	case it.otherUnit, retyped && followsValue:
		return refuse(faultRedeclared)
	}

	value, own, err := convert(it.point, contentOf(v))
	if err == nil && value.Type() != it.point.Type {
		err = fmt.Errorf("the value is of type %s, not %s", value.Type(), it.point.Type)
	}
	switch {
	case err != nil && retyped && it.typing == typedByDataType:
		return refuse(faultRedeclared)
	case err != nil:
		return refuse(fault{ua.StatusBadTypeMismatch, err.Error()})
	case value.Size() > model.MaxValueBytes:
		return refuse(fault{ua.StatusBadEncodingLimitsExceeded, "the value is larger than 1 MiB"})
	}
	return value, quality.Worse(own), reported
}

// convert converts the content of a variant. It fails rather than change the value.
func convert(p *profiles.Point, content any) (model.Value, model.Quality, error) {
	switch v := content.(type) {
	case bool:
		if v {
			return p.ConvertInt(1)
		}
		return p.ConvertInt(0)
	case float32:
		return convertFloat(p, widen(v))
	case float64:
		return convertFloat(p, v)
	case time.Time:
		if !time.Unix(0, v.UnixNano()).Equal(v) {
			return model.Value{}, mapping.Unreadable, errors.New("the time is not set, or outside of the years 1678 to 2262")
		}
		return model.Instant(model.TimeOf(v)), model.QualityGood, nil
	case []byte:
		if p.Type == model.TypeBytes {
			return model.Bytes(v), model.QualityGood, nil
		}
		content = ua.ByteArray(v)
	case string:
		if p.Type == model.TypeBytes {
			return model.Bytes([]byte(v)), model.QualityGood, nil
		}
	}

	switch v := reflect.ValueOf(content); {
	case v.CanInt():
		return convertInteger(p, big.NewInt(v.Int()))
	case v.CanUint():
		return convertInteger(p, new(big.Int).SetUint64(v.Uint()))
	case v.Kind() == reflect.Slice:
		elements, err := jsonOf(content)
		if err != nil {
			return model.Value{}, mapping.Unreadable, err
		}
		encoded, err := json.Marshal(elements)
		return model.String(string(encoded)), model.QualityGood, err
	}
	text, err := textOf(content)
	return model.String(text), model.QualityGood, err
}

func textOf(content any) (text string, err error) {
	switch v := content.(type) {
	case string:
		text = v
	case ua.XMLElement:
		text = string(v)
	case *ua.LocalizedText:
		text = v.Text
	case *ua.QualifiedName:
		text = v.Name
	case fmt.Stringer:
		text = v.String()
	default:
		return "", errors.New(faultStructure.detail)
	}

	if !utf8.ValidString(text) {
		return "", errors.New("the text is not UTF-8; a profile can read it with the type bytes")
	}
	return text, nil
}

// jsonOf prepares an array or one of its elements for encoding/json. As in OPC UA's own JSON
// encoding, numbers that JSON lacks are strings.
func jsonOf(content any) (_ any, err error) {
	switch v := content.(type) {
	case nil, bool, []byte, time.Time:
		return v, nil
	case *ua.Variant:
		return jsonOf(v.Value())
	case float32:
		return jsonOf(widen(v))
	case float64:
		switch {
		case math.IsNaN(v):
			return "NaN", nil
		case math.IsInf(v, 1):
			return "Infinity", nil
		case math.IsInf(v, -1):
			return "-Infinity", nil
		}
		return v, nil
	}

	switch v := reflect.ValueOf(content); {
	case v.CanInt(), v.CanUint():
		return content, nil
	case v.Kind() == reflect.Slice:
		elements := make([]any, v.Len())
		for i := 0; i < len(elements) && err == nil; i++ {
			elements[i], err = jsonOf(v.Index(i).Interface())
		}
		return elements, err
	}
	return textOf(content)
}
