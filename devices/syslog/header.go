package syslog

import (
	"net/netip"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// maxWord is the maximum length of a header field. Anything longer is not treated as one.
const maxWord = model.MaxEventSource

// maxLongTag is how far to search for the process ID after a program name that contains spaces.
const maxLongTag = 64

// header is the parsed header of a message.
type header struct {
	severity model.Severity
	facility int // the facility number plus 1; 0 if absent
	time     model.Time
	unclear  bool // the message has a time that could not be interpreted for certain
	host     string
	app      string
	process  string
	id       string
}

// priority parses <0> to <191>, which both formats share, and returns the rest.
func (h *header) priority(text string) string {
	number, i := 0, 1
	for ; i < len(text) && i < 5 && text[0] == '<'; i++ {
		c := text[i]
		if c == '>' && i > 1 && number < 8*len(facilities) {
			h.severity = model.SeverityOfSyslog(number % 8)
			h.facility = number/8 + 1
			return text[i+1:]
		}
		if c < '0' || c > '9' {
			break
		}
		number = 10*number + int(c-'0')
	}
	return text
}

// rfc5424 parses an RFC 5424 header, starting at its version. Without a priority before it, the
// header needs a timestamp to be recognised.
func (h *header) rfc5424(text string, zone *time.Location, now time.Time, prioritized bool) (structured, message string, ok bool) {
	rest, versioned := strings.CutPrefix(text, "1 ")
	if !versioned {
		return "", "", false
	}
	var r parsedTime
	if d := (dateParser{text: rest, strict: true}); len(rest) >= 19 && rest[4] == '-' && d.takeNumeric(now) {
		r = d.resolve(zone, now)
	}
	n := r.n
	if n == 0 && prioritized && strings.HasPrefix(rest, "-") {
		n = 1
	}
	if n == 0 || n >= len(rest) || rest[n] != ' ' {
		return "", "", false
	}

	// HOSTNAME, APP-NAME, PROCID and MSGID.
	rest = rest[n:]
	var words [4]string
	for i := range words {
		rest = strings.TrimLeft(rest, " ")
		end := strings.IndexByte(rest, ' ')
		if end < 0 && i == len(words)-1 {
			end = len(rest)
		}
		if end <= 0 || end > maxWord {
			return "", "", false
		}
		if words[i] = rest[:end]; words[i] == "-" {
			words[i] = ""
		}
		rest = rest[end:]
	}

	h.time, h.unclear = r.at, r.unclear
	if utf8.ValidString(words[0]) {
		h.host = words[0]
	}
	h.app = words[1]
	h.process = words[2]
	h.id = words[3]
	return strings.TrimPrefix(rest, " "), "", true
}

// legacy parses any header that is not RFC 5424, and returns the message. RFC 3164 only describes
// observed practice, and every vendor differs.
func (h *header) legacy(text string, zone *time.Location, now time.Time, prioritized bool) (message string, ok bool) {
	rest := strings.TrimLeft(text, " ")
	r := parseTime(rest, zone, now, false)
	if r.n == 0 && strings.HasPrefix(rest, "1 ") { // a version, but otherwise not RFC 5424
		if r = parseTime(rest[2:], zone, now, false); r.n > 0 {
			r.n += 2
		}
	}
	switch {
	case r.n > 0:
		h.time, h.unclear = r.at, r.unclear
		rest = h.origin(rest[r.n:])
		if strings.Contains(rest, " %") {
			if after, found := h.cisco(rest, zone, now, true); found {
				rest = after
			}
		}
	case prioritized:
		if after, found := h.cisco(rest, zone, now, false); found {
			rest = after
		}
	default:
		after, found := h.cisco(rest, zone, now, false)
		if !found {
			return text, h.pairs(rest, zone, now)
		}
		rest = after
	}
	return h.tag(rest), true
}

// origin parses the host after the timestamp. Local senders omit it, so that the tag follows
// directly.
func (h *header) origin(text string) string {
	if after, colon := strings.CutPrefix(text, ":"); colon {
		return strings.TrimLeft(after, " ") // Cisco's format, whose header ends at this colon
	}
	rest := strings.TrimLeft(text, " ")
	if after, noHost := strings.CutPrefix(rest, ": "); noHost {
		return after
	}
	if after, relayed := strings.CutPrefix(rest, "Message forwarded from "); relayed { // AIX
		if host, after, found := strings.Cut(after, ": "); found && isHost(host) {
			h.host = host
			return after
		}
	}
	end := strings.IndexByte(rest, ' ')
	if end < 0 || !isHost(rest[:end]) || strings.HasPrefix(rest, "last message repeated ") {
		return rest
	}
	h.host = rest[:end]
	rest = strings.TrimLeft(rest[end:], " ")
	return strings.TrimPrefix(rest, ": ") // Cisco's firewalls
}

// isHost reports whether a word can be a host: a name, an address, or a chain of names added by
// relays.
func isHost(word string) bool {
	validLength := word != "" && len(word) <= maxWord
	if !validLength || word[0] == '%' || word[len(word)-1] == ':' {
		return false
	}
	for i := range len(word) {
		switch c := word[i]; c {
		case '-', '.', '_', ':', '/', '@', '%':
		default:
			if !isAlphanumeric(c) && c < utf8.RuneSelf {
				return false
			}
		}
	}
	return utf8.ValidString(word)
}

// cisco parses the prefix that routers and switches add: sequence numbers, a host, a card or task,
// and a time or uptime, each but the host followed by a colon. It is recognised if the time has a
// colon too, or if a %CODE follows. After a relay's header both are required, because any message
// may begin with a program name and a time.
func (h *header) cisco(text string, zone *time.Location, now time.Time, relayed bool) (message string, ok bool) {
	host, rest := "", text
	for range 6 {
		if !relayed && codeOf(rest) != "" {
			h.host = host
			return rest, true
		}
		if r := parseTime(rest, zone, now, true); r.n > 0 && strings.HasPrefix(rest[r.n:], ":") {
			message = strings.TrimLeft(rest[r.n+1:], " ")
			if _, _, behind := cutTag(message); relayed && codeOf(behind) == "" {
				return "", false
			}
			h.unclear = r.unclear
			if r.at != 0 {
				h.time = r.at
			}
			if host != "" {
				h.host = host
			}
			return message, true
		}
		word, after, _ := strings.Cut(rest, " ")
		if i := strings.LastIndexByte(word, ':'); i > 0 && isCard(word[:i]) { // the time may follow without a blank
			word, after = word[:i+1], rest[i+1:]
		}
		name, colon := strings.CutSuffix(word, ":")
		if host == "" && isOrigin(name) {
			host = name
		} else if !colon || strings.IndexByte(name, '[') >= 0 { // a program and process ID, which follow the time
			return "", false
		}
		rest = strings.TrimLeft(after, " ")
	}
	return "", false
}

// isCard reports whether a word is a card's location in a router, like RP/0/RSP0/CPU0.
func isCard(word string) bool { return strings.Count(word, "/") >= 2 }

// isNumberOrUptime reports whether a word, which must not be empty, looks like 46, 1w2d or 00:00:46.
func isNumberOrUptime(word string) bool {
	return word[0] <= '9' && strings.Trim(word, "0123456789:.ywdhms") == ""
}

// isOrigin distinguishes a host from numbers, and from uptimes like 1w2d and 00:00:46.
func isOrigin(word string) bool {
	if isHost(word) && !isCard(word) && !isNumberOrUptime(word) {
		return true
	}
	if !strings.ContainsAny(word, ".:") || strings.Contains(word, "=") {
		return false // checking first avoids allocating ParseAddr's error
	}
	_, err := netip.ParseAddr(word)
	return err == nil
}

// tag parses a leading NAME: or NAME[PROCESS]:, and Cisco's %CODE. The code also stays in the
// message, because users recognise messages by it.
func (h *header) tag(text string) string {
	if h.id = huaweiCodeOf(text); h.id != "" {
		return text
	}
	name, process, rest := cutTag(text)
	switch level, program, _ := strings.Cut(name, " "); level {
	case "emerg", "alert", "crit", "err", "warning", "notice", "info", "debug":
		if program != "" { // BIG-IP repeats the severity before the program
			name = program
		}
	}
	h.app, h.process = name, process
	h.id = codeOf(rest)
	return rest
}

// cutTag splits a leading "NAME:" or "NAME[PROCESS]:" off a text. Without a tag it returns the whole
// text as rest.
func cutTag(text string) (name, process, rest string) {
	for i := 0; i < len(text) && i < maxWord; i++ {
		switch c := text[i]; {
		case c == ':' && i > 0 && mayFollowTag(text[i+1:]):
			if text[0] == '%' {
				return "", "", text
			}
			return text[:i], "", strings.TrimPrefix(text[i+1:], " ")
		case c == '[' && i > 0:
			end := strings.IndexAny(text[i:], "] ")
			if end < 2 || end > maxWord || text[i+end] != ']' {
				return "", "", text
			}
			after := text[i+end+1:]
			if after != "" && after[0] != ':' && after[0] != ' ' {
				return "", "", text
			}
			return text[:i], text[i+1 : i+end], strings.TrimPrefix(strings.TrimPrefix(after, ":"), " ")
		case c == ' ':
			return cutLongTag(text)
		case c < ' ', c == '|', c == '=', c == '"', c == '<', c == '{':
			return "", "", text
		}
	}
	return "", "", text
}

// mayFollowTag reports whether rest can be the text after the colon of a tag.
func mayFollowTag(rest string) bool {
	return rest == "" || strings.IndexByte(" \t[", rest[0]) >= 0
}

// cutLongTag is cutTag for a name with spaces, as on macOS and Windows. It is recognised only by
// its process ID.
func cutLongTag(text string) (name, process, rest string) {
	head := text[:min(len(text), maxLongTag)]
	start := strings.IndexAny(head, `[:|="<{`)
	if start < 1 || head[start] != '[' {
		return "", "", text
	}
	process, rest, found := strings.Cut(text[start+1:], "]:")
	_, numeric := dialect.Digits(process)
	separated := rest == "" || rest[0] == ' '
	if !found || !numeric || !separated {
		return "", "", text
	}
	return text[:start], process, strings.TrimPrefix(rest, " ")
}

// codeOf returns the FACILITY-SEVERITY-MNEMONIC at the start of a Cisco message, or "".
func codeOf(text string) string {
	if text == "" || text[0] != '%' {
		return ""
	}
	end := strings.IndexAny(text, ": ")
	if end < 0 || end > maxWord {
		return ""
	}
	code, found := text[1:end], false
	for i := range len(code) {
		switch c := code[i]; {
		case c == '-':
			if i > 0 && i+2 < len(code) {
				severityFollows := code[i+1] >= '0' && code[i+1] <= '7' && code[i+2] == '-'
				found = found || severityFollows
			}
		case isAlphanumeric(c), c == '_':
		default:
			return ""
		}
	}
	if !found {
		return ""
	}
	return code
}

// huaweiCodeOf returns the MODULE/SEVERITY/NAME at the start of a Huawei or H3C message, like
// %%01IFNET/4/LINK_STATE(l)[0]:, or "".
func huaweiCodeOf(text string) string {
	if len(text) < 8 || text[:2] != "%%" {
		return ""
	}
	end := strings.IndexAny(text, "([: ")
	if _, versioned := dialect.Digits(text[2:4]); !versioned || end < 4 || end > maxWord {
		return ""
	}
	if strings.Count(text[:end], "/") != 2 || !isHost(text[4:end]) {
		return ""
	}
	return text[4:end]
}
