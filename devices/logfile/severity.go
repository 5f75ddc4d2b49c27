package logfile

import (
	"strings"

	"banyan/model"
)

// severityOf is what a level is called by common loggers, in any case; 0 for other words. Letters are those of MongoDB and klog.
func severityOf(text string) model.Severity {
	var small [16]byte
	if len(text) > len(small) {
		return 0
	}
	for i := range len(text) {
		small[i] = text[i]
		if 'A' <= text[i] && text[i] <= 'Z' {
			small[i] += 'a' - 'A'
		}
	}
	switch string(small[:len(text)]) {
	case "dbug", "debu", "trce", "trac", "silly", "debug1", "debug2", "debug3", "debug4", "debug5":
		return model.SeverityDebug
	case "noti":
		return model.SeverityNotice
	case "erro", "eror":
		return model.SeverityError
	case "fata", "pani", "pnc", "crt", "emer":
		return model.SeverityCritical
	case "d", "debug", "dbg", "trace", "trc", "verbose", "vrb", "fine", "finer", "finest", "trace1", "trace2", "trace3", "trace4", "trace5", "trace6", "trace7", "trace8", "d1", "d2", "d3", "d4", "d5":
		return model.SeverityDebug
	case "i", "info", "inf", "information", "informational", "log":
		return model.SeverityInfo
	case "n", "notice", "note":
		return model.SeverityNotice
	case "w", "warn", "wrn", "warning":
		return model.SeverityWarning
	case "e", "error", "err", "severe":
		return model.SeverityError
	case "c", "f", "critical", "crit", "fatal", "ftl", "alert", "emergency", "emerg", "panic", "dpanic":
		return model.SeverityCritical
	}
	return 0
}

// severityOfNumber reads a level that is a number: 0 to 7 are those of syslog, 10 (trace) to 60 (fatal) those of Bunyan and Pino,
// 100 (debug) to 600 (emergency) those of Monolog.
func severityOfNumber(n int64) model.Severity {
	switch {
	case n >= 0 && n < 8:
		return model.SeverityOfSyslog(int(n))
	case n == 100:
		return model.SeverityDebug
	case n == 200:
		return model.SeverityInfo
	case n == 250:
		return model.SeverityNotice
	case n == 300:
		return model.SeverityWarning
	case n == 400:
		return model.SeverityError
	case n == 500 || n == 550 || n == 600:
		return model.SeverityCritical
	case n < 10 || n > 60:
		return 0
	case n < 30:
		return model.SeverityDebug
	case n < 40:
		return model.SeverityInfo
	case n < 50:
		return model.SeverityWarning
	case n < 60:
		return model.SeverityError
	}
	return model.SeverityCritical
}

// severityOfLevel reads a text that is known to be a level. Besides the words of severityOf it takes
// those that would be ordinary words elsewhere in a line, and steps like ERROR+2 (slog) or WARN3.
func severityOfLevel(text string) model.Severity {
	if s := severityOf(text); s != 0 {
		return s
	}
	switch strings.ToLower(text) {
	case "config", "success", "http":
		return model.SeverityInfo
	case "fail", "exception":
		return model.SeverityError
	}
	if word := strings.TrimRight(strings.TrimSpace(text), "+0123456789"); len(word) > 2 {
		return severityOf(word)
	}
	return 0
}

// levelMarks are how messages begin whose program has its own way to write a level.
var levelMarks = [...]struct {
	prefix   string
	severity model.Severity
}{
	{"PHP Fatal error:", model.SeverityCritical},
	{"PHP Parse error:", model.SeverityCritical},
	{"PHP Recoverable fatal error:", model.SeverityError},
	{"PHP Catchable fatal error:", model.SeverityError},
	{"PHP Warning:", model.SeverityWarning},
	{"PHP Deprecated:", model.SeverityNotice},
	{"PHP Notice:", model.SeverityNotice},
	{"fail: ", model.SeverityError}, // .NET
	{"fatal error: ", model.SeverityCritical},
	{"Traceback (most recent call last):", model.SeverityError},
	{"Exception in thread \"", model.SeverityError},
	{"Unhandled exception.", model.SeverityError},
	{"npm ERR! ", model.SeverityError},
	{"SUCCESS ", model.SeverityInfo}, // Loguru
}

// markedSeverity is the level that a message begins with in a form that leaves no doubt:
// "error: ", "[error]", "<error>", "level=error" or one of levelMarks. Else it is 0.
func markedSeverity(message string) model.Severity {
	for i := range levelMarks {
		if strings.HasPrefix(message, levelMarks[i].prefix) {
			return levelMarks[i].severity
		}
	}
	word, _, _ := strings.Cut(message, " ")
	if level, is := strings.CutPrefix(word, "level="); is {
		return severityOfLevel(strings.Trim(level, `"`))
	}
	if len(word) < 4 {
		return 0
	}
	switch first, last := word[0], word[len(word)-1]; {
	case first == '[' && last == ']', first == '<' && last == '>', first == '*' && last == '*':
		return severityOf(word[1 : len(word)-1])
	case last == ':':
		return severityOf(word[:len(word)-1])
	}
	return 0
}

// shoutedSeverity finds a level in capitals that is joined to a name: ERROR/MainProcess (Celery),
// production.ERROR (Monolog), ERRO[0000] (logrus). name is what it is joined to.
func shoutedSeverity(word string) (level, name string) {
	if at := strings.IndexAny(word, "/["); at > 2 {
		level, name = word[:at], strings.Trim(word[at:], "/[]")
	} else if at := strings.LastIndexByte(word, '.'); at > 0 {
		level, name = word[at+1:], word[:at]
	}
	if len(level) < 3 || severityOf(level) == 0 || level != strings.ToUpper(level) {
		return "", ""
	}
	return level, name
}

// leadingSeverity finds a level in capitals among the first words of a text, if none before it is prose:
// "1:10PM ERR" (zerolog), "[Nest] 12 - 01/15/2026, 1:10:01 PM ERROR". It also reads the <3> of systemd and
// SQL Server's "Error: 18456, Severity: 14".
func leadingSeverity(text string) model.Severity {
	if len(text) > 3 && text[0] == '<' && text[2] == '>' {
		return model.SeverityOfSyslog(int(text[1] - '0'))
	}
	text = text[:min(len(text), 100)]
	if _, rest, is := strings.Cut(text, "  Error: "); is {
		if _, class, is := strings.Cut(rest, ", Severity: "); is && len(class) >= 2 && number(class[:2]) > 10 {
			return model.SeverityError
		}
	}
	if end := strings.LastIndexByte(text, ' '); len(text) == 100 {
		text = text[:end+1] // not half a word
	}
	for word := range strings.FieldsSeq(text) {
		level := strings.Trim(word, "[]:")
		if s := severityOf(level); s != 0 && len(level) > 2 && level != "LOG" && level == strings.ToUpper(level) {
			return s
		}
		if word[0] != '[' && word != "-" && word != "AM" && word != "PM" && !strings.ContainsAny(word, "0123456789") {
			break
		}
	}
	return 0
}
