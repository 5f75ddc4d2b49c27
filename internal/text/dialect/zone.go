package dialect

import (
	"slices"
	"strings"
	"time"
)

const hour = 3600

// offsets maps abbreviations to seconds east of UTC. Those with several entries are in common use
// for several zones. Rare second meanings (PST in the Philippines, CST in Cuba) are not listed:
// Offset finds them through the configured zone.
var offsets = map[string][]int{
	"UTC": {0}, "GMT": {0}, "WET": {0}, "WEST": {hour}, "CET": {hour}, "CEST": {2 * hour},
	"MET": {hour}, "MEST": {2 * hour}, "MEZ": {hour}, "MESZ": {2 * hour},
	"EET": {2 * hour}, "EEST": {3 * hour}, "MSK": {3 * hour}, "TRT": {3 * hour}, "IDT": {3 * hour},
	"WAT": {hour}, "CAT": {2 * hour}, "SAST": {2 * hour}, "EAT": {3 * hour},
	"IRST": {3.5 * hour}, "PKT": {5 * hour}, "NPT": {5.75 * hour}, "ICT": {7 * hour},
	"WIB": {7 * hour}, "WITA": {8 * hour}, "WIT": {9 * hour}, "HKT": {8 * hour}, "SGT": {8 * hour},
	"MYT": {8 * hour}, "PHT": {8 * hour}, "JST": {9 * hour}, "KST": {9 * hour},
	"AWST": {8 * hour}, "ACST": {9.5 * hour}, "ACDT": {10.5 * hour}, "AEST": {10 * hour},
	"AEDT": {11 * hour}, "NZST": {12 * hour}, "NZDT": {13 * hour},
	"NST": {-3.5 * hour}, "NDT": {-2.5 * hour}, "ADT": {-3 * hour}, "BRT": {-3 * hour},
	"ART": {-3 * hour}, "CLT": {-4 * hour}, "CLST": {-3 * hour}, "COT": {-5 * hour},
	"EST": {-5 * hour}, "EDT": {-4 * hour}, "CDT": {-5 * hour}, "MST": {-7 * hour},
	"MDT": {-6 * hour}, "PST": {-8 * hour}, "PDT": {-7 * hour}, "AKST": {-9 * hour},
	"AKDT": {-8 * hour}, "HST": {-10 * hour}, "HDT": {-9 * hour},

	"CST": {-6 * hour, 8 * hour},
	"IST": {5.5 * hour, hour, 2 * hour},
	"BST": {hour, 6 * hour},
	"AST": {-4 * hour, 3 * hour},
	"GST": {4 * hour, -2 * hour},
	"SST": {-11 * hour, 8 * hour},
}

// IsZone reports whether name is a known time zone abbreviation, in upper case.
func IsZone(name string) bool { return len(name) >= 3 && len(name) <= 4 && offsets[name] != nil }

// Offset returns the seconds east of UTC that an abbreviation stands for. wall is the clock reading
// that it came with, as Unix seconds. local is the zone configured for the sender, or nil.
//
// If local uses the abbreviation in either season, its offset wins: in Asia/Shanghai, CST is China
// Standard Time. Otherwise an unambiguous name has its only offset. An ambiguous name requires
// local to be at one of its offsets. If it is not, or the name is unknown, ok is false. Offset does
// not allocate.
func Offset(name string, wall int64, local *time.Location) (seconds int, ok bool) {
	known := offsets[name]
	if len(known) == 1 && known[0] == 0 {
		return 0, true
	}
	if local != nil {
		const season = 120 * 24 * hour
		for _, shift := range [...]int64{0, -season, season} {
			if own, seconds := time.Unix(wall+shift, 0).In(local).Zone(); own == name {
				return seconds, true
			}
		}
		if _, seconds := time.Unix(wall, 0).In(local).Zone(); slices.Contains(known, seconds) {
			return seconds, true
		}
	}
	if len(known) == 1 {
		return known[0], true
	}
	return 0, false
}

// Names reports whether a name that an operator chose, such as NewYork, matches the zone's city.
// Case, underscores and hyphens are ignored.
func Names(name string, zone *time.Location) bool {
	city := zone.String()
	city = city[strings.LastIndexByte(city, '/')+1:]
	name = name[strings.LastIndexByte(name, '/')+1:]
	for {
		name = strings.TrimLeft(name, "_-")
		city = strings.TrimLeft(city, "_-")
		if name == "" || city == "" || name[0]|0x20 != city[0]|0x20 {
			return name == city
		}
		name, city = name[1:], city[1:]
	}
}

// CutOffset reads a numeric offset at the start of text: +01:00, +0100, +01, +5:30 or +1. n is its
// length, or 0 if there is none or it is out of range.
func CutOffset(text string) (seconds, n int) {
	if len(text) < 2 || text[0] != '+' && text[0] != '-' {
		return 0, 0
	}
	value := 0
	for n = 1; n < len(text) && n < 6 && text[n]-'0' <= 9; n++ {
		value = 10*value + int(text[n]-'0')
	}
	hours, minutes := value, 0
	rest := text[n:]
	colon := len(rest) >= 3 && rest[0] == ':'
	switch {
	case n == 5:
		hours, minutes = value/100, value%100
	case n != 2 && n != 3:
		return 0, 0
	case colon && rest[1]-'0' <= 9 && rest[2]-'0' <= 9:
		minutes, n = int(rest[1]-'0')*10+int(rest[2]-'0'), n+3
	}
	if hours > 23 || minutes > 59 {
		return 0, 0
	}
	seconds = hours*hour + minutes*60
	if text[0] == '-' {
		seconds = -seconds
	}
	return seconds, n
}

// ParseOffset parses a text that is Z, or an offset as for CutOffset.
func ParseOffset(text string) (seconds int, ok bool) {
	seconds, n := CutOffset(text)
	return seconds, n > 0 && n == len(text) || text == "Z" || text == "z"
}
