package syslog

import (
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// takeZone parses the zone after the time of day, if there is one: Z, an offset, a name, or UTC+1.
func (d *dateParser) takeZone() {
	rest := d.text[d.n:]
	if rest == "" || d.strict && rest[0] == ' ' {
		return
	}
	if rest[0] != ' ' || strings.HasPrefix(rest, " +") || strings.HasPrefix(rest, " -") {
		d.takeOffset()
		return
	}
	end := 1
	for end < len(rest) && (rest[end]|0x20 >= 'a' && rest[end]|0x20 <= 'z') {
		end++
	}
	if end < 3 {
		return
	}
	name := rest[1:end]
	if strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT") {
		ahead, n := dialect.CutOffset(rest[end:])
		if d.isZone("UTC", rest[end+n:]) {
			d.n = d.n + end + n
			d.offset = ahead
			d.numeric = true
			return
		}
	}
	for d.cisco && !endsZone(rest[end:]) { // EST5EDT, Europe/Berlin
		end++
	}
	if name = rest[1:end]; d.isZone(name, rest[end:]) {
		d.n, d.zone = d.n+end, name
	}
}

func (d *dateParser) takeOffset() {
	if d.skip("Zz") {
		d.numeric = true
		return
	}
	rest := strings.TrimPrefix(d.text[d.n:], " ")
	spaced := len(d.text) - d.n - len(rest)
	ahead, n := dialect.CutOffset(rest)
	standsAlone := n >= 5 && endsZone(rest[n:])
	if n == 0 || spaced > 0 && !standsAlone {
		return
	}
	d.n = d.n + spaced + n
	d.offset = ahead
	d.numeric = true
	if strings.HasPrefix(d.text[d.n:], " DST ") { // Huawei
		d.n += len(" DST")
	}
}

// isZone reports whether a word names a zone rather than a host or a program, judging by the text
// after it.
func (d *dateParser) isZone(name, after string) bool {
	known := dialect.IsZone(name)
	switch {
	case after == "":
		return known
	case after[0] == ':':
		if known || d.cisco || d.yearFirst {
			return true
		}
		// Without a sequence number, a word is a time zone only if it is in capitals and precedes a
		// %CODE. CRON: and CEF: are not zones.
		return isCapitals(name) && codeOf(strings.TrimLeft(after[1:], " ")) != ""
	case after[0] != ' ':
		return false
	case yearFollows(after):
		return known || d.yearFirst || isCapitals(name)
	case !known && d.year == 0:
		return false
	}
	host, rest, _ := strings.Cut(after[1:], " ")
	unlikelyHost := name == "UTC" || d.year != 0
	if known && strings.HasPrefix(after, " : ") && unlikelyHost {
		return true // a firewall without a device ID
	}
	if !isHost(host) {
		return name == "UTC" // no host is named UTC, so it must be a time zone
	}
	if strings.HasPrefix(rest, ": %") { // ZONE HOST : %ASA-6-302013
		return true
	}
	if !known {
		return false
	}
	tag, _, _ := cutTag(rest)
	return tag != "" || unlikelyHost || strings.HasPrefix(rest, "%")
}

// endsZone reports whether rest can be the text after a time zone.
func endsZone(rest string) bool { return rest == "" || rest[0] == ' ' || rest[0] == ':' }

func isCapitals(name string) bool {
	return !strings.ContainsFunc(name, func(r rune) bool { return r < 'A' || r > 'Z' })
}

// resolve converts the parsed timestamp to an instant. local is the zone for senders that name none.
// An unknown zone name is read as local too, and marked as unclear unless it is a name of local. An
// ambiguous abbreviation gives no time.
func (d *dateParser) resolve(local *time.Location, now time.Time) parsedTime {
	r := parsedTime{n: d.n}
	if d.zone == "" && !d.numeric {
		r.at = d.instant(local, now)
	} else {
		r.at = d.instant(time.UTC, now)
	}
	if d.zone != "" && r.at != 0 {
		var ok bool
		name := strings.ToUpper(d.zone) // does not allocate for capitals
		switch d.offset, ok = dialect.Offset(name, int64(r.at)/1e9, local); {
		case ok:
		case dialect.IsZone(name):
			r.at = 0
		default:
			r.at = d.instant(local, now)
			r.unclear = !dialect.Names(d.zone, local)
		}
	}
	if r.at == 0 || d.ambiguous {
		return parsedTime{n: d.n, unclear: true}
	}
	r.at -= model.Time(d.offset) * 1e9
	return r
}
