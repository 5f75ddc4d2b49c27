package bacnet

import (
	"slices"

	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// limits are what an object declares about the values that are written to it.
type limits struct {
	lowest, highest model.Value // float64, or none
	resolution      float64     // 0 if it is not declared
	hasFeedback     bool
}

// limitProperties returns the properties that limitsOf takes.
func limitProperties(typ wire.Type) []wire.Property {
	switch t := objectTypes[typ]; {
	case typ == wire.BinaryOutput, typ == wire.MultiStateOutput, typ == wire.BinaryLightingOutput:
		return []wire.Property{wire.FeedbackValue}
	case t.role >= settable && slices.Contains(t.static, wire.Units):
		return []wire.Property{wire.MinPresentValue, wire.MaxPresentValue, wire.Resolution}
	}
	return nil
}

func limitsOf(p properties) limits {
	number := func(property wire.Property) model.Value {
		if n, ok := numberOf(p.first(property)); ok && isFinite(n) {
			return model.Float64(n)
		}
		return model.Value{}
	}

	l := limits{resolution: number(wire.Resolution).Float64(), hasFeedback: !number(wire.FeedbackValue).IsNone()}
	lowest := number(wire.MinPresentValue)
	highest := number(wire.MaxPresentValue)
	isEmpty := !lowest.IsNone() && !highest.IsNone() && lowest.Float64() >= highest.Float64()
	if !isEmpty { // limits that nobody has configured are both 0
		l.lowest, l.highest = lowest, highest
	}
	return l
}
