package snmptrap

import (
	"strings"

	"banyan/devices"
	"banyan/model"
)

// severities maps traps to severities.
type severities struct {
	fallback model.Severity // for traps that are not listed
	named    map[string]model.Severity
}

// defaultSeverities are the defaults for the generic traps.
var defaultSeverities = map[string]model.Severity{
	"1.3.6.1.6.3.1.1.5.1": model.SeverityWarning, // coldStart
	"1.3.6.1.6.3.1.1.5.2": model.SeverityNotice,  // warmStart
	"1.3.6.1.6.3.1.1.5.3": model.SeverityWarning, // linkDown
	"1.3.6.1.6.3.1.1.5.4": model.SeverityNotice,  // linkUp
	"1.3.6.1.6.3.1.1.5.5": model.SeverityWarning, // authenticationFailure
}

// severitiesOf reads "notice, upsTrapOnBattery=error, 1.3.6.1.4.1.9.0.1=info".
func severitiesOf(text string) (severities, error) {
	s := severities{fallback: model.SeverityNotice, named: map[string]model.Severity{}}
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		trap, word, named := strings.Cut(part, "=")
		if !named {
			trap, word = "", part
		}
		severity, err := model.ParseSeverity(strings.TrimSpace(word))
		if err != nil {
			return s, devices.BadSetting("severity", "%v; write one, and TRAP=SEVERITY for single traps, separated by commas", err)
		}
		if named {
			s.named[strings.TrimPrefix(strings.TrimSpace(trap), ".")] = severity
		} else {
			s.fallback = severity
		}
	}
	return s, nil
}

// of returns the severity of a trap, by its name or numeric OID.
func (s *severities) of(name, oid string) model.Severity {
	if v := s.named[name]; v != 0 {
		return v
	}
	if v := s.named[oid]; v != 0 {
		return v
	}
	if v := defaultSeverities[oid]; v != 0 {
		return v
	}
	return s.fallback
}
