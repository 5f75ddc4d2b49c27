package search

import (
	"math"
	"strings"

	"banyan/model"
	"banyan/server/internal/controller"
)

// classOf is how an event is counted, unless it is not, since it has no number where one is asked for.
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

// fieldPrefix begins what names a field of events.
const fieldPrefix = "fields."

func fieldNamed(e *model.KeptEvent, name string) model.Value {
	for i := range e.Fields {
		if e.Fields[i].Name == name[len(fieldPrefix):] {
			return e.Fields[i].Value
		}
	}
	return model.Value{}
}

// mostCountedBy is how much of a value tells it apart from others.
const mostCountedBy = 100

// plainValue is a value as events are counted by it. What refers to something is not told apart: who may know of what is decided at another node.
func plainValue(v model.Value) string {
	switch v.Type() {
	case model.TypeNone:
		return ""
	case model.TypeRef, model.TypeTable:
		return v.Type().String()
	}
	return strings.ToValidUTF8(controller.Clip(v.String(), mostCountedBy), "")
}

// Sizes of numbers are told apart by one in fifty: a class has those that are at most one in a hundred away from its middle.
const (
	sizeStep   = 1.02
	sizeMiddle = 1 << 17 // more than there are classes of numbers above 0
)

// sizeClass is the class of a number: 0 of 0, greater for greater ones.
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

// sizeOfClass is the middle of a class.
func sizeOfClass(class int32) float64 {
	if class == 0 {
		return 0
	}
	x := min(math.Pow(sizeStep, math.Abs(float64(class))-sizeMiddle), math.MaxFloat64) // another node may say anything
	return math.Copysign(x, float64(class))
}
