package lifecycle

import (
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// EventPrefix begins the names of the events that record transitions: alert_raised, alert_cleared.
// Their source is the alert's ID, and their context is its definition.
const EventPrefix = subjects.EventPrefix

// KindDelivery is the usual kind of a Note.
const KindDelivery = "delivery"

// Fields of those events.
const (
	FieldPath       = subjects.FieldSubject
	FieldDefinition = subjects.FieldDefinition
	FieldVariable   = "variable"
	FieldNode       = "owner"
	FieldValue      = "value"
	FieldBy         = "by"
	FieldVia        = "via"
	FieldText       = subjects.FieldText
	FieldAfter      = "after"
	FieldLimit      = "limit"
	FieldWarningAt  = "warning_at"
	FieldCriticalAt = "critical_at"
	FieldSerial     = "serial"

	// The end of an alert has its last severity, and as JSON its labels and its earlier severities.
	FieldLevel  = "level"
	FieldLabels = "labels"
	FieldLevels = "earlier_levels"
)

// IsTransition reports whether an event records a transition. Definitions ignore those, or an
// alert could keep raising itself.
func IsTransition(name string) bool {
	kind, found := strings.CutPrefix(name, EventPrefix)
	return found && (kind == KindDelivery || slices.Contains(Kinds, kind))
}

// TextFields makes fields from pairs of name and text, and leaves out the empty ones.
func TextFields(pairs ...string) (fields []model.Argument) {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			fields = append(fields, model.Argument{Name: pairs[i], Value: model.String(pairs[i+1])})
		}
	}
	return fields
}
