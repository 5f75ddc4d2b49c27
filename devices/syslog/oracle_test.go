package syslog

import (
	"fmt"
	"strings"
	"time"

	library "github.com/leodido/go-syslog/v4"
	"github.com/leodido/go-syslog/v4/rfc3164"
	"github.com/leodido/go-syslog/v4/rfc5424"
)

// machines holds the third-party parsers, configured to be as lenient as possible.
func machines() (current, legacy library.Machine) {
	return rfc5424.NewParser(rfc5424.WithBestEffort()), rfc3164.NewParser(rfc3164.WithBestEffort(), rfc3164.WithLenientDay(), rfc3164.WithRFC3339(),
		rfc3164.WithSecondFractions(), rfc3164.WithYear(rfc3164.CurrentYear{}), rfc3164.WithEmbeddedNewlines())
}

// oracleOfCurrent says where the other parser finds something else in a message than was written into it.
func oracleOfCurrent() func(*record) string {
	machine, _ := machines()
	return func(r *record) string {
		parsed, err := machine.Parse([]byte(r.sent))
		if err != nil {
			return err.Error()
		}
		m := parsed.(*rfc5424.SyslogMessage)
		if problem := differs(&m.Base, r, true); problem != "" {
			return problem
		}
		for _, e := range r.elements {
			for _, p := range e.parameters {
				if got := (*m.StructuredData)[e.id][p[0]]; got != p[1] {
					return fmt.Sprintf("%s.%s is %q", e.id, p[0], got)
				}
			}
		}
		return ""
	}
}

func oracleOfLegacy() func(*record) string {
	_, machine := machines()
	return func(r *record) string {
		if r.at.Nanosecond() != 0 {
			return "" // it knows no fractions of ISO times
		}
		parsed, err := machine.Parse([]byte(r.sent))
		if err != nil {
			return err.Error()
		}
		return differs(&parsed.(*rfc3164.SyslogMessage).Base, r, false)
	}
}

// differs compares; the year of a time without one is only for us to find.
func differs(m *library.Base, r *record, year bool) string {
	said := func(p *string) string {
		if p == nil {
			return ""
		}
		return *p
	}
	for _, c := range []struct{ name, got, want string }{
		{"the host", said(m.Hostname), r.host}, {"the application", said(m.Appname), r.app}, {"the process", said(m.ProcID), r.proc},
		{"the kind of message", said(m.MsgID), r.id}, {"the message", strings.TrimPrefix(said(m.Message), "\uFEFF"), r.message}, {"the priority", fmt.Sprint(*m.Priority), fmt.Sprint(r.priority)},
	} {
		if c.got != c.want {
			return fmt.Sprintf("%s is %q", c.name, c.got)
		}
	}
	if year && !r.at.IsZero() && !m.Timestamp.Equal(r.at) {
		return "the time is " + m.Timestamp.Format(time.RFC3339Nano)
	}
	return ""
}
