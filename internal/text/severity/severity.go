// Package severity maps the levels of other programs to severities, so that a log line means the
// same however it arrives. It does not find the level in a line. Unknown levels map to 0.
package severity

import (
	"slices"
	"strings"

	"banyan/model"
)

// maxWord is longer than any word in the table.
const maxWord = 16

// usage says where a word counts as a severity. Each includes those before it.
type usage uint8

const (
	synonym   usage = iota // the severity's own name, or a standard form of it
	specific               // a logger's own word, like fatal or WRN
	ambiguous              // an ordinary word, except in a field that holds a level
	priority               // a priority of alerts; in a field named level it may be a measurement
)

type entry struct {
	severity model.Severity
	usage    usage
}

// table has the words of RFC 5424 and of common loggers. Single letters are MongoDB's and klog's.
var table = func() map[string]entry {
	all := map[string]entry{}
	for severity, lists := range map[model.Severity][priority + 1]string{
		model.SeverityDebug: {
			synonym: "debug",
			specific: "d dbg dbug debu trace trc trce trac verbose vrb silly fine finer finest d1 d2 d3 d4 d5 debug1 debug2 debug3 debug4 debug5 " +
				"trace1 trace2 trace3 trace4 trace5 trace6 trace7 trace8",
		},
		model.SeverityInfo:    {synonym: "info information informational", specific: "i inf log", ambiguous: "config success http", priority: "none"},
		model.SeverityNotice:  {synonym: "notice", specific: "n note noti", priority: "low minor"},
		model.SeverityWarning: {synonym: "warning warn", specific: "w wrn"},
		model.SeverityError:   {synonym: "error err", specific: "e erro eror severe", ambiguous: "fail exception", priority: "high major"},
		model.SeverityCritical: {
			synonym:  "critical crit",
			specific: "c crt fatal f ftl fata alert emergency emerg emer panic pani pnc dpanic", priority: "page",
		},
	} {
		for use, list := range lists {
			for word := range strings.FieldsSeq(list) {
				all[word] = entry{severity, usage(use)}
			}
		}
	}
	return all
}()

// lookup ignores case without allocating: it runs for several words of each log line.
func lookup(text string, widest usage) entry {
	var lower [maxWord]byte
	if len(text) > len(lower) {
		return entry{}
	}
	for i := range len(text) {
		lower[i] = text[i]
		if 'A' <= text[i] && text[i] <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	if found := table[string(lower[:len(text)])]; found.usage <= widest {
		return found
	}
	return entry{}
}

// OfWord reads a word of free text, which may or may not be a level.
func OfWord(text string) model.Severity { return lookup(text, specific).severity }

// OfLevel reads a text that is known to be a level. Besides the words of OfWord it takes ambiguous
// ones, and steps like ERROR+2 (slog) or WARN3 (OpenTelemetry).
func OfLevel(text string) model.Severity {
	text = strings.TrimSpace(text)
	if s := lookup(text, ambiguous).severity; s != 0 {
		return s
	}
	if word := strings.TrimRight(text, "+-0123456789"); len(word) > 2 {
		return OfWord(word)
	}
	return 0
}

// OfField reads the level among the fields of a record that need not be a log line. A number counts
// only beside msg (Pino, Bunyan) or short_message (GELF): elsewhere it may be the level of a tank.
func OfField(v model.Value, fields []model.Argument) model.Severity {
	switch v.Type() {
	case model.TypeString:
		return OfLevel(v.Text())
	case model.TypeInt64:
		if slices.ContainsFunc(fields, func(f model.Argument) bool { return f.Name == "msg" || f.Name == "short_message" }) {
			return OfNumber(v.Int64())
		}
	}
	return 0
}

// IsSynonym reports whether a level is a standard name of its severity, so its text can be dropped.
func IsSynonym(text string) bool { return lookup(strings.TrimSpace(text), synonym).severity != 0 }

// OfAlert reads the severity label of another system's alert: a level, or a priority like major.
func OfAlert(text string) model.Severity {
	if s := lookup(strings.TrimSpace(text), priority).severity; s != 0 {
		return s
	}
	return OfLevel(text)
}

// OfNumber reads a numeric level: 0 to 7 are those of syslog, 10 (trace) to 60 (fatal) those of
// Bunyan and Pino, 100 (debug) to 600 (emergency) those of Monolog.
func OfNumber(n int64) model.Severity {
	switch {
	case n >= 0 && n < 8:
		return model.SeverityOfSyslog(int(n))
	case n == 100:
		return model.SeverityDebug
	case n == 200:
		return model.SeverityInfo
	case n == 250:
		return model.SeverityNotice
	case n == 300:
		return model.SeverityWarning
	case n == 400:
		return model.SeverityError
	case n == 500 || n == 550 || n == 600:
		return model.SeverityCritical
	case n < 10 || n > 60:
		return 0
	case n < 30:
		return model.SeverityDebug
	case n < 40:
		return model.SeverityInfo
	case n < 50:
		return model.SeverityWarning
	case n < 60:
		return model.SeverityError
	}
	return model.SeverityCritical
}
