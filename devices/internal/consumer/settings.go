// Package consumer is what the kafka and nats drivers share: settings, counters, and turning records
// into batches of events. It does not speak either protocol, or interpret positions.
package consumer

import (
	"strings"

	"banyan/devices"
	"banyan/internal/net/connection"
	"banyan/internal/quarantine"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// Settings are those of both drivers. The connection's have the names that sinks use.
var Settings = []model.Setting{
	model.TextOption("address", model.DirectsSecrets, "HOST:PORT, or several separated by commas."),
	model.Option("start", model.Plain, model.String("oldest"), "Where a new group starts: oldest or now."),
	model.Option("format", model.Plain, model.String(formatAuto), "How records are read: auto, json, syslog or text."),
	model.Option("timezone", model.Plain, model.String("UTC"), "Time zone for syslog timestamps that have none, like Europe/Berlin."),
	model.Option("metadata", model.Plain, model.Bool(false), "Whether each event gets fields with its record's position, and its key or subject."),
	model.Option("tls", model.DirectsSecrets|model.Safeguard, model.Bool(true), "Whether the connection is encrypted and the server's certificate verified."),
	model.Option("username", model.Connects, model.String(""), "The user to sign in as."),
	model.SecretOption("password", "The user's password."),
	model.Option("ca", model.DirectsSecrets, model.String(""), "CA certificates in PEM to trust instead of the system's."),
	model.Option("certificate", model.Connects, model.String(""), "A client certificate in PEM."),
	model.SecretOption("key", "The client certificate's private key in PEM."),
	devices.EncodingSetting,
	shipper.Setting("Whether the JSON keys of journald, syslog-ng and other log shippers, and rsyslog's escapes such as #012, are interpreted."),
}

// ServerOf returns the connection's settings.
func ServerOf(s devices.Settings) connection.Server {
	server := connection.Server{
		Addresses: strings.Fields(strings.ReplaceAll(s["address"].Text(), ",", " ")),
		TLS:       s["tls"].Bool(), CA: s["ca"].Text(), Certificate: s["certificate"].Text(),
		Username: s["username"].Text(), Password: s["password"].Text(),
	}
	if server.Certificate != "" { // a key alone is unused, so that the two can be set one after the other
		server.Key = s["key"].Text()
	}
	return server
}

const (
	variableRecords = iota
	variableQuarantined
	variableEmpty
	variableLost
	variableGaps
	variableLag
	// VariableOwn is the index of a driver's first own variable.
	VariableOwn
)

// Variables are those of both drivers.
var Variables = []model.Variable{
	variableRecords:     {Name: "records", Type: model.TypeInt64, Description: "Records that this node has consumed since the device was started."},
	variableQuarantined: {Name: "quarantined", Type: model.TypeInt64, Description: "Records that could not be decoded, and were quarantined."},
	variableEmpty:       {Name: "empty", Type: model.TypeInt64, Description: "Records without content, such as tombstones. They make no event."},
	variableLost:        {Name: "lost", Type: model.TypeInt64, Description: "Records that the broker deleted before the group had read them."},
	variableGaps:        {Name: "gaps", Type: model.TypeInt64, Description: "Times that an unknown number of records may have gone missing, as after a restore."},
	variableLag:         {Name: "lag", Type: model.TypeInt64, Description: "Records that the whole group has yet to store."},
}

const (
	eventMessage     = "message"
	eventQuarantined = quarantine.EventName
	eventGap         = "gap"
	eventRepeated    = "repeated"
)

// Events are the event types of both drivers.
var Events = []model.EventType{
	{Name: eventMessage, Description: "A record of text or syslog."},
	{Name: "log", Description: "A JSON record without a name of its own."},
	{Name: eventQuarantined, Description: "A record that could not be decoded, with its bytes."},
	{Name: eventGap, Description: "The broker has deleted or lost records, or this node was restored to an earlier state."},
	{Name: eventRepeated, Description: "This node has failed before it could confirm its last batch, so those records are stored twice."},
}
