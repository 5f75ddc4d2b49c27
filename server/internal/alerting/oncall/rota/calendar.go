package rota

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Calendar writes shifts as iCalendar (RFC 5545). id identifies the rota, and name is shown.
//
// An event's UID follows from the rota and the shift's start, so a program updates a shift that has
// changed hands instead of showing it twice. Times are in UTC, which no program misreads.
func Calendar(id, name string, shifts []Shift, now time.Time) string {
	stamp := func(at time.Time) string { return at.UTC().Format("20060102T150405Z") }
	lines := []string{
		"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Banyan//On-call//EN", "METHOD:PUBLISH",
		"X-WR-CALNAME:" + escape("On call: "+name), "REFRESH-INTERVAL;VALUE=DURATION:PT1H", "X-PUBLISHED-TTL:PT1H",
	}
	for _, s := range shifts {
		if s.User == "" {
			continue
		}
		summary := s.User + " on call: " + name
		if s.Override != "" {
			summary += " (override)"
		}
		lines = append(lines,
			"BEGIN:VEVENT", "UID:"+stamp(s.From)+"-"+escape(id)+"@banyan.invalid", "DTSTAMP:"+stamp(now),
			"DTSTART:"+stamp(s.From), "DTEND:"+stamp(s.Until), "SUMMARY:"+escape(summary), "TRANSP:TRANSPARENT", "END:VEVENT")
	}

	var out strings.Builder
	for _, line := range append(lines, "END:VCALENDAR") {
		fold(&out, line)
	}
	return out.String()
}

var escapes = strings.NewReplacer(`\`, `\\`, ";", `\;`, ",", `\,`)

func escape(text string) string {
	return escapes.Replace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text))
}

// fold writes a line in pieces of at most 75 bytes, without splitting a character.
func fold(out *strings.Builder, line string) {
	const maxBytes = 75
	used := 0
	for _, r := range line {
		if used+utf8.RuneLen(r) > maxBytes {
			out.WriteString("\r\n ")
			used = 1
		}
		out.WriteRune(r)
		used += utf8.RuneLen(r)
	}
	out.WriteString("\r\n")
}
