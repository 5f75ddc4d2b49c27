package logfile

import (
	"strings"

	"banyan/model"
)

// syslog parses the lines that syslogd writes into files: "TIME HOST TAG[PID]: MESSAGE", with an RFC
// 3164 or RFC 3339 time. Some messages have no tag.
func (c *lineParser) syslog(line string, e *model.Event, out *fields) bool {
	var ok bool
	rest := ""
	if len(line) > 16 && line[15] == ' ' && line[3] == ' ' {
		e.Time, ok = c.rfc3164Time(line[:15])
		rest = line[16:]
	} else if at := strings.IndexByte(line, ' '); at > 0 {
		e.Time, ok = c.iso(line[:at])
		rest = line[at+1:]
	}
	if !ok {
		return false
	}
	at := strings.IndexByte(rest, ' ')
	if at < 1 {
		return false
	}
	e.Source = rest[:at]
	e.Message = strings.TrimLeft(rest[at:], " ")
	name, process, message, ok := cutTag(e.Message)
	if !ok {
		e.Message = c.unescaped(e.Message)
		return true
	}
	e.Message = c.unescaped(message)
	out.add("app_name", model.String(name))
	if process != "" {
		out.add("proc_id", model.String(process))
	}
	return true
}

// cutTag splits "name[process]: " off a message. A colon ends the tag only before a space or the
// end, because names may contain colons.
func cutTag(text string) (name, process, message string, ok bool) {
	for i := range len(text) {
		switch text[i] {
		case ' ':
			return cutLongTag(text)
		case '[':
			length := strings.IndexByte(text[i:], ']')
			if i == 0 || length < 0 || strings.IndexByte(text[i:i+length], ' ') >= 0 {
				return "", "", "", false
			}
			message = strings.TrimPrefix(text[i+length+1:], ":")
			if message != "" && message[0] != ' ' {
				return "", "", "", false
			}
			return text[:i], text[i+1 : i+length], strings.TrimPrefix(message, " "), true
		case ':':
			if i > 0 && (i+1 == len(text) || text[i+1] == ' ') {
				return text[:i], "", strings.TrimPrefix(text[i+1:], " "), true
			}
		}
	}
	return "", "", "", false
}

// maxLongTag is how far to search for the process ID after a program name that contains spaces.
const maxLongTag = 64

// cutLongTag is cutTag for a name with spaces, as on macOS and Windows. It is recognised only by
// its process ID.
func cutLongTag(text string) (name, process, message string, ok bool) {
	start := strings.IndexAny(text[:min(len(text), maxLongTag)], "[:=")
	if start < 1 || text[start] != '[' {
		return "", "", "", false
	}
	process, message, ok = strings.Cut(text[start+1:], "]:")
	numeric := process != "" && strings.Trim(process, "0123456789") == ""
	separated := message == "" || message[0] == ' '
	if !ok || !numeric || !separated {
		return "", "", "", false
	}
	return text[:start], process, strings.TrimPrefix(message, " "), true
}
