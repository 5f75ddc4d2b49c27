package processing

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"

	"github.com/elastic/go-grok/patterns"
)

// grokNames holds the predefined patterns, by name.
var grokNames = func() map[string]string {
	all := map[string]string{}
	for _, some := range []map[string]string{
		patterns.Default, patterns.AWS, patterns.Bind9, patterns.Bro, patterns.Exim, patterns.HAProxy, patterns.Httpd, patterns.Firewalls, patterns.Java, patterns.Junos, patterns.Maven,
		patterns.MCollective, patterns.MongoDB, patterns.PostgreSQL, patterns.Rails, patterns.Redis, patterns.Ruby, patterns.Squid, patterns.Syslog,
	} {
		maps.Copy(all, some)
	}
	return all
}()

// Limits on the expansion of a grok pattern.
const (
	maxExpanded = 24 << 10
	maxNested   = 16
)

var grokName = regexp.MustCompile(`%\{(\w+)`)

// expandedSize estimates the size in bytes of the regular expression that a pattern expands to.
func expandedSize(pattern string, depth int) int {
	size := len(pattern)
	for _, name := range grokName.FindAllStringSubmatch(pattern, -1) {
		if size > maxExpanded || depth > maxNested {
			return maxExpanded + 1
		}
		size += expandedSize(grokNames[name[1]], depth+1)
	}
	return size
}

// grokReference is %{PATTERN}, %{PATTERN:field} or %{PATTERN:field:type}; grokGroup is (?<field>.
var (
	grokReference = regexp.MustCompile(`%\{(\w+)(?::([^:{}]*)(?::([^{}]*))?)?\}`)
	grokGroup     = regexp.MustCompile(`\(\?P?<([\w@\[][\w@.\[\]-]*)>`)
)

// capture describes one group of the regular expression.
type capture struct {
	field   string // empty if it is only checked
	kind    string // int, float, bool, or empty for text
	numeric bool   // it must not begin or end in the middle of a number
}

// grok is a compiled pattern.
type grok struct {
	*regexp.Regexp
	captures []capture // the regular expression's groups are named by their index here
	strict   bool      // numbers and addresses lie between word boundaries
}

// grokParser compiles patterns like %{IP:client} %{NUMBER:bytes:int}. The library supplies only the
// predefined patterns, because its own expansion treats an invalid field name as literal text.
//
// Logstash keeps numbers and addresses whole with lookaround, which RE2 lacks. So a match is checked
// afterwards, and one that splits a number is repeated with word boundaries.
func grokParser(pattern string) (parser, error) {
	if err := checkPattern(pattern); err != nil {
		return nil, err
	}
	if expandedSize(pattern, 0) > maxExpanded {
		return nil, invalid.Input("", "the pattern is too long: it expands to more than %d bytes", maxExpanded)
	}
	attempts := [...]grok{{}, {strict: true}}
	for i := range attempts {
		g := &attempts[i]
		expression, err := g.expand(pattern)
		if err == nil {
			g.Regexp, err = regexp.Compile(expression)
		}
		if err != nil {
			return nil, invalid.Input("", "the pattern cannot be read: %w", err)
		}
	}
	longest := maxTextLength(attempts[0].String())
	return func(text string) ([]model.Argument, bool) {
		for i := 0; i < len(attempts) && len(text) <= longest; i++ {
			groups := attempts[i].FindStringSubmatchIndex(text)
			if groups == nil {
				break
			}
			if !attempts[i].splitsNumber(text, groups) {
				return attempts[i].fields(text, groups)
			}
		}
		return nil, false
	}, nil
}

// group opens a group for a capture.
func (g *grok) group(c capture) string {
	// Logstash's [source][ip] is source.ip, the name that nested JSON gets.
	c.field = strings.ReplaceAll(strings.Trim(c.field, "[]"), "][", ".")
	g.captures = append(g.captures, c)
	return "(?P<" + strconv.Itoa(len(g.captures)-1) + ">"
}

