package notify

import (
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/notify/transport"
)

// Short names for what this package uses throughout.
type (
	Alert        = message.Alert
	Notification = message.Notification

	settings = transport.Settings
	sender   = transport.Sender
	failure  = transport.Failure
)

const (
	eventRaised       = message.EventRaised
	eventEscalated    = message.EventEscalated
	eventReminder     = message.EventReminder
	eventAcknowledged = message.EventAcknowledged
	eventResolved     = message.EventResolved
	eventWithdrawn    = message.EventWithdrawn
	eventUnknown      = message.EventUnknown
	eventKnown        = message.EventKnown
	eventDigest       = message.EventDigest
	eventTest         = message.EventTest

	maxMessageBytes = message.MaxMessageBytes
	maxValueBytes   = message.MaxValueBytes
)

var (
	events        = message.Events
	compareAlerts = message.Compare
	sample        = message.Sample
	clip          = message.Clip
	marshal       = message.Marshal
	derivedID     = paging.DeriveID
	unlessAhead   = paging.UnlessAhead
)
