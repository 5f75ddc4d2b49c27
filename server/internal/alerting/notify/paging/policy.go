package paging

import (
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// Policy is the part of a route's settings that says who is notified, and when. It is immutable.
type Policy struct {
	Version  string // identifies the route and its settings, on every member of a cluster
	Channels []string
	Steps    []Step
	Fallback string
	OnDuty   func(time.Time) bool
	// StandsBy reports whether the route is off duty for an alert until its node is cut off. It may be nil.
	StandsBy func(*message.Alert) bool

	GroupBy       []string
	GroupWait     time.Duration
	GroupInterval time.Duration

	// Disabled routes take no alerts, and send only the acknowledgement and the end of those that
	// they have sent.
	Disabled bool

	Gather           time.Duration // the quiet time after an outage before its summary; 0 gathers nothing
	Combine          bool          // the alerts of an outage share an incident at a pager
	Repeat           time.Duration // 0 sends no reminders
	UnknownAfter     time.Duration // 0 never reports unknown input
	SendAcknowledged bool
	SendResolved     bool
}

// Step is an escalation: a further channel, some time after the first notification.
type Step struct {
	After   time.Duration
	Channel string
}

// reached returns the route's first channels plus those of the given number of escalation steps.
func (p *Policy) reached(steps int) []string {
	channels := p.Channels
	for _, step := range p.Steps[:min(steps, len(p.Steps))] {
		channels = include(channels, step.Channel)
	}
	return channels
}

func (p *Policy) groupKey(a *message.Alert) string {
	if a.Drill() { // or a real alert would wait for the group's interval
		return a.ID
	}

	var key strings.Builder
	for _, field := range p.GroupBy {
		switch field {
		case "definition":
			key.WriteString(a.Definition)
		case "node":
			key.WriteString(a.Node)
		case "path":
			key.WriteString(a.Path)
		case "severity":
			key.WriteString(a.Severity)
		case "alert":
			key.WriteString(a.ID)
		default:
			if name, isTag := strings.CutPrefix(field, "tags."); isTag {
				key.WriteString(a.Tags[name])
			} else {
				key.WriteString(a.Labels[strings.TrimPrefix(field, "labels.")])
			}
		}
		key.WriteByte(0)
	}
	return key.String()
}
