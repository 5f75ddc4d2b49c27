package syslog

import (
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// maxPairsText is how far into a message to search for the pairs with its time and host.
const maxPairsText = 512

// pairs reads the time and the host of firewalls that send name=value pairs in place of a header:
//
//	date=2026-01-15 time=16:10:01 devname="fg1" eventtime=1768482601000000000 tz="+0300"  FortiGate
//	device="SFW" date=2026-01-15 time=14:10:01 timezone="CET"                             Sophos
//	device_name="SFW" timestamp="2026-01-15T14:10:01+0100"                                Sophos
//	id=firewall sn=0017C5 time="2026-01-15 13:10:01 UTC"                                  SonicWall
//
// It reports whether the message is one of these. A time or host from the header takes precedence.
func (h *header) pairs(text string, zone *time.Location, now time.Time) bool {
	switch first, _, _ := strings.Cut(text[:min(len(text), len("device_name="))], "="); first {
	case "date", "time", "logver", "devname", "device", "device_name", "id":
	default:
		return false
	}
	var day, clock, zoneName, epoch, host string
	for rest := text; rest != "" && len(text)-len(rest) < maxPairsText; {
		var name, value string
		switch name, value, rest = cutPair(rest); name {
		case "date":
			day = value
		case "time", "timestamp":
			clock = value
		case "tz", "timezone":
			zoneName = strings.TrimPrefix(value, "UTC")
			if zoneName == "" {
				zoneName = value
			}
		case "eventtime":
			epoch = value
		case "devname":
			host = value
		}
	}

	r := pairedTime(day, clock, zoneName, zone, now)
	if at := epochOfAnyUnit(epoch); at != 0 && (zoneName == "" || r.at == 0) {
		r = parsedTime{at: at, n: len(epoch)}
	}
	if r.n == 0 {
		return false
	}
	if h.time == 0 {
		h.time, h.unclear = r.at, r.unclear
	}
	if h.host == "" && isHost(host) {
		h.host = host
	}
	return true
}

// cutPair splits name=value or name="value" off a text, with the spaces or commas that follow.
func cutPair(text string) (name, value, rest string) {
	name, rest, _ = strings.Cut(text, "=")
	if inner, quoted := strings.CutPrefix(rest, `"`); quoted {
		value, rest, _ = strings.Cut(inner, `"`)
	} else if end := strings.IndexAny(rest, " ,"); end >= 0 {
		value, rest = rest[:end], rest[end:]
	} else {
		value, rest = rest, ""
	}
	return name, value, strings.TrimLeft(rest, " ,")
}

// pairedTime combines the values of the date, time and zone pairs. Without a day, clock must be a
// whole timestamp.
func pairedTime(day, clock, zoneName string, zone *time.Location, now time.Time) parsedTime {
	if day == "" {
		if r := parseTime(clock, zone, now, false); r.n == len(clock) {
			return r
		}
		return parsedTime{}
	}
	d := dateParser{text: clock}
	if len(day) != 10 || !d.takeClock() {
		return parsedTime{}
	}
	d.year, _ = dialect.Digits(day[:4])
	d.month, _ = dialect.Digits(day[5:7])
	d.day, _ = dialect.Digits(day[8:])
	if d.year < 1970 || d.year > 2200 {
		return parsedTime{}
	}
	if ahead, n := dialect.CutOffset(zoneName); n > 0 {
		d.offset, d.numeric = ahead, true
	} else {
		d.zone = zoneName
	}
	return d.resolve(zone, now)
}

// epochOfAnyUnit parses a Unix time of 10, 13, 16 or 19 digits (seconds to nanoseconds), or returns 0.
func epochOfAnyUnit(text string) model.Time {
	validLength := len(text) >= 10 && len(text) <= 19 && len(text)%3 == 1
	if !validLength || text[0] < '1' || text[0] > '8' {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	for range 19 - len(text) {
		n *= 10
	}
	return model.Time(n)
}
