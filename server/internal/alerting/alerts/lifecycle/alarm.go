package lifecycle

import "banyan/model"

// Alarm ties an alert to an alarm that a device has detected itself. Package devicealarms has the rules.
type Alarm struct {
	Device     model.ContextID `json:"device"`
	Key        string          `json:"key"`
	Child      string          `json:"child,omitempty"`
	Occurrence string          `json:"occurrence,omitempty"`
	Awaiting   uint8           `json:"awaiting,omitempty"` // a devices.Awaiting
	Listed     bool            `json:"listed,omitempty"`   // the device still lists it, so even a closed record stays
	Answer     Answer          `json:"answer,omitzero"`
	Announced  bool            `json:"announced,omitempty"` // as in devices.Alarm
}

// Answer is a device's latest answer to an acknowledgement.
type Answer struct {
	To      uint8      `json:"to"`    // the Awaiting value that it answers
	Given   model.Time `json:"given"` // when the user acknowledged
	Refused bool       `json:"refused,omitempty"`
	Tried   model.Time `json:"tried,omitempty"`
}
