package server

import (
	"time"

	"banyan/devices/kafka"
	"banyan/devices/syslog"
	"banyan/model"
	"banyan/server/internal/events/ingest"
)

// streamFormats gives the kafka and nats drivers the parsers of HTTP ingestion and of syslog.
var streamFormats = kafka.Formats{
	JSON:        func() func(string) ([]model.Event, error) { return ingest.NewDecoder().Decode },
	ShipperJSON: func() func(string) ([]model.Event, error) { return ingest.NewShipperDecoder().Decode },
	Syslog: func(line []byte, zone *time.Location, sent time.Time) model.Event {
		e, _ := syslog.Parser{Zone: zone}.Parse(line, "", sent) // a line without a header is all message
		return e
	},
}