// expand turns a pattern into a regular expression.
func (g *grok) expand(pattern string) (expression string, err error) {
	if rest := grokReference.ReplaceAllString(pattern, ""); grokName.MatchString(rest) && !grokRepeat.MatchString(rest) {
		return "", fmt.Errorf("%s is not closed: write %%{PATTERN}, %%{PATTERN:field} or %%{PATTERN:field:type}", grokName.FindString(rest))
	}
	pattern = grokGroup.ReplaceAllStringFunc(pattern, func(found string) string {
		return g.group(capture{field: grokGroup.FindStringSubmatch(found)[1]})
	})
	return grokReference.ReplaceAllStringFunc(pattern, func(found string) string {
		parts := grokReference.FindStringSubmatch(found)
		definition, known := grokDefinition(parts[1], g.strict)
		kind, typed := grokTypes[parts[3]]
		inner, problem := g.expand(definition)
		switch {
		case !known:
			problem = fmt.Errorf("there is no pattern %s", parts[1])
		case !typed:
			problem = fmt.Errorf("%s: there is no type %q: use int, float, bool or string", found, parts[3])
		}
		err = cmp.Or(err, problem)
		if c := (capture{parts[2], kind, grokNumbers[parts[1]] != ""}); c.field != "" || c.numeric {
			return g.group(c) + inner + ")"
		}
		return "(?:" + inner + ")"
	}), err
}

// grokRepeat is a repeated percent sign, like %{1,2}.
var grokRepeat = regexp.MustCompile(`%\{\d+,\d*\}`)

var grokTypes = map[string]string{
	"": "", "string": "", "int": "int", "long": "int", "integer": "int", "float": "float", "double": "float", "bool": "bool", "boolean": "bool",
}

// eachCapture calls visit for each group that took part in a match.
func (g *grok) eachCapture(groups []int, visit func(c *capture, from, to int)) {
	for i, name := range g.SubexpNames() {
		if name == "" || groups[2*i] >= groups[2*i+1] {
			continue
		}
		if n, err := strconv.Atoi(name); err == nil && n < len(g.captures) {
			visit(&g.captures[n], groups[2*i], groups[2*i+1])
		}
	}
}

// splitsNumber reports whether a number or an address was matched in part only.
func (g *grok) splitsNumber(text string, groups []int) (splits bool) {
	digit := func(at int) bool { return at >= 0 && at < len(text) && text[at]-'0' <= 9 }
	g.eachCapture(groups, func(c *capture, from, to int) {
		if splits || !c.numeric {
			return
		}
		cutAtStart := digit(from-1) && digit(from)
		cutAtEnd := digit(to-1) && digit(to)
		afterDot := g.strict && digit(from-2) && text[from-1] == '.'
		splits = cutAtStart || cutAtEnd || afterDot
	})
	return splits
}

// fields returns the named captures, sorted by name. If a name is repeated, the last one wins.
func (g *grok) fields(text string, groups []int) (found []model.Argument, ok bool) {
	ok = true
	g.eachCapture(groups, func(c *capture, from, to int) {
		if c.field == "" {
			return
		}
		value, err := convert(text[from:to], c.kind)
		ok = ok && err == nil
		found = slices.DeleteFunc(found, func(f model.Argument) bool { return f.Name == c.field })
		found = append(found, model.Argument{Name: c.field, Value: value})
	})
	if !ok {
		return nil, false
	}
	slices.SortFunc(found, func(a, b model.Argument) int { return strings.Compare(a.Name, b.Name) })
	return found, true
}

func convert(text, kind string) (model.Value, error) {
	switch kind {
	case "int":
		n, err := strconv.ParseInt(text, 10, 64)
		return model.Int64(n), err
	case "float":
		f, err := strconv.ParseFloat(text, 64)
		return model.Float64(f), err
	case "bool":
		b, err := strconv.ParseBool(text)
		return model.Bool(b), err
	}
	return textValue(text), nil
}
