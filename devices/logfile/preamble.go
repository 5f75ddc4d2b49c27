package logfile

import (
	"cmp"
	"strings"

	"banyan/internal/text/severity"
	"banyan/model"
)

// preamble parses the prefix that loggers put before a message: time, severity and logger name, in
// any order and with any separators.
//
//	2026-01-10 12:00:00,123 INFO [main] org.example.Shop: open
//	2026-01-10 12:00:00,123 - shop.till - WARNING - out of paper
//	[2026-01-10T12:00:00,123][ERROR][o.e.s.Till] no paper
//
// A time, a severity, or a name followed by a colon certainly belongs to the prefix. A number or a
// bracketed item could also begin the message, so it stays tentative until something certain follows.
type preamble struct {
	parser     *lineParser
	event      *model.Event
	out        *fields
	text       string
	at         int // scan position
	end        int // end of what certainly belongs to the prefix
	afterStamp int // offset after the timestamp, where a program's own level marker may be

	time, weak, severity, logger bool             // which parts were found; a weak (doubtful) time also needs a severity
	closed                       bool             // a colon or dash followed the last certain item; with time and severity, it ends the prefix
	tentative                    []model.Argument // tentative fields, until something certain follows
}

// maxTentative limits the tentative items before the prefix is taken to have ended.
const maxTentative = 6

// preamble is the parser for such lines. It fails unless it finds a severity or a certain time.
func (c *lineParser) preamble(line string, e *model.Event, out *fields) bool {
	p := preamble{parser: c, event: e, out: out, text: line}
	p.klog()
	for p.next() {
	}
	if !p.severity {
		if s := cmp.Or(markedSeverity(line[p.afterStamp:]), markedSeverity(line[p.end:]), leadingSeverity(line[p.afterStamp:])); s != 0 {
			e.Severity, p.severity = s, true
		}
	}
	if !p.severity && (!p.time || p.weak) {
		return false
	}
	e.Message = line[p.end:]
	return true
}

// klog parses the start of a klog or glog line, "E0110 12:00:00.123456    1234 pods.go:12] message":
// a letter for the severity, and a date without a year.
func (p *preamble) klog() {
	if len(p.text) < 14 || strings.IndexByte("IWEF", p.text[0]) < 0 {
		return
	}
	if hasDate := number(p.text[1:5]) >= 0 && p.text[5] == ' '; !hasDate {
		return
	}
	if f := p.parser.findTime(p.text[1:3] + "-" + p.text[3:]); f.length > 0 && p.trySeverity(p.text[:1]) {
		p.event.Time, p.time = f.at, true
		p.commit(f.length)
	}
}

func isProcessID(text string) bool { return len(text) < 10 && number(text) > 0 }

// next parses the next item, and returns false at the start of the message.
func (p *preamble) next() bool {
	rest := strings.TrimLeft(p.text[p.at:], " \t-|,")
	p.at = len(p.text) - len(rest)
	complete := p.time && p.severity && (p.logger || p.closed)
	if rest == "" || len(p.tentative) == maxTentative || complete {
		return false
	}
	if f := p.parser.findTime(rest); f.length > 0 && !p.time {
		p.event.Time = f.at
		p.time = true
		p.weak = f.weak
		p.commit(f.length)
		p.afterStamp = p.end
		return true
	}
	if opening := strings.IndexByte("[(<", rest[0]); opening >= 0 {
		return p.brackets(rest, rest[0], "])>"[opening])
	}
	return p.word(rest)
}

// commit accepts length bytes as part of the prefix, with all tentative items and the separators
// that follow. It always returns true.
func (p *preamble) commit(length int) bool {
	for _, w := range p.tentative {
		p.out.set(w.Name, w.Value)
	}
	p.tentative = p.tentative[:0]
	p.at += length
	rest := strings.TrimLeft(p.text[p.at:], ":|]")
	for {
		rest = strings.TrimLeft(rest, " \t")
		signs := strings.TrimLeft(rest, "-:|,")
		if len(signs) == len(rest) || signs != "" && signs[0] != ' ' {
			break
		}
		rest = signs
	}
	p.end = len(p.text) - len(rest)
	p.closed = strings.ContainsAny(p.text[p.at:p.end], ":-")
	p.at = p.end
	return true
}

