package secrettext

import "strings"

// byteAt returns a byte of the text, or a line break for a position outside it.
func (s *scanner) byteAt(i int) byte {
	if i < 0 || i >= len(s.text) {
		return '\n'
	}
	return s.text[i]
}

// skip returns the first position from i on whose byte is not of a sort.
func (s *scanner) skip(i int, is func(byte) bool) int {
	for i < len(s.text) && is(s.text[i]) {
		i++
	}
	return i
}

// back returns where the bytes of a sort begin that end before i.
func (s *scanner) back(i int, is func(byte) bool) int {
	for i > 0 && is(s.text[i-1]) {
		i--
	}
	return i
}

// until returns the position of the first of some bytes from i on, or the end of the text.
func (s *scanner) until(i int, stops string) int {
	return s.skip(i, func(c byte) bool { return !isOneOf(c, stops) })
}

// each calls visit for each occurrence of a text. visit returns the position from which to go on.
func (s *scanner) each(wanted string, visit func(at int) int) {
	for from := 0; from < len(s.text); {
		i := strings.Index(s.text[from:], wanted)
		if i < 0 {
			return
		}
		from = max(visit(from+i), from+i+len(wanted))
	}
}

func isOneOf(c byte, set string) bool { return strings.IndexByte(set, c) >= 0 }
func isBlank(c byte) bool             { return c == ' ' || c == '\t' }
func isSpace(c byte) bool             { return isBlank(c) || c == '\n' || c == '\r' }
func isQuote(c byte) bool             { return c == '"' || c == '\'' }

// What ends a value that is not quoted. A backslash does, so that JSON stays valid.
const (
	endsLine  = "\r\n"
	endsWord  = " \t\r\n\"'\\"
	endsQuery = endsWord + "&#"
	endsItem  = endsWord + ",]}"
)

// pair is a name that may be that of a secret.
type pair struct {
	evidence
	isParameter bool
	start       int // of the name
}

// scanPairs finds NAME=VALUE and NAME: VALUE, in URLs, options, variables, headers, JSON and YAML.
func (s *scanner) scanPairs() {
	for i := 0; i < len(s.text); i++ {
		if c := s.text[i]; c != '=' && c != ':' {
			continue
		}
		end := s.back(i, isBlank)
		if isQuote(s.byteAt(end - 1)) {
			end--
		}
		start := s.back(end, isNameByte)
		name, isLabel := strings.CutPrefix(s.text[start:end], paramLabel)
		if name == "p" && s.isInfluxLogin(start) {
			name = "password"
		}
		if len(name) < 3 || s.byteAt(start-1) == '/' {
			continue
		}
		p := pair{judge(name), isLabel || s.hasParameters(), start}
		if name == "replacement" {
			p.evidence, p.isParameter = s.judgeRule(start), true
		}

		switch {
		case p.evidence == ordinary:
		case s.text[i] == '=':
			i = max(i, s.assignment(p, i+1)-1)
		default:
			i = max(i, s.entry(p, i+1)-1)
		}
	}
}

// isInfluxLogin reports whether the name at a position is a parameter beside u, as in InfluxDB's u=USER&p=PASSWORD.
func (s *scanner) isInfluxLogin(at int) bool {
	const maxQuery = 200
	near := s.text[max(0, at-maxQuery):min(len(s.text), at+maxQuery)]
	return isOneOf(s.byteAt(at-1), "?&") && (strings.Contains(near, "?u=") || strings.Contains(near, "&u="))
}

// paramLabel begins the labels of a Prometheus target that become parameters of its URL.
const paramLabel = "__param_"

// judgeRule returns the evidence of the parameter that a relabeling rule sets, given a position in the rule.
func (s *scanner) judgeRule(at int) evidence {
	const maxRule = 500
	before, after := s.text[max(0, at-maxRule):at], s.text[at:min(len(s.text), at+maxRule)]
	after, _, _ = strings.Cut(after, "- ")
	_, target, _ := strings.Cut(before[strings.LastIndex(before, "- ")+1:]+after, "target_label")
	name, isParameter := strings.CutPrefix(strings.TrimLeft(target, `"': `), paramLabel)
	if !isParameter {
		return ordinary
	}
	return judge(name[:strings.IndexAny(name+" ", endsItem)])
}

