package syslog

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// clockOf is a time as network devices write it, and the instant that it means. Each may have a year, a zone and a fraction.
func (g generator) clockOf(yearFirst bool) (said string, at time.Time) {
	at = g.around()
	layout := g.one("Jan _2 15:04:05", "Jan 2 15:04:05", "Jan 02 15:04:05")
	switch {
	case yearFirst:
		layout = "2006 " + layout
	case g.IntN(2) == 0:
		layout = strings.Replace(layout, " 15", " 2006 15", 1)
	}
	if g.IntN(2) == 0 {
		at = at.Add(time.Duration(g.IntN(1000)) * time.Millisecond)
		layout += ".000"
	}
	zone := []struct {
		name  string
		hours int
	}{{"", 0}, {"UTC", 0}, {"CET", 1}, {"CEST", 2}, {"PDT", -7}, {"JST", 9}}[g.IntN(6)]
	said = at.In(time.FixedZone(zone.name, 3600*zone.hours)).Format(layout)
	if zone.name != "" {
		said += " " + zone.name
	}
	return said, at
}

// code is what Cisco's devices begin a message with.
func (g generator) code(r *record, severities string) string {
	r.id = g.of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_", 2, 12) + "-" + g.of(severities, 1, 1) + "-" + g.of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789", 3, 20)
	return "%" + r.id
}

// router writes what IOS does: numbers that count, a host, and a clock, each of which can be configured away; the clock has a mark where nobody set it.
func (g generator) router(i int) record {
	r := record{priority: 8*(16+g.IntN(8)) + g.IntN(8)}
	r.sent = fmt.Sprintf("<%d>", r.priority)
	if g.IntN(3) > 0 {
		r.sent += fmt.Sprintf("%d: ", g.IntN(1e6))
	}
	if g.IntN(2) == 0 {
		r.host = g.one("rt-"+g.of(lower, 1, 20), "192.0.2.7", "2001:db8::7", "9300-stack.example.org")
		r.sent += r.host + ": "
	}
	if g.IntN(3) == 0 {
		r.sent += fmt.Sprintf("%06d: ", g.IntN(1e6))
	}
	switch g.IntN(8) {
	case 0:
		r.sent += g.one("00:00:46", "1w2d", "2y10w", "12:34:56") + ": " // since when it runs
	case 1:
	default:
		var when string
		when, r.at = g.clockOf(false)
		r.sent += g.one("", "", "*", ".") + when + ": "
	}
	code := g.code(&r, "01234567")
	g.say(&r, i)
	r.message = code + ": " + r.message
	r.sent += r.message
	return r
}

// firewall writes what ASA does: a year always, a host or none, and blanks before its colon.
func (g generator) firewall(i int) record {
	r := record{priority: 160 + g.IntN(8), at: g.around()}
	r.sent = fmt.Sprintf("<%d>%s", r.priority, r.at.Format("Jan 02 2006 15:04:05"))
	if g.IntN(2) == 0 {
		r.host = "fw-" + g.of(lower, 1, 12)
		r.sent += " " + r.host + " : "
	} else {
		r.sent += g.one(": ", " : ")
	}
	r.id = fmt.Sprintf("ASA-%d-%06d", r.priority%8, g.IntN(1e6))
	g.say(&r, i)
	r.message = "%" + r.id + ": " + r.message
	r.sent += r.message
	return r
}

// nexus writes what NX-OS does, which has the year first.
func (g generator) nexus(i int) record {
	r := record{priority: 184 + g.IntN(8)}
	when, at := g.clockOf(true)
	r.at = at
	r.sent = fmt.Sprintf("<%d>%s%s: ", r.priority, g.one("", ": "), when)
	code := g.code(&r, "01234567")
	g.say(&r, i)
	r.message = code + ": " + r.message
	r.sent += r.message
	return r
}

// nearly writes RFC 3164 with parts that are missing, as programs do that write to their own machine's socket, or as it lies in a file.
func (g generator) nearly(i int) record {
	r := record{priority: g.IntN(192), app: "p" + g.of(lower+"/._-", 0, 30)}
	r.sent = fmt.Sprintf("<%d>", r.priority)
	if g.IntN(3) > 0 {
		r.at = g.around()
		if g.IntN(4) == 0 {
			r.priority, r.sent = -1, ""
		}
		r.sent += r.at.Format(g.one("Jan _2 15:04:05 ", "Jan 02 2006 15:04:05 ", "Mon Jan _2 15:04:05 2006 ", "2006-01-02T15:04:05Z ", "2006-01-02 15:04:05 "))
		if g.IntN(2) == 0 {
			r.host = g.one("h"+g.of(lower+"-.", 0, 30), "192.0.2.7", "2001:db8::7")
			r.sent += r.host + " "
		}
	}
	if g.IntN(2) == 0 {
		r.proc = fmt.Sprint(1 + g.IntN(99999))
		r.sent += r.app + "[" + r.proc + "]: "
	} else {
		r.sent += r.app + ": "
	}
	if g.IntN(8) > 0 {
		g.say(&r, i)
		r.sent += r.message
	}
	return r
}

// TestGeneratedDevices is TestGenerated for vendors' variants of RFC 3164, which no other parser
// reads without knowing the vendor.
func TestGeneratedDevices(t *testing.T) {
	for name, make := range map[string]func(generator, int) record{
		"router": generator.router, "firewall": generator.firewall, "nexus": generator.nexus, "nearly": generator.nearly,
	} {
		t.Run(name, func(t *testing.T) { compareGenerated(t, make, nil) })
	}
}
