package logfile

import (
	"cmp"
	"strings"

	"banyan/internal/severity"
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
// bracketed item could also begin the message, so it counts only if something certain follows.
type preamble struct {
	clock *clock
	event *model.Event
	add   *fields
	text  string
	at    int // scan position
	end   int // end of what certainly belongs to the prefix
	marks int // offset after the timestamp, where a program's own level marker may be

	time, weak, severity, logger bool             // which parts were found; a weak (doubtful) time also needs a severity
	closed                       bool             // a colon or dash followed the last certain item; with time and severity, it ends the prefix
	waiting                      []model.Argument // tentative fields, until something certain follows
}

// maxWaiting limits the tentative items before the prefix is taken to have ended.
const maxWaiting = 6

func (c *clock) preamble(line string, e *model.Event, add *fields) bool {
	p := preamble{clock: c, event: e, add: add, text: line}
	p.kubernetes()
	for p.next() {
	}
	if !p.severity {
		if s := cmp.Or(markedSeverity(line[p.marks:]), markedSeverity(line[p.end:]), leadingSeverity(line[p.marks:])); s != 0 {
			e.Severity, p.severity = s, true
		}
	}
	if !p.severity && (!p.time || p.weak) {
		return false
	}
	e.Message = line[p.end:]
	return true
}

// kubernetes reads how lines of klog and glog begin, "E0110 12:00:00.123456    1234 pods.go:12] message": a letter for the severity, and a day without a year.
func (p *preamble) kubernetes() {
	if len(p.text) < 14 || strings.IndexByte("IWEF", p.text[0]) < 0 {
		return
	}
	if hasDate := number(p.text[1:5]) >= 0 && p.text[5] == ' '; !hasDate {
		return
	}
	if f := p.clock.find(p.text[1:3] + "-" + p.text[3:]); f.length > 0 && p.judge(p.text[:1]) {
		p.event.Time, p.time = f.at, true
		p.certain(f.length)
	}
}

func isProcessID(text string) bool { return len(text) < 10 && number(text) > 0 }

// next parses the next item, and returns false at the start of the message.
func (p *preamble) next() bool {
	rest := strings.TrimLeft(p.text[p.at:], " \t-|,")
	p.at = len(p.text) - len(rest)
	complete := p.time && p.severity && (p.logger || p.closed)
	if rest == "" || len(p.waiting) == maxWaiting || complete {
		return false
	}
	if f := p.clock.find(rest); f.length > 0 && !p.time {
		p.event.Time, p.time, p.weak = f.at, true, f.weak
		p.certain(f.length)
		p.marks = p.end
		return true
	}
	if opening := strings.IndexByte("[(<", rest[0]); opening >= 0 {
		return p.brackets(rest, rest[0], "])>"[opening])
	}
	return p.word(rest)
}

// certain accepts length bytes as part of the prefix, with all tentative items and the separators
// that follow.
func (p *preamble) certain(length int) bool {
	for _, w := range p.waiting {
		p.add.set(w.Name, w.Value)
	}
	p.waiting = p.waiting[:0]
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

// maybe holds a tentative item until something certain follows.
func (p *preamble) maybe(name string, value model.Value, length int) bool {
	p.waiting = append(p.waiting, model.Argument{Name: name, Value: value})
	p.at += length
	return true
}

// judge accepts a word as the severity, if it is one.
func (p *preamble) judge(word string) bool {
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
	if f := p.clock.find(inner); f.length > 0 && !p.time {
		p.event.Time, p.time, p.weak = f.at, true, f.weak
		p.beside(strings.TrimLeft(inner[f.length:], " :,-|"))
		p.certain(end)
		p.marks = p.end
		return true
	}
	if level, name := shoutedSeverity(inner); !p.severity && p.judge(level) {
		p.add.set("logger", model.String(name))
		return p.certain(end)
	}
	if (len(inner) > 1 || inner < "a") && p.judge(inner) {
		return p.certain(end)
	}
	behind, chained := rest[end:], p.at > 0 && p.text[p.at-1] == ']'
	sure := chained || strings.HasPrefix(behind, ":") || strings.HasPrefix(behind, " - ")
	loggerExpected := !p.logger && (sure || p.severity)
	switch n := number(inner); {
	case n >= 0 && len(inner) < 10:
		p.maybe("pid", model.Int64(int64(n)), end)
	case loggerExpected && isName(inner):
		p.logger, sure = true, true
		p.maybe("logger", model.String(inner), end)
	default:
		p.maybe("thread", model.String(inner), end)
	}
	return !sure || p.certain(0)
}

// beside reads what shares its brackets with the time: "ERROR/MainProcess", "ERR" or "ERROR shop::till".
func (p *preamble) beside(text string) {
	word, name, _ := strings.Cut(text, " ")
	if level, joined := shoutedSeverity(word); level != "" {
		word, name = level, joined
	}
	if name = strings.TrimSpace(name); len(word) > 1 && p.judge(word) && name != "" {
		p.logger = true
		p.add.set("logger", model.String(name))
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

func (p *preamble) word(rest string) bool {
	end := strings.IndexAny(rest, " \t|")
	if end < 0 {
		end = len(rest)
	}
	said, behind := rest[:end], rest[end:]
	word := strings.TrimRight(said, ":,")
	if strings.HasSuffix(said, "]") && strings.IndexByte(said, '[') < 0 { // klog ends its header with an unmatched "]"
		word = said[:len(said)-1]
	}
	punctuated := len(word) < len(said)
	closesHeader := punctuated && said[len(word)] == ']'
	colonFollows := strings.HasSuffix(said, ":") || strings.HasPrefix(strings.TrimLeft(behind, " "), ": ")
	named := colonFollows || closesHeader || strings.HasPrefix(behind, "|")
	gapFollows := strings.HasPrefix(behind, " - ") || strings.HasPrefix(behind, "  ") || strings.HasPrefix(behind, "\t")
	apart := named || punctuated || gapFollows
	waited := len(p.waiting)
	if name, process, found := strings.Cut(strings.TrimSuffix(word, "]"), "["); found && named && isProcessID(process) {
		p.waiting = append(p.waiting, model.Argument{Name: "pid", Value: model.Int64(int64(number(process)))})
		word = name
	}
	delimited := named || strings.HasSuffix(said, "]")
	mayBeLevel := !p.severity && len(p.waiting) == waited && delimited
	if level, name := shoutedSeverity(strings.TrimSuffix(said, ":")); mayBeLevel && p.judge(level) {
		if said[len(level)] != '[' {
			p.logger = true
			p.add.set("logger", model.String(name))
		}
		return p.certain(len(said))
	}
	first, _, _ := strings.Cut(word, ":") // Python's format is WARNING:root:text
	shouted := first == strings.ToUpper(first)
	pythonStyle := shouted && len(first) > 2 && first != word
	switch {
	case word == "":
		return false
	case len(word) == 1 && !nameFollows(behind):
	case pythonStyle && p.judge(first):
		return p.certain(len(first))
	case word == "V" && waited == 2 && p.judge("verbose"): // logcat, after process and thread; elsewhere V is a unit
		return p.certain(len(word))
	case (apart || shouted) && p.judge(word):
		return p.certain(len(word))
	}
	inHeader := p.time || p.severity
	if process, _, _ := strings.Cut(word, "#"); inHeader && len(process) < 10 && number(process) >= 0 { // nginx appends the thread
		p.maybe(p.numbered(), model.Int64(int64(number(process))), len(word))
		return !named || p.certain(0)
	}
	if strings.IndexByte(word, '@') > 0 && p.time && !p.severity {
		return p.maybe("user", model.String(word), end)
	}
	if p.isLoggerName(word, behind, named) {
		p.logger = true
		return p.maybe("logger", model.String(word), len(word)) && p.certain(0)
	}
	if after := strings.TrimLeft(behind, " |"); p.at == 0 {
		if f := p.clock.find(after); f.length > 0 && !f.weak {
			p.add.set("prefix", model.String(word))
			return p.certain(len(rest) - len(after))
		}
	}
	return false
}

// numbered returns the field name for a number: first pid, then tid.
func (p *preamble) numbered() string {
	if len(p.waiting) > 0 && p.waiting[len(p.waiting)-1].Name == "pid" {
		return "tid"
	}
	return "pid"
}

// isLoggerName reports whether a word is the logger's name. Before the severity, a following dash shows
// that; after it, a column of its own does. A class name may also be followed by brackets.
func (p *preamble) isLoggerName(word, behind string, named bool) bool {
	dash := strings.HasPrefix(behind, " - ")
	switch {
	case p.logger, p.severity && p.closed:
		return false
	case named, dash && p.time && !p.severity:
		return true
	case isName(word):
		return dash || strings.HasPrefix(strings.TrimLeft(behind, " "), "[")
	}
	return p.severity && (strings.HasPrefix(behind, "\t") || strings.HasPrefix(behind, "   "))
}

// nameFollows reports whether the next word is followed by a colon or several spaces, as logger
// names are.
func nameFollows(text string) bool {
	text = strings.TrimLeft(text, " ")
	end := strings.IndexAny(text, " :")
	return end > 0 && (text[end] == ':' || strings.HasPrefix(text[end:], "  "))
}
