package cli

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"
)

// ValueJSON returns the canonical JSON form of a value. One of an unknown type passes unchanged.
func ValueJSON(typ string, v *structpb.Value) json.RawMessage {
	if v == nil {
		return json.RawMessage("null")
	}
	raw, err := protojson.Marshal(v)
	if err != nil {
		return json.RawMessage("null") // NaN, which JSON cannot express as a number
	}
	if known, err := model.ParseType(typ); err == nil {
		if value, err := model.DecodeJSON(known, raw); err == nil {
			return value.JSON()
		}
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, raw) // cannot fail: protojson writes valid JSON
	return compact.Bytes()
}

// ValueText formats a value for display.
func ValueText(typ string, v *structpb.Value) string {
	raw := ValueJSON(typ, v)
	if known, err := model.ParseType(typ); err == nil {
		if value, err := model.DecodeJSON(known, raw); err == nil {
			return value.String()
		}
	}
	return string(raw)
}

// Reading prints as model.Reading does: the same keys in the same order, without empty ones.
type Reading struct{ *apiv1.Reading }

// readingForm is the order of the keys.
type readingForm struct {
	Path      string          `json:"path"`
	Name      string          `json:"name,omitempty"`
	Type      string          `json:"type,omitempty"`
	Value     json.RawMessage `json:"value"`
	Unit      string          `json:"unit,omitempty"`
	Quality   string          `json:"quality,omitempty"`
	Reason    string          `json:"reason,omitempty"`
	Since     string          `json:"since,omitempty"`
	Time      string          `json:"time,omitempty"`
	Published string          `json:"published,omitempty"`
	Received  string          `json:"received,omitempty"`
	Revision  string          `json:"revision,omitempty"`
	AsOf      string          `json:"as_of,omitempty"`
	Via       []string        `json:"via,omitempty"`
}

// MarshalJSON is the JSON form of model.Reading.
func (r Reading) MarshalJSON() ([]byte, error) {
	return json.Marshal(readingForm{
		Path: r.GetPath(), Name: r.GetName(), Type: r.GetType(), Value: ValueJSON(r.GetType(), r.GetValue()), Unit: r.GetUnit(),
		Quality: r.GetQuality(), Reason: r.GetReason(), Since: r.GetSince(), Time: r.GetTime(), Published: r.GetPublished(),
		Received: r.GetReceived(), Revision: r.GetRevision(), Via: r.GetVia(), AsOf: r.GetAsOf(),
	})
}

// Address is PATH:NAME.
func (r Reading) Address() string { return r.GetPath() + ":" + r.GetName() }

// Text is the value with its unit: rounded for a variable, exact for a setting.
func (r Reading) Text() string {
	if r.GetRevision() == "" {
		return measureText(r.GetType(), r.GetValue(), r.GetUnit())
	}
	text := ValueText(r.GetType(), r.GetValue())
	if _, none := r.GetValue().GetKind().(*structpb.Value_NullValue); !none && r.GetValue() != nil && r.GetUnit() != "" {
		text += " " + r.GetUnit()
	}
	return text
}

// Short is the value with its unit for a table: rounded, and cut to a width.
func (r Reading) Short(maxWidth int) string {
	text := r.Text()
	if f, is := r.GetValue().GetKind().(*structpb.Value_NumberValue); is && r.GetType() == model.TypeFloat64.String() && r.GetRevision() != "" {
		text = strings.TrimSpace(strconv.FormatFloat(f.NumberValue, 'g', 6, 64) + " " + r.GetUnit())
	}
	return Cut(Clean(text), maxWidth)
}

// Quality formats the quality and, unless it is good, since when it has applied.
func (r Reading) Quality(now time.Time) string {
	text := QualityText(r.GetQuality(), r.GetReason())
	if since := Age(r.GetSince(), now); since != "" && r.GetQuality() != "good" {
		text += " since " + since
	}
	return text
}

// Newest is the age of a variable's value, or "setting" for a setting.
func (r Reading) Newest(now time.Time) string {
	if old := Age(r.GetTime(), now); old != "" {
		return old
	}
	if r.GetRevision() != "" {
		return "setting"
	}
	return "-"
}

// Line is value, unit, quality and age.
func (r Reading) Line(now time.Time) string { return Clean(r.Text()) + "  " + r.Standing(now) }

// Standing formats the quality and the age of the reading.
func (r Reading) Standing(now time.Time) string {
	parts := []string{Clean(r.Quality(now)), Clean(r.Newest(now))}
	if asOf := Age(r.GetAsOf(), now); asOf != "" {
		parts = append(parts, "last confirmed "+Clean(asOf))
	}
	return strings.Join(parts, "  ")
}

// QualityText formats a quality with its reason.
func QualityText(level, reason string) string {
	if reason == "" {
		return level
	}
	return level + "/" + reason
}
