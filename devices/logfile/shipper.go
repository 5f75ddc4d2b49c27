package logfile

import (
	"banyan/internal/shipper"
	"banyan/logging/dialect"
	"banyan/model"
)

// takeShipperKeys adds to an event what the keys of log shippers say. They stay fields. filled has the
// roles that common keys have filled.
func (c *clock) takeShipperKeys(e *model.Event, all []model.Argument, line string, filled [roles]bool) {
	c.takeParts(e, shipper.Fallback(all), filled)
	c.takeParts(e, shipper.Definite(all, line), [roles]bool{})
}

func (c *clock) takeParts(e *model.Event, p shipper.Parts, except [roles]bool) {
	if !except[roleTime] {
		c.fill(e, roleTime, p.Time)
	}
	if !except[roleSeverity] && p.Severity != 0 {
		e.Severity = p.Severity
	}
	if !except[roleSource] && p.Source != "" {
		e.Source = p.Source
	}
	if !except[roleMessage] && p.Message != "" {
		e.Message, _ = dialect.Charset{}.Decode(p.Message)
	}
}

// unescaped returns the message of a syslog line without rsyslog's escapes.
func (c *clock) unescaped(message string) string {
	if !c.shipperFormats {
		return message
	}
	return dialect.UnescapeRsyslog(message)
}
