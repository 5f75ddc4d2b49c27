package ingest

import (
	"bytes"
	"strings"

	"banyan/model"
)

// meaning is what a word for a severity means here.
type meaning struct {
	severity model.Severity
	more     bool // the word says more than the severity does
}

// words are those of ours, of RFC 5424 and its older forms, and those that programs log with.
var words = map[string]meaning{
	"trace": {model.SeverityDebug, true}, "verbose": {model.SeverityDebug, true}, "finest": {model.SeverityDebug, true},
	"finer": {model.SeverityDebug, true}, "fine": {model.SeverityDebug, true}, "debug": {model.SeverityDebug, false},
	"info": {model.SeverityInfo, false}, "information": {model.SeverityInfo, false}, "informational": {model.SeverityInfo, false},
	"notice": {model.SeverityNotice, false},
	"warn":   {model.SeverityWarning, false}, "warning": {model.SeverityWarning, false},
	"err": {model.SeverityError, false}, "error": {model.SeverityError, false}, "severe": {model.SeverityError, true},
	"crit": {model.SeverityCritical, false}, "critical": {model.SeverityCritical, false}, "fatal": {model.SeverityCritical, true},
	"alert": {model.SeverityCritical, true}, "emerg": {model.SeverityCritical, true}, "emergency": {model.SeverityCritical, true},
	"panic": {model.SeverityCritical, true},
}

// severityWord looks a word up, however it is written; OpenTelemetry numbers finer steps, like WARN2.
func severityWord(text string) (meaning, bool) {
	text = strings.TrimSpace(text)
	var room [16]byte // longer than any of them
	if len(text) > len(room) {
		return meaning{}, false
	}
	word := room[:copy(room[:], text)]
	for i, c := range word {
		if c >= 'A' && c <= 'Z' {
			word[i] = c + 'a' - 'A'
		}
	}
	steps := bytes.TrimRight(word, "234")
	known, is := words[string(steps)]
	known.more = known.more || len(steps) < len(word)
	return known, is
}
