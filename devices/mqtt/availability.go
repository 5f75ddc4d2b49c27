package mqtt

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// presence is what a message says about whether its device is online.
type presence uint8

const (
	presenceUnknown presence = iota
	presenceOnline
	presenceOffline
)

var presenceWords = map[string]presence{"online": presenceOnline, "offline": presenceOffline}

// booleanPresence applies only to a dedicated availability topic. On a general status topic, 0 can
// mean anything.
var booleanPresence = map[string]presence{
	"true": presenceOnline, "1": presenceOnline, "connected": presenceOnline,
	"false": presenceOffline, "0": presenceOffline, "disconnected": presenceOffline,
}

// presenceOf reads the payload of an availability topic.
func presenceOf(payload []byte, dedicated bool) presence {
	text := bytes.Trim(payload, "\"\x00 \t\r\n")
	if len(text) > maxTextBytes {
		return presenceUnknown
	}
	if !bytes.HasPrefix(text, []byte("{")) {
		word := strings.ToLower(string(text))
		if dedicated {
			return max(presenceWords[word], booleanPresence[word])
		}
		return presenceWords[word]
	}

	reported := onlineField(text)
	var object struct{ State, Status string }
	if bytes.Contains(bytes.ToLower(text), []byte(`line"`)) {
		_ = json.Unmarshal(text, &object) // a field of another type stays empty
	}
	return max(reported, presenceWords[strings.ToLower(object.State)], presenceWords[strings.ToLower(object.Status)])
}

// onlineField reads the boolean field online of a JSON object.
func onlineField(payload []byte) presence {
	if !bytes.Contains(payload, []byte(`"online"`)) {
		return presenceUnknown
	}
	var object struct{ Online *bool }
	switch {
	case json.Unmarshal(payload, &object) != nil, object.Online == nil:
		return presenceUnknown
	case *object.Online:
		return presenceOnline
	}
	return presenceOffline
}

// availability describes a topic that says whether the topics around it are online.
type availability struct {
	scope     []string // the names of the contexts down to the one that it reports on; nil for other topics
	dedicated bool     // the topic carries nothing but availability
	// sticky means that new values do not prove that the device is back, because a gateway may be
	// sending cached ones.
	sticky bool
}

// availabilityOf recognizes an availability topic by its last levels.
func availabilityOf(levels []string) availability {
	n := len(levels) - 1
	if n < 1 {
		return availability{}
	}

	var a availability
	switch last := strings.ToLower(levels[n]); {
	case n > 1 && levels[n-1] == "bridge" && last == "state":
		a.sticky = true
		n--
	case last == "availability":
		a.dedicated = true
		a.sticky = true
	case last == "lwt", last == "online":
		a.dedicated = true
	case last != "status":
		return availability{}
	}
	a.scope = slices.Concat([]string{topicsFolder}, levels[:n])
	return a
}

// The variables of a status context.
const (
	statusState = iota
	statusError
	statusSteady
	statusWakeBy
)

var statusSchema = &model.Schema{
	Kind: devices.KindAvailability, Description: "Whether an MQTT device is down. It exists once the device has been offline.",
	Variables: []model.Variable{
		statusState:  {Name: devices.VariableState, Type: model.TypeString, Description: "ok, or no-response while the device is offline."},
		statusError:  {Name: devices.VariableLastError, Type: model.TypeString, Description: "How it is known to be offline."},
		statusSteady: {Name: devices.VariableWasSteady, Type: model.TypeBool, Description: "Whether its last outage ended a lasting connection, or that of a gateway."},
	},
}

// sleeperSchema also records, across restarts, that a device sleeps by design.
var sleeperSchema = &model.Schema{
	Kind: devices.KindAvailability, Description: "Whether an MQTT device that sleeps is down.",
	Variables: append(slices.Clip(statusSchema.Variables),
		model.Variable{Name: "wake_by", Type: model.TypeTime, Description: "When the device counts as down unless it has woken."}),
}

// leftSchema records, across restarts, that a device has left. It is recognized by its description.
var leftSchema = &model.Schema{
	Kind: devices.KindAvailability, Description: "Whether a device that has left its Zigbee network is down.", Variables: statusSchema.Variables,
}

// status is the content of a device's status context, which the alert device-down watches.
type status struct {
	label  string
	why    string     // empty unless it is down
	steady bool       // see outage
	left   bool       // see outage
	wakeBy model.Time // 0 unless it sleeps
}

// show publishes the status below a device's context.
func (s status) show(device devices.Publisher) error {
	now := model.TimeOf(time.Now())
	schema := statusSchema
	updates := []devices.Update{ // the reason comes first, since the alert quotes it
		{Variable: statusError, Value: model.String(s.why), Source: now},
		{Variable: statusSteady, Value: model.Bool(s.steady), Source: now},
		{Variable: statusState, Value: model.String(devices.StateOK), Source: now},
	}
	if s.why != "" {
		updates[len(updates)-1].Value = model.String(devices.StateNoResponse)
	}
	if s.left {
		schema = leftSchema
	} else if s.wakeBy != 0 {
		schema = sleeperSchema
		updates = append(updates, devices.Update{Variable: statusWakeBy, Value: model.Instant(s.wakeBy), Source: now})
	}

	to, err := device.Child(devices.SegmentAvailability, s.label, schema)
	if err == nil {
		to.Publish(updates)
	}
	return err
}

// storedStatus recovers as much of a device's status as its stored context from an earlier run shows.
func storedStatus(device devices.Publisher) (s status, found bool) {
	for _, child := range devices.StoredChildren(device) {
		if child.Schema.Kind == devices.KindAvailability {
			if len(child.Schema.Variables) > statusWakeBy {
				s.wakeBy = model.TimeOf(time.Now().Add(overdueAfter(defaultSleep)))
			}
			s.label = child.Label
			s.left = child.Schema.Description == leftSchema.Description
			return s, true
		}
	}
	return s, false
}