// take notes a value if it is secret, and returns its end.
func (s *scanner) take(p pair, start, end int) int {
	if start < end && p.holds(s.text[start:end], p.isParameter) {
		s.add(start, end)
	}
	return end
}

// quoted returns the end of the text that a quote at i opens, or false if it opens none.
func (s *scanner) quoted(i int) (end int, ok bool) {
	quote := s.byteAt(i)
	if !isQuote(quote) || isOneOf(s.byteAt(i+1), ",:]} \n") { // it may close a string of JSON
		return 0, false
	}
	for end = i + 1; !isOneOf(s.byteAt(end), "\n\"") && s.text[end] != quote; end++ {
		if s.text[end] == '\\' {
			end++
		}
	}
	return end, s.byteAt(end) == quote
}

// assignment reads the value at i, after an equals sign, and returns its end.
func (s *scanner) assignment(p pair, i int) int {
	before := s.byteAt(p.start - 1)
	inQuery := before == '?' || before == '&' || strings.HasPrefix(s.text[p.start:], "u0026")
	p.isParameter = p.isParameter || inQuery || s.text[p.start] == '-'
	isMatcher := isOneOf(s.byteAt(s.back(p.start, isBlank)-1), "{,") && isQuote(s.byteAt(i)) // of PromQL
	switch {
	case isMatcher, isOneOf(s.byteAt(i), "=~"):
		return i
	case inQuery:
		return s.take(p, i, s.until(i, endsQuery))
	case s.hasLines() && before == '\n':
		return s.take(p, i, s.until(i, endsLine))
	}

	opening := s.skip(i, isBlank)
	if end, ok := s.quoted(opening); ok {
		return s.take(p, opening+1, end)
	}
	return s.take(p, i, s.until(i, endsWord+"&;"))
}

// entry reads the value or the list at i, after a colon, and returns its end.
func (s *scanner) entry(p pair, i int) int {
	if s.hasLines() && s.byteAt(p.start-1) == '\n' {
		return s.take(p, s.afterScheme(s.skip(i, isBlank)), s.until(i, endsLine))
	}
	isJSON := s.byteAt(i-2) == '"'
	if !isJSON && !isSpace(s.byteAt(i)) { // an address such as /devices/a:token, or a host and its port
		return i
	}

	first := s.skip(i, isSpace)
	switch {
	case s.byteAt(first) == '[':
		p.isParameter = true
		return s.list(p, first, isJSON, ",")
	case strings.HasPrefix(s.text[first:], "- "):
		return s.list(p, first, isJSON, "-")
	}
	return s.item(p, s.skip(i, isBlank), isJSON)
}

// list reads the items that follow the byte at i, each of the later ones after a separator.
func (s *scanner) list(p pair, i int, isJSON bool, separator string) int {
	for {
		end := s.item(p, s.skip(i+1, isSpace), isJSON)
		i = s.skip(end, func(c byte) bool { return isSpace(c) || isQuote(c) })
		if !isOneOf(s.byteAt(i), separator) {
			return end
		}
	}
}

// item reads one value of JSON or YAML. Several words without quotes are taken for prose.
func (s *scanner) item(p pair, i int, isJSON bool) int {
	if end, ok := s.quoted(i); ok {
		return s.take(p, s.afterScheme(i+1), end)
	}
	if isJSON || isOneOf(s.byteAt(i), "{[|>") {
		return i
	}

	i = s.afterScheme(i)
	end := s.until(i, endsItem)
	if isOneOf(s.byteAt(s.skip(end, isBlank)), "\r\n\"'\\,]}#") && s.byteAt(end-1) != ':' {
		return s.take(p, i, end)
	}
	return i
}

// afterScheme skips the word with which the value of an Authorization header begins.
func (s *scanner) afterScheme(i int) int {
	for _, scheme := range []string{"Bearer ", "Basic ", "Token "} {
		if strings.HasPrefix(s.text[i:], scheme) {
			return i + len(scheme)
		}
	}
	return i
}
