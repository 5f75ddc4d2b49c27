package logfile

import (
	"net/netip"
	"strings"

	"banyan/internal/text/dialect"
	"banyan/internal/text/severity"
	"banyan/model"
)

// apache parses the logs of Apache httpd, and of the many web servers with a similar format. Error
// logs begin with a bracket, and access logs do not.
func (c *lineParser) apache(line string, e *model.Event, out *fields) bool {
	if strings.HasPrefix(line, "[") {
		return c.apacheError(line, e, out)
	}
	return c.apacheAccess(line, e, out)
}

// apacheError parses "[Sun Dec 04 04:47:44.123456 2005] [module:level] [pid 1:tid 2] [client
// 192.0.2.1:80] message". Only time and level are required.
func (c *lineParser) apacheError(line string, e *model.Event, out *fields) bool {
	stamp, rest, ok := bracketed(line)
	if !ok {
		return false
	}
	if e.Time, ok = c.apacheTime(stamp); !ok {
		return false
	}
	level, rest, ok := bracketed(rest)
	if !ok {
		return false
	}
	if module, of, found := strings.Cut(level, ":"); found {
		level = of
		if module != "" {
			out.add("module", model.String(module))
		}
	}
	if e.Severity = severity.OfWord(level); e.Severity == 0 {
		return false
	}
	for {
		text, following, ok := bracketed(rest)
		if !ok || !apacheDetail(text, out) {
			break
		}
		rest = following
	}
	if _, client, ok := strings.Cut(rest, ": [client "); ok && rest[0] == '(' { // "(13)Permission denied: [client 192.0.2.1:80] message"
		if client, _, ok = strings.Cut(client, "] "); ok {
			apacheDetail("client "+client, out)
		}
	}
	e.Message = rest
	return true
}

// bracketed splits "[text] " off the start of a line.
func bracketed(line string) (text, rest string, ok bool) {
	end := strings.IndexByte(line, ']')
	if end < 1 || line[0] != '[' {
		return "", "", false
	}
	return line[1:end], strings.TrimPrefix(line[end+1:], " "), true
}

// apacheDetail parses a bracketed item before the message. It returns false if the item belongs to
// the message.
func apacheDetail(text string, out *fields) bool {
	what, value, _ := strings.Cut(text, " ")
	for _, f := range out.all() {
		if f.Name == what {
			return false
		}
	}
	switch what {
	case "client":
		if value == "" {
			return false
		}
		out.add("client", model.String(value))
		return true
	case "pid":
		process, thread, found := strings.Cut(value, ":tid ")
		if !addNumber("pid", process, out) {
			return false
		}
		return !found || addNumber("tid", thread, out)
	case "tid":
		return addNumber("tid", value, out)
	}
	return false
}

// addNumber adds a field if text is a number, and reports whether it is.
func addNumber(name, text string, out *fields) bool {
	if text == "" || len(text) > 18 {
		return false
	}
	n := number(text)
	if n < 0 || text[0] == ' ' {
		return false
	}
	out.set(name, model.Int64(int64(n))) // set, because the thread can appear both alone and after its process
	return true
}

// apacheTime reads "Sun Dec 04 04:47:44 2005", with or without a fraction of the second.
func (c *lineParser) apacheTime(text string) (model.Time, bool) {
	if len(text) < 24 {
		return 0, false
	}
	if separated := text[3] == ' ' && text[7] == ' ' && text[10] == ' '; !separated {
		return 0, false
	}
	hour, min, second, ok := dialect.Clock(text[11:19])
	nanoseconds, n := dialect.Fraction(text[19:])
	year := text[19+n:]
	if !ok || len(year) != 5 || year[0] != ' ' {
		return 0, false
	}
	return c.instant(minute{year: number(year[1:]), month: dialect.Month(text[4:7]), day: number(text[8:10]), hour: hour, minute: min}, second, nanoseconds, false)
}

