package syslog

import (
	"strconv"
	"strings"
	"time"

	"banyan/logging/dialect"
	"banyan/model"
)

// maxPairsText is how far into a message the pairs that name its time and host are looked for.
const maxPairsText = 512

// pairs reads the time and the host of firewalls that send name=value pairs in place of a header:
//
//	date=2026-01-15 time=16:10:01 devname="fg1" eventtime=1768482601000000000 tz="+0300"  FortiGate
//	device="SFW" date=2026-01-15 time=14:10:01 timezone="CET"                             Sophos
//	device_name="SFW" timestamp="2026-01-15T14:10:01+0100"                                Sophos
//	id=firewall sn=0017C5 time="2026-01-15 13:10:01 UTC"                                  SonicWall
//
// It reports whether the message is one of these. What a header has said stays.
func (h *header) pairs(text string, zone *time.Location, now time.Time) bool {
	switch first, _, _ := strings.Cut(text[:min(len(text), len("device_name="))], "="); first {
	case "date", "time", "logver", "devname", "device", "device_name", "id":
	default:
		return false
	}
	var day, clock, named, epoch, host string
	for rest := text; rest != "" && len(text)-len(rest) < maxPairsText; {
		var name, value string
		switch name, value, rest = cutPair(rest); name {
		case "date":
			day = value
		case "time", "timestamp":
			clock = value
		case "tz", "timezone":
			named = strings.TrimPrefix(value, "UTC")
			if named == "" {
				named = value
			}
		case "eventtime":
			epoch = value
		case "devname":
			host = value
		}
	}
	r := pairedTime(day, clock, named, zone, now)
	if at := epochOfAnyUnit(epoch); at != 0 && (named == "" || r.at == 0) {
		r = reading{at: at, n: len(epoch)}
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

// cutPair takes name=value or name="value" and the blank or comma behind it.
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

func pairedTime(day, clock, named string, zone *time.Location, now time.Time) reading {
	if day == "" {
		if r := stamp(clock, zone, now, false); r.n == len(clock) {
			return r
		}
		return reading{}
	}
	d := date{text: clock}
	if len(day) != 10 || !d.takeClock() {
		return reading{}
	}
	d.year, _ = digits(day[:4])
	d.month, _ = digits(day[5:7])
	d.day, _ = digits(day[8:])
	if d.year < 1970 || d.year > 2200 {
		return reading{}
	}
	if ahead, n := dialect.CutOffset(named); n > 0 {
		d.ahead, d.numeric = ahead, true
	} else {
		d.zone = named
	}
	return d.in(zone, now)
}

// epochOfAnyUnit reads 10, 13, 16 or 19 digits: seconds to nanoseconds since 1970. Else it is 0.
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