// addTentative holds an item until something certain follows. It always returns true.
func (p *preamble) addTentative(name string, value model.Value, length int) bool {
	p.tentative = append(p.tentative, model.Argument{Name: name, Value: value})
	p.at += length
	return true
}

// trySeverity accepts a word as the severity, if it is one.
func (p *preamble) trySeverity(word string) bool {
	level := severity.OfWord(word)
	if level == 0 {
		return false
	}
	// Some loggers repeat the level.
	if p.severity && (level != p.event.Severity || word != strings.ToUpper(word)) {
		return false
	}
	p.event.Severity, p.severity = level, true
	return true
}

// brackets parses a bracketed item: a time, a severity, a process, a thread or a logger name.
func (p *preamble) brackets(rest string, opening, closing byte) bool {
	depth, end := 0, 0
	for end < len(rest) {
		if rest[end] == opening {
			depth++
		} else if rest[end] == closing {
			depth--
		}
		end++
		if depth == 0 {
			break
		}
	}
	inner := strings.Trim(rest[1:max(end-1, 1)], " ")
	if depth > 0 || inner == "" {
		return false
	}

	if f := p.parser.findTime(inner); f.length > 0 && !p.time {
		p.event.Time = f.at
		p.time = true
		p.weak = f.weak
		p.afterTime(strings.TrimLeft(inner[f.length:], " :,-|"))
		p.commit(end)
		p.afterStamp = p.end
		return true
	}
	if level, name := joinedSeverity(inner); !p.severity && p.trySeverity(level) {
		p.out.set("logger", model.String(name))
		return p.commit(end)
	}
	if (len(inner) > 1 || inner < "a") && p.trySeverity(inner) {
		return p.commit(end)
	}

	following, chained := rest[end:], p.at > 0 && p.text[p.at-1] == ']'
	sure := chained || strings.HasPrefix(following, ":") || strings.HasPrefix(following, " - ")
	loggerExpected := !p.logger && (sure || p.severity)
	switch n := number(inner); {
	case n >= 0 && len(inner) < 10:
		p.addTentative("pid", model.Int64(int64(n)), end)
	case loggerExpected && isName(inner):
		p.logger, sure = true, true
		p.addTentative("logger", model.String(inner), end)
	default:
		p.addTentative("thread", model.String(inner), end)
	}
	return !sure || p.commit(0)
}

// afterTime parses the text that follows the time within the same brackets: "ERROR/MainProcess",
// "ERR" or "ERROR shop::till".
func (p *preamble) afterTime(text string) {
	word, name, _ := strings.Cut(text, " ")
	if level, joined := joinedSeverity(word); level != "" {
		word, name = level, joined
	}
	if name = strings.TrimSpace(name); len(word) > 1 && p.trySeverity(word) && name != "" {
		p.logger = true
		p.out.set("logger", model.String(name))
	}
}

// isName reports whether a word looks like the dotted name of a class, module or file.
func isName(word string) bool {
	letters := false
	for i := range len(word) {
		if !isWordByte(word[i]) && strings.IndexByte(".$-:#@", word[i]) < 0 {
			return false
		}
		letters = letters || word[i] > '9'
	}
	at := strings.IndexByte(word, '.')
	return letters && at > 0 && at < len(word)-1
}

