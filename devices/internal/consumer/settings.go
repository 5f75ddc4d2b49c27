// Package consumer is what the kafka and nats drivers share: settings, counters, and turning records
// into batches of events. It does not speak either protocol, or interpret positions.
package consumer

import (
	"strings"

	"banyan/devices"
	"banyan/internal/connection"
	"banyan/internal/quarantine"
	"banyan/internal/shipper"
	"banyan/model"
)

// Setting declares a setting with a default.
func Setting(name string, defaultValue model.Value, description string) model.Setting {
	return model.Setting{Name: name, Type: defaultValue.Type(), Default: defaultValue, Right: model.RightConfigure, Description: description}
}

// Required declares a text setting without a default.
func Required(name, description string) model.Setting {
	return model.Setting{Name: name, Type: model.TypeString, Right: model.RightConfigure, Description: description}
}

// Secret declares a secret setting.
func Secret(name, description string) model.Setting {
	return model.Setting{Name: name, Type: model.TypeString, Secret: true, Right: model.RightConfigure, Description: description}
}

// Settings are those of both drivers. The connection's have the names that sinks use.
var Settings = []model.Setting{
	Required("address", "HOST:PORT, or several separated by commas."),
	Setting("start", model.String("oldest"), "Where a new group starts: oldest or now."),
	Setting("format", model.String(formatAuto), "How records are read: auto, json, syslog or text."),
	Setting("timezone", model.String("UTC"), "Time zone for syslog timestamps that have none, like Europe/Berlin."),
	Setting("metadata", model.Bool(false), "Whether each event gets fields with its record's position, and its key or subject."),
	Setting("tls", model.Bool(true), "Whether the connection is encrypted and the server's certificate verified."),
	Setting("username", model.String(""), "The user to sign in as."),
	Secret("password", "The user's password."),
	Setting("ca", model.String(""), "CA certificates in PEM to trust instead of the system's."),
	Setting("certificate", model.String(""), "A client certificate in PEM."),
	Secret("key", "The client certificate's private key in PEM."),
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
)

// Events are the event types of both drivers.
var Events = []model.EventType{
	{Name: eventMessage, Description: "A record of text or syslog."},
	{Name: "log", Description: "A JSON record without a name of its own."},
	{Name: eventQuarantined, Description: "A record that could not be decoded, with its bytes."},
	{Name: eventGap, Description: "The broker has deleted or lost records, or this node was restored to an earlier state."},
}
