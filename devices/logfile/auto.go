package logfile

import (
	"cmp"
	"strings"

	"banyan/internal/text/dialect"
	"banyan/internal/text/severity"
	"banyan/model"
)

// auto parses each line with the first format that matches. Stricter formats are tried first.
func (c *lineParser) auto(line string, e *model.Event, out *fields) bool {
	if line == "" {
		return false
	}
	return c.container(line, e, out) || c.autoUnwrapped(line, e, out)
}

// autoUnwrapped is like auto, for a line without the wrapping of a container runtime.
func (c *lineParser) autoUnwrapped(line string, e *model.Event, out *fields) bool {
	before := *e
	for _, parse := range [...]parser{c.json, c.apache, c.strictSyslog, c.logfmt, c.preamble} {
		if parse(line, e, out) {
			return true
		}
		out.drop()
		*e, c.unknownTime = before, false
	}
	return false
}

// strictSyslog detects syslog lines for the format auto. Many logs begin with an RFC 3339 time, so
// such a line counts as syslog only if a host and a program follow.
func (c *lineParser) strictSyslog(line string, e *model.Event, out *fields) bool {
	if !c.syslog(line, e, out) {
		return false
	}
	hostIsLevel := len(e.Source) > 2 && e.Source == strings.ToUpper(e.Source) && severity.OfWord(strings.Trim(e.Source, "[]:")) != 0
	if hostIsLevel {
		return false
	}
	noProgram := len(out.all()) == 0
	if numericTime := line[0] <= '9'; numericTime {
		if noProgram || e.Source[0] == '[' || dialect.IsZone(e.Source) {
			return false
		}
	} else {
		hostIsZone := noProgram && dialect.IsZone(e.Source)
		hostIsYear := len(e.Source) == 4 && number(e.Source) >= 1970
		if hostIsZone || hostIsYear {
			return false // what looked like a host is part of the time
		}
	}
	if s := cmp.Or(markedSeverity(e.Message), leadingSeverity(e.Message)); s != 0 {
		e.Severity = s
	}
	return true
}
