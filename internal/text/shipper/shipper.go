// Package shipper knows where journald, syslog-ng, rsyslog, Fluent Bit, Vector, ECS and pino put the
// time, severity, source and message of a JSON log line. It does not parse lines, or know the common
// keys such as msg and level: the HTTP receiver, the streams and the log file driver do.
package shipper

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/severity"
	"banyan/model"
)

// Parts are what a line says about its event. Each is zero if the line does not say.
type Parts struct {
	Time       model.Value // for the caller to parse
	Severity   model.Severity
	Source     string
	Message    string // may be in any encoding
	MessageKey string
}

// Definite returns the parts that take precedence over the common keys, because in the journal and in
// syslog-ng, SOURCE or TIMESTAMP mean something else. line is the JSON that has the fields.
func Definite(fields []model.Argument, line string) (p Parts) {
	for i := range fields {
		switch f := &fields[i]; f.Name {
		case "_SOURCE_REALTIME_TIMESTAMP", "ISODATE":
			p.Time = f.Value
		case "__REALTIME_TIMESTAMP": // when the journal received it
			if p.Time.IsNone() {
				p.Time = f.Value
			}
		case "_HOSTNAME":
			p.Source = sourceOf(f.Value)
		case "HOST":
			if p.Source == "" {
				p.Source = sourceOf(f.Value)
			}
		case "MESSAGE":
			p.Message = journalBytes(textOf(f.Value), line)
			p.MessageKey = f.Name
		}
	}
	return p
}

// Fallback returns the parts to use if no common key gives them.
func Fallback(fields []model.Argument) (p Parts) {
	for i := range fields {
		switch f := &fields[i]; f.Name {
		case "date", "UNIXTIME", "timereported":
			if p.Time.IsNone() {
				p.Time = f.Value
			}
		case "host.hostname", "kubernetes.host", "kubernetes.node.name", "kubernetes.pod_node_name", "log.syslog.hostname":
			if p.Source == "" {
				p.Source = sourceOf(f.Value)
			}
		case "err.message", "error.message", "event.original":
			if p.Message == "" {
				p.Message, p.MessageKey = textOf(f.Value), f.Name
			}
		default:
			if p.Severity == 0 {
				p.Severity = severityOf(f, fields)
			}
		}
	}
	return p
}

// severityOf returns the severity that one of a line's fields gives, or 0. A number in a field with a
// generic name is used only if another key identifies the shipper, and so the scale.
func severityOf(f *model.Argument, fields []model.Argument) model.Severity {
	has := func(name string) bool {
		return slices.ContainsFunc(fields, func(other model.Argument) bool { return other.Name == name })
	}

	switch f.Name {
	case "PRIORITY", "LEVEL_NUM", "syslogseverity", "log.syslog.severity.code":
		if n, ok := numberBelow(8, f.Value); ok {
			return model.SeverityOfSyslog(n)
		}
		return severity.OfLevel(textOf(f.Value))
	case "severity_label", "severity_text", "syslog_severity", "log.syslog.severity.name":
		return severity.OfLevel(textOf(f.Value))
	case "severity":
		if n, ok := numberBelow(8, f.Value); ok && has("facility") {
			return model.SeverityOfSyslog(n)
		}
	case "pri": // from Fluent Bit's syslog parsers; it includes the facility
		if n, ok := numberBelow(192, f.Value); ok && has("ident") {
			return model.SeverityOfSyslog(n % 8)
		}
	case "level": // from pino, which leaves msg out if it logs only an object
		if f.Value.Type() == model.TypeInt64 && has("pid") && has("hostname") {
			return severity.OfNumber(f.Value.Int64())
		}
	}
	return 0
}

// journalBytes decodes the array of bytes that journalctl writes for a text with control characters or
// invalid UTF-8. It returns "" for anything else, such as a string that looks like an array.
func journalBytes(value, line string) string {
	if !strings.HasPrefix(value, "[") || strings.Trim(value, "[0123456789, \t\r\n]") != "" {
		return ""
	}

	var decoded []byte
	if strings.Contains(line, strconv.Quote(value)) || json.Unmarshal([]byte(value), &decoded) != nil {
		return ""
	}
	return strings.TrimRight(string(decoded), "\r\n")
}

func numberBelow(limit int, v model.Value) (int, bool) {
	n, err := strconv.Atoi(v.String())
	return n, err == nil && n >= 0 && n < limit
}

func textOf(v model.Value) string {
	if v.Type() != model.TypeString {
		return ""
	}
	return v.Text()
}

func sourceOf(v model.Value) string {
	if text := textOf(v); len(text) <= model.MaxEventSource {
		return text
	}
	return ""
}