// word parses an item without brackets: a severity, a process ID, a user, a logger name, or a prefix
// before the time. It returns false if the word begins the message.
func (p *preamble) word(rest string) bool {
	end := strings.IndexAny(rest, " \t|")
	if end < 0 {
		end = len(rest)
	}
	token, following := rest[:end], rest[end:]
	word := strings.TrimRight(token, ":,")
	if strings.HasSuffix(token, "]") && strings.IndexByte(token, '[') < 0 { // klog ends its header with an unmatched "]"
		word = token[:len(token)-1]
	}

	// The punctuation after the word shows whether it is a field of the prefix.
	punctuated := len(word) < len(token)
	closesHeader := punctuated && token[len(word)] == ']'
	colonFollows := strings.HasSuffix(token, ":") || strings.HasPrefix(strings.TrimLeft(following, " "), ": ")
	named := colonFollows || closesHeader || strings.HasPrefix(following, "|")
	gapFollows := strings.HasPrefix(following, " - ") || strings.HasPrefix(following, "  ") || strings.HasPrefix(following, "\t")
	apart := named || punctuated || gapFollows

	// name[pid]:
	pending := len(p.tentative)
	if name, process, found := strings.Cut(strings.TrimSuffix(word, "]"), "["); found && named && isProcessID(process) {
		p.tentative = append(p.tentative, model.Argument{Name: "pid", Value: model.Int64(int64(number(process)))})
		word = name
	}

	// A severity, alone or joined to a name.
	delimited := named || strings.HasSuffix(token, "]")
	mayBeLevel := !p.severity && len(p.tentative) == pending && delimited
	if level, name := joinedSeverity(strings.TrimSuffix(token, ":")); mayBeLevel && p.trySeverity(level) {
		if token[len(level)] != '[' {
			p.logger = true
			p.out.set("logger", model.String(name))
		}
		return p.commit(len(token))
	}
	first, _, _ := strings.Cut(word, ":") // Python's format is WARNING:root:text
	upperCase := first == strings.ToUpper(first)
	pythonStyle := upperCase && len(first) > 2 && first != word
	switch {
	case word == "":
		return false
	case len(word) == 1 && !nameFollows(following):
	case pythonStyle && p.trySeverity(first):
		return p.commit(len(first))
	case word == "V" && pending == 2 && p.trySeverity("verbose"): // logcat, after process and thread; elsewhere V is a unit
		return p.commit(len(word))
	case (apart || upperCase) && p.trySeverity(word):
		return p.commit(len(word))
	}

	inHeader := p.time || p.severity
	if process, _, _ := strings.Cut(word, "#"); inHeader && len(process) < 10 && number(process) >= 0 { // nginx appends the thread
		p.addTentative(p.numberField(), model.Int64(int64(number(process))), len(word))
		return !named || p.commit(0)
	}
	if strings.IndexByte(word, '@') > 0 && p.time && !p.severity {
		return p.addTentative("user", model.String(word), end)
	}
	if p.isLoggerName(word, following, named) {
		p.logger = true
		return p.addTentative("logger", model.String(word), len(word)) && p.commit(0)
	}
	if after := strings.TrimLeft(following, " |"); p.at == 0 {
		if f := p.parser.findTime(after); f.length > 0 && !f.weak {
			p.out.set("prefix", model.String(word))
			return p.commit(len(rest) - len(after))
		}
	}
	return false
}

// numberField returns the field name for a number: first pid, then tid.
func (p *preamble) numberField() string {
	if len(p.tentative) > 0 && p.tentative[len(p.tentative)-1].Name == "pid" {
		return "tid"
	}
	return "pid"
}

// isLoggerName reports whether a word is the logger's name. Before the severity, it is if a dash
// follows; after the severity, if it is padded like a column. A class name may also be followed by
// brackets.
func (p *preamble) isLoggerName(word, following string, named bool) bool {
	dash := strings.HasPrefix(following, " - ")
	switch {
	case p.logger, p.severity && p.closed:
		return false
	case named, dash && p.time && !p.severity:
		return true
	case isName(word):
		return dash || strings.HasPrefix(strings.TrimLeft(following, " "), "[")
	}
	return p.severity && (strings.HasPrefix(following, "\t") || strings.HasPrefix(following, "   "))
}

// nameFollows reports whether the next word is followed by a colon or several spaces, as logger
// names are.
func nameFollows(text string) bool {
	text = strings.TrimLeft(text, " ")
	end := strings.IndexAny(text, " :")
	return end > 0 && (text[end] == ':' || strings.HasPrefix(text[end:], "  "))
}
