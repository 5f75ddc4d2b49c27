package logfile

import (
	"strings"

	"banyan/internal/text/severity"
	"banyan/model"
)

// levelMarks are message prefixes of programs that write levels in their own way.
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

// markedSeverity returns the severity that a message begins with in an unambiguous form: "error: ",
// "[error]", "<error>", "level=error" or one of levelMarks. Otherwise it returns 0.
func markedSeverity(message string) model.Severity {
	for i := range levelMarks {
		if strings.HasPrefix(message, levelMarks[i].prefix) {
			return levelMarks[i].severity
		}
	}
	word, _, _ := strings.Cut(message, " ")
	if level, is := strings.CutPrefix(word, "level="); is {
		return severity.OfLevel(strings.Trim(level, `"`))
	}
	if len(word) < 4 {
		return 0
	}
	switch ends := [2]byte{word[0], word[len(word)-1]}; {
	case ends == [2]byte{'[', ']'}, ends == [2]byte{'<', '>'}, ends == [2]byte{'*', '*'}:
		return severity.OfWord(word[1 : len(word)-1])
	case ends[1] == ':':
		return severity.OfWord(word[:len(word)-1])
	}
	return 0
}

// joinedSeverity finds an upper-case level that is joined to a name: ERROR/MainProcess (Celery),
// production.ERROR (Monolog), ERRO[0000] (logrus). It returns both parts.
func joinedSeverity(word string) (level, name string) {
	if at := strings.IndexAny(word, "/["); at > 2 {
		level, name = word[:at], strings.Trim(word[at:], "/[]")
	} else if at := strings.LastIndexByte(word, '.'); at > 0 {
		level, name = word[at+1:], word[:at]
	}
	if len(level) < 3 || severity.OfWord(level) == 0 || level != strings.ToUpper(level) {
		return "", ""
	}
	return level, name
}

// leadingSeverity finds an upper-case level among the first words of a text, if only times, numbers
// and bracketed items precede it: "1:10PM ERR" (zerolog), "[Nest] 12  - 01/15/2026, 1:10:01 PM   ERROR".
// It also reads the <3> of systemd and SQL Server's "Error: 18456, Severity: 14".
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
		text = text[:end+1] // do not cut a word in half
	}
	for word := range strings.FieldsSeq(text) {
		level := strings.Trim(word, "[]:")
		eligible := len(level) > 2 && level != "LOG"
		if s := severity.OfWord(level); s != 0 && eligible && level == strings.ToUpper(level) {
			return s
		}
		partOfTime := word == "AM" || word == "PM" || strings.ContainsAny(word, "0123456789")
		if word[0] != '[' && word != "-" && !partOfTime {
			break
		}
	}
	return 0
}