// apacheAccess parses the common and the combined log format, with an optional virtual host before
// it. The message is the whole line.
func (c *lineParser) apacheAccess(line string, e *model.Event, out *fields) bool {
	at := strings.Index(line, " [")
	hasTime := at >= 0 && len(line) >= at+30 && line[at+28:at+30] == "] "
	if !hasTime {
		return false
	}
	var ok bool
	if e.Time, ok = c.accessTime(line[at+2 : at+28]); !ok {
		return false
	}
	who, rest := line[:at], line[at+30:]
	if host, following, found := virtualHost(who); found {
		e.Source, who = host, following
	}
	client, who, ok := strings.Cut(who, " ")
	if !ok || client == "" {
		return false
	}
	out.add("client", model.String(client))
	if _, user, _ := strings.Cut(who, " "); user != "-" && user != "" {
		out.add("user", model.String(user))
	}
	request, rest, ok := quoted(rest)
	if !ok {
		return false
	}
	addRequest(request, out)
	status, rest, _ := strings.Cut(strings.TrimPrefix(rest, " "), " ")
	if len(status) != 3 || !addNumber("status", status, out) {
		return false
	}
	e.Severity = severityOfStatus(status)
	bytes, rest, _ := strings.Cut(rest, " ")
	addNumber("bytes", bytes, out) // Apache logs "-" when there is no byte count
	for _, name := range [...]string{"referer", "user_agent"} {
		text, following, ok := quoted(rest)
		if !ok {
			break
		}
		rest = strings.TrimPrefix(following, " ")
		if text != "-" && text != "" {
			out.add(name, model.String(text))
		}
	}
	return true
}

// virtualHost splits off the "host:port " with which some access logs begin.
func virtualHost(text string) (host, rest string, ok bool) {
	first, rest, ok := strings.Cut(text, " ")
	at := strings.LastIndexByte(first, ':')
	hasPort := at >= 1 && at+1 < len(first) && number(first[at+1:]) >= 0
	if !ok || !hasPort {
		return "", "", false
	}
	if _, err := netip.ParseAddr(first); err == nil {
		return "", "", false // this is a client's IPv6 address, not HOST:PORT
	}
	return first[:at], rest, true
}

// accessTime reads "10/Oct/2000:13:55:36 -0700".
func (c *lineParser) accessTime(text string) (model.Time, bool) {
	dateSeparated := text[2] == '/' && text[6] == '/'
	timeSeparated := text[11] == ':' && text[20] == ' '
	if !dateSeparated || !timeSeparated {
		return 0, false
	}
	hour, min, second, ok := dialect.Clock(text[12:20])
	ahead, known := dialect.ParseOffset(text[21:])
	if !ok || !known {
		return 0, false
	}
	t, ok := c.instant(minute{year: number(text[7:11]), month: dialect.Month(text[3:6]), day: number(text[:2]), hour: hour, minute: min}, second, 0, true)
	return t - model.Time(ahead)*1e9, ok
}

// quoted splits off a quoted string, in which backslashes escape quotes. It does not unescape it.
func quoted(line string) (text, rest string, ok bool) {
	if line == "" || line[0] != '"' {
		return "", "", false
	}
	for i := 1; i < len(line); i++ {
		switch line[i] {
		case '\\':
			i++
		case '"':
			return line[1:i], line[i+1:], true
		}
	}
	return "", "", false
}

// addRequest parses "GET /index.html HTTP/1.1". The client controls this text, so it can be
// anything.
func addRequest(text string, out *fields) {
	method, rest, ok := strings.Cut(text, " ")
	at := strings.LastIndexByte(rest, ' ')
	if !ok || at < 1 || !strings.HasPrefix(rest[at+1:], "HTTP/") {
		if text != "-" && text != "" {
			out.add("request", model.String(text))
		}
		return
	}
	out.add("method", model.String(method))
	out.add("path", model.String(rest[:at]))
	out.add("protocol", model.String(rest[at+1:]))
}

// severityOfStatus maps an HTTP status to a severity: 5xx is the server's fault, 4xx the client's.
func severityOfStatus(status string) model.Severity {
	switch status[0] {
	case '5':
		return model.SeverityError
	case '4':
		return model.SeverityNotice
	}
	return model.SeverityInfo
}
