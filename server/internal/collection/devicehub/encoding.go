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
	setting, hint := devices.EncodingSetting.Name, "Set the device's encoding to the one that is sent, like windows-1252."
	if perSender := devices.SenderEncodingsSetting.Name; c.Schema.SettingIndex(perSender) >= 0 {
		setting = perSender
		hint = "Add the sender to sender_encodings, like NAME=windows-1252. The setting encoding would apply to the other senders too."
	}
	p.hub.senders.Note(c.ID, senders.Outcome{
		To: c.Path, Partial: true, Encoding: senders.EncodingOf(&c),
		Cause: "text" + sender + senders.CauseUndecodable + setting, Hint: hint + " Events keep their raw bytes.",
	})
}
