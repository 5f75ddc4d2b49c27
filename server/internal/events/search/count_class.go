package search

import (
	"math"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
)

// classOf returns an event's class. counts is false if the event lacks the requested numeric field.
func (c *Census) classOf(e *model.KeptEvent) (class model.EventClass, counts bool) {
	class = model.EventClass{Context: e.Context, Name: e.Name, Severity: e.Severity}
	if c.Every > 0 {
		class.Period = int64(e.Committed) / int64(c.Every)
	}
	switch {
	case c.By == "source":
		class.Value = e.Source
	case strings.HasPrefix(c.By, fieldPrefix):
		class.Value = plainValue(fieldNamed(e, c.By))
	}
	if c.Of == "" {
		return class, true
	}
	class.Size, counts = sizeClass(fieldNamed(e, c.Of))
	return class, counts
}

// fieldPrefix marks the name of an event field.
const fieldPrefix = "fields."

func fieldNamed(e *model.KeptEvent, name string) model.Value {
	for i := range e.Fields {
		if e.Fields[i].Name == name[len(fieldPrefix):] {
			return eventrecorder.FieldValue(e, &e.Fields[i])
		}
	}
	return model.Value{}
}

// maxGroupValue is the length to which a value is cut for grouping.
const maxGroupValue = 100

// plainValue returns the text by which a value is grouped. References and tables are grouped by
// type only, because another node decides whether their targets are visible.
func plainValue(v model.Value) string {
	switch v.Type() {
	case model.TypeNone:
		return ""
	case model.TypeRef, model.TypeTable:
		return v.Type().String()
	}
	return strings.ToValidUTF8(controller.Clip(v.String(), maxGroupValue), "")
}

// Histogram buckets grow by 2%, so every number is within 1% of its bucket's middle.
const (
	sizeStep   = 1.02
	sizeMiddle = 1 << 17 // offset that keeps the buckets of positive numbers above 0
)

// sizeClass returns a number's histogram bucket. It is monotonic, and maps 0 to 0.
func sizeClass(v model.Value) (class int32, isNumber bool) {
	var x float64
	switch v.Type() {
	case model.TypeInt64:
		x = float64(v.Int64())
	case model.TypeFloat64:
		x = v.Float64()
	case model.TypeDuration:
		x = v.Duration().Seconds()
	default:
		return 0, false
	}
	switch {
	case math.IsNaN(x) || math.IsInf(x, 0):
		return 0, false
	case x == 0:
		return 0, true
	}
	class = sizeMiddle + int32(math.Round(math.Log(math.Abs(x))/math.Log(sizeStep)))
	if x < 0 {
		class = -class
	}
	return class, true
}

// sizeOfClass returns the middle of a bucket.
func sizeOfClass(class int32) float64 {
	if class == 0 {
		return 0
	}
	x := min(math.Pow(sizeStep, math.Abs(float64(class))-sizeMiddle), math.MaxFloat64) // a peer may send any bucket number
	return math.Copysign(x, float64(class))
}
