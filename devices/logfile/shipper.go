package logfile

import (
	"banyan/internal/text/charset"
	"banyan/internal/text/dialect"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// applyShipperKeys fills an event from the JSON keys that log shippers add. The keys also stay as
// fields. filled has the roles that common keys have already filled.
func (c *lineParser) applyShipperKeys(e *model.Event, all []model.Argument, line string, filled [roles]bool) {
	c.applyParts(e, shipper.Fallback(all), filled)
	c.applyParts(e, shipper.Definite(all, line), [roles]bool{})
}

func (c *lineParser) applyParts(e *model.Event, p shipper.Parts, except [roles]bool) {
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
		e.Message, _ = charset.Decode(p.Message, c.encoding) // journald gives what is not UTF-8 as an array of bytes
	}
}

// unescaped returns the message of a syslog line without rsyslog's escapes.
func (c *lineParser) unescaped(message string) string {
	if !c.shipperFormats {
		return message
	}
	return dialect.UnescapeRsyslog(message)
}
