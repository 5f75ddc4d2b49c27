package ingest

import (
	"slices"
	"strings"

	"banyan/internal/text/dialect"
	"banyan/internal/text/severity"
	"banyan/model"
)

// setParts records which parts of an event have been set so far.
type setParts struct{ time, severity, message, source, name bool }

// complete reports whether all parts are set, ignoring the name, which log shippers do not supply.
func (g setParts) complete() bool { return g == setParts{true, true, true, true, g.name} }

// takeAliases fills the unset parts of an event from the keys that other programs use, such as
// Severity, level, msg, timestamp and host. Case is ignored. These keys also remain fields. A key
// whose value is not valid for its part becomes only a field.
func takeAliases(e *model.Event, keys []model.Argument, has *setParts) {
	onlyName := has.complete()
	for _, standard := range [...]bool{true, false} { // two passes, so that Message takes precedence over msg
		for _, f := range keys {
			if len(f.Name) > len("leveldisplayname") || onlyName && len(f.Name) != len("name") {
				continue
			}
			key, text := strings.ToLower(f.Name), ""
			if f.Value.Type() == model.TypeString {
				text = f.Value.Text()
			}
			if standard != isStandardKey(key) {
				continue
			}
			switch key {
			case "time", "timestamp", "@timestamp", "ts", "@t", "datetime", "timecreated", "timegenerated":
				if at, ok := aliasTime(f.Value); ok && !has.time {
					e.Time, has.time = at, true
				}
			case "severity", "level", "loglevel", "log_level", "log.level", "levelname", "level_name", "@l", "leveldisplayname":
				if level := severity.OfField(f.Value, keys); level != 0 && !has.severity {
					e.Severity, has.severity = level, true
				}
			case "message", "msg", "@m", "renderedmessage", "short_message":
				if text != "" && !has.message {
					takeMessage(e, f.Name, text)
					has.message = true
				}
			case "source", "host", "hostname", "host.name", "machinename", "computername":
				if text != "" && !has.source && len(text) <= model.MaxEventSource {
					e.Source, has.source = text, true
				}
			case "name":
				if !has.name && model.CheckName(text) == nil && !isReserved(text) {
					e.Name, has.name = text, true
				}
			}
		}
	}
}

// takeShipperKeys fills the parts that are still unset from the keys of Fluent Bit, Docker and
// Logstash. Source and severity are only taken for a stream; over HTTP, that requires
// Config.ShipperFormats.
func takeShipperKeys(e *model.Event, keys []model.Argument, has *setParts, stream bool) {
	for _, f := range keys {
		if f.Value.Type() != model.TypeString || f.Value.Text() == "" {
			continue
		}
		switch text := f.Value.Text(); f.Name {
		case "log":
			if !has.message {
				takeMessage(e, f.Name, strings.TrimRight(text, "\r\n"))
				has.message = true
			}
		case "host.hostname", "kubernetes.host", "kubernetes.node.name":
			if stream && !has.source && len(text) <= model.MaxEventSource {
				e.Source, has.source = text, true
			}
		case "severity_label", "severity_text", "syslog_severity", "log.syslog.severity.name":
			if level := severity.OfLevel(text); stream && !has.severity && level != 0 {
				e.Severity, has.severity = level, true
			}
		}
	}
}

// takeMessage makes a field's text the message, and removes the field if both do not fit.
func takeMessage(e *model.Event, field, text string) {
	if e.Size()+len(text)+model.MaxEventSource <= model.MaxEventBytes {
		e.Message = dialect.Plain(text)
		return
	}
	e.Message = text // the only copy, so it keeps its colour codes
	e.Fields = slices.DeleteFunc(e.Fields, func(f model.Argument) bool { return f.Name == field })
}

// isReserved reports whether name belongs to events that the node generates itself. An event from a
// logging library must not be mistaken for one of them.
func isReserved(name string) bool {
	switch name {
	case "incident", "incident_end", "incident_revoked", "gap", "quarantined", "quarantine_settled", "state", "act":
		return true
	}
	return false
}

// aliasTime parses the value of an alias key as a formatted time or a Unix time.
func aliasTime(v model.Value) (model.Time, bool) {
	text := v.String()
	if v.Type() == model.TypeString && strings.Trim(text, "0123456789.") != "" {
		return dialect.ParseTime(text, nil)
	}
	at, ok := dialect.UnixTime(text)
	return at, ok && at > 1e17 // since 1973; smaller numbers are durations or counters
}

// isStandardKey reports whether a lower-case key is Banyan's own name for a part of an event.
func isStandardKey(key string) bool {
	switch key {
	case "time", "severity", "message", "source", "name":
		return true
	}
	return false
}
