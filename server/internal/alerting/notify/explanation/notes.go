package explanation

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/tree"
)

// Fields of a note. They hold IDs and no paths: a note is read by all who may view its channel or
// its route, and an ID is the same on every tier.
const (
	fieldRoute    = "route"
	fieldFallback = "fallback"
	fieldReason   = "reason"
	fieldCause    = "cause"
	fieldWindow   = "window"
)

// DeliveryNote is the timeline entry for the outcome of a delivery. route may be zero.
func DeliveryNote(route model.ContextID, d Delivery) (text string, fields []model.Argument) {
	fields = lifecycle.TextFields(fieldRoute, idText(route))
	if d.Fallback {
		fields = append(fields, lifecycle.TextFields(fieldFallback, "true")...)
	}
	if user, rest := userOf(d.Detail); user != "" {
		return fmt.Sprintf("%s notification to %s through %s: %s (%s)", d.Event, user, d.Channel, d.Outcome, rest), fields
	}
	return fmt.Sprintf("%s notification to %s: %s (%s)", d.Event, d.Channel, d.Outcome, d.Detail), fields
}

// deliveryLine matches that text, which is all that older releases record.
var deliveryLine = regexp.MustCompile(`(?s)^(\S+) notification to (?:(` + userPattern + `) through )?(\S+): (\S+) \((.*?)\)?$`)

// UnsentNote is the timeline entry for an alert that a route has not sent. Its text mentions no
// window and no root cause, which its reader may not be allowed to see.
func UnsentNote(t *tree.Tree, route *tree.Context, why paging.Grounds) (text string, fields []model.Argument) {
	var window model.ContextID
	if c, there := t.Lookup(why.Window); there && !why.Window.IsRoot() {
		window = c.ID
	}
	fields = lifecycle.TextFields(fieldRoute, idText(route.ID), fieldReason, string(why.Reason), fieldCause, why.Cause, fieldWindow, idText(window))

	shown := paging.Grounds{Reason: why.Reason}
	if hasCause(why.Reason) {
		shown.Reason = ReasonHeldBack
	}
	return "not sent by " + route.Path.String() + ": " + textOf(shown, true), fields
}

func idText(id model.ContextID) string {
	if id.IsZero() {
		return ""
	}
	return id.String()
}

// record is what the notes say of one route.
type record struct {
	deliveries []Delivery // oldest first
	unsent     paging.Grounds
}

// recordsOf groups the notes among an alert's events by route. The events are newest first. The
// zero ID holds the notes that name no route.
func recordsOf(v Viewer, events []*apiv1.Event) map[model.ContextID]record {
	records := map[model.ContextID]record{}
	for _, e := range slices.Backward(events) {
		if e.GetName() != lifecycle.EventPrefix+lifecycle.KindDelivery {
			continue
		}
		fields := map[string]string{}
		for _, f := range e.GetFields() {
			fields[f.GetName()] = f.GetValue().GetStringValue()
		}

		route, _ := model.ParseContextID(fields[fieldRoute]) // zero if there is none
		r := records[route]
		if why := paging.Reason(fields[fieldReason]); why != "" {
			window, _ := model.ParseContextID(fields[fieldWindow])
			r.unsent = paging.Grounds{Reason: why, Cause: fields[fieldCause], Window: v.pathOf(window)}
		} else if d, is := parseDelivery(fields[lifecycle.FieldText]); is {
			d.Time, _ = model.ParseTime(cmp.Or(e.GetTime(), e.GetCommitted())) // the search wrote it
			d.Fallback = fields[fieldFallback] != ""
			d.Channel = channelOf(v, e, d.Channel)
			r.deliveries = append(withoutRetries(r.deliveries, d), d)
		}
		records[route] = r
	}
	return records
}

func parseDelivery(text string) (Delivery, bool) {
	parts := deliveryLine.FindStringSubmatch(text)
	if parts == nil {
		return Delivery{}, false
	}
	channel, err := model.ParsePath(parts[3])
	d := Delivery{Event: parts[1], Channel: channel, Outcome: parts[4], Detail: parts[5]}
	if user := parts[2]; user != "" {
		d.Detail = ToUser(user, d.Detail)
	}
	return d, err == nil
}

// channelOf returns the local path of a note's channel. If the channel was missing or has been
// removed, it returns the path in the note, which belongs to the tree of the node that wrote it.
func channelOf(v Viewer, e *apiv1.Event, named model.Path) model.Path {
	path, _ := model.ParsePath(e.GetPath()) // the root if it is none
	if c, there := v.Tree.Lookup(path); path.IsRoot() || there && c.Schema.Kind == kindRoute {
		return named
	}
	return path
}

// withoutRetries drops the failed attempts and the waits that a later state of the same delivery replaces.
func withoutRetries(list []Delivery, later Delivery) []Delivery {
	laterUser, _ := userOf(later.Detail)
	return slices.DeleteFunc(list, func(d Delivery) bool {
		user, _ := userOf(d.Detail)
		same := d.Channel == later.Channel && d.Event == later.Event && user == laterUser
		return same && (d.Outcome == outcomeRetrying || d.Outcome == outcomeQueued)
	})
}
