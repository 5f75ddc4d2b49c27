package devicehub

import (
	"fmt"

	"banyan/devices"
	"banyan/server/internal/core/senders"
)

var _ devices.EncodingWatcher = (*contextSink)(nil)

// Undecodable notes a text that a device cannot decode, for the alert sender-problem.
func (p *contextSink) Undecodable(sender string) {
	c, exists := p.context()
	if !exists || p.hub.senders == nil {
		return
	}

	if sender != "" {
		sender = fmt.Sprintf(" from %.200q", sender)
	}
	o := senders.Outcome{
		To: c.Path, Partial: true, Encoding: senders.EncodingOf(&c),
		Cause: "text" + sender + " cannot be decoded; check the setting encoding",
		Hint:  "Set the device's encoding to the one that is sent, like windows-1252. Events keep their raw bytes.",
	}
	if c.Schema.SettingIndex(devices.SenderEncodingsSetting.Name) >= 0 {
		o.Hint += " For one sender among others, use sender_encodings."
	}
	p.hub.senders.Note(c.ID, o)
}
