package zabbix

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// maxJSONValues limits the memory of a decoded reply, which is many times its size.
const maxJSONValues = 200_000

// path selects one value in a JSON document.
type path []step

// step is one step of a path: a member name or an array index. If where is set, it selects the first array
// element that passes all tests. Texts may contain discovery macros.
type step struct {
	text  string
	where []equality
}

// equality tests that an element has a text at a path.
type equality struct {
	at   path
	text string
}

const equalitySyntax = `\s*@((?:\.[\w-]+)+)\s*==\s*(?:'([^']*)'|"([^"]*)")\s*`

var (
	pathStep   = lazyregexp.New(`^(?:\.([^.\[\]()*\s]+)|\.?\[(?:(\d+)|'([^']*)'|"([^"]*)")\])`)
	filterStep = lazyregexp.New(`^\.?\[\?\(` + equalitySyntax + `(?:&&` + equalitySyntax + `)*\)\]`)
	filterTest = lazyregexp.New(equalitySyntax)
)

// parsePath reads the part of JSONPath that selects a single value.
func parsePath(text string) (path, error) {
	rest, rooted := strings.CutPrefix(text, "$")
	steps := path{}
	for rest != "" || !rooted {
		found := pathStep.FindStringSubmatch(rest)
		filter := filterStep.FindStringSubmatch(rest)
		switch {
		case !rooted || found == nil && filter == nil:
			return nil, fmt.Errorf("byte %d of the path: expected a path like $.name[0]['other name']", len(text)-len(rest)+1)
		case filter != nil:
			var where []equality
			for _, test := range filterTest.FindAllStringSubmatch(filter[0], -1) {
				at, _ := parsePath("$" + test[1]) // it has only names
				where = append(where, equality{at, test[2] + test[3]})
			}
			steps = append(steps, step{where: where})
			rest = rest[len(filter[0]):]
		default:
			steps = append(steps, step{text: strings.Join(found[1:], "")})
			rest = rest[len(found[0]):]
		}
	}
	return steps, nil
}

// withMacros replaces the macros in a text of a path. It returns false if discovery did not give one.
func withMacros(written string, macros map[string]string) (text string, known bool) {
	if macros == nil { // the path is not a column's, and a member may be named like a macro
		return written, true
	}
	known = true
	text = macroPattern.ReplaceAllStringFunc(written, func(name string) string {
		value, found := macros[name]
		known = known && found
		return value
	})
	return text, known
}

// first returns the index of the first element that passes a step's tests, or -1.
func (s step) first(list []any, macros map[string]string) int {
	wanted := make([]string, len(s.where))
	for i, test := range s.where {
		var known bool
		if wanted[i], known = withMacros(test.text, macros); !known {
			return -1
		}
	}
	return slices.IndexFunc(list, func(element any) bool {
		for i, test := range s.where {
			if has, found := test.at.text(element, nil); !found || has != wanted[i] {
				return false
			}
		}
		return true
	})
}

// text returns the selected value; an object or array is given as JSON. null counts as absent.
func (p path) text(value any, macros map[string]string) (text string, found bool) {
	for _, step := range p {
		name, known := withMacros(step.text, macros)
		object, _ := value.(map[string]any)
		list, isList := value.([]any)
		i, err := strconv.Atoi(name)
		if step.where != nil {
			i, err = step.first(list, macros), nil
		}
		switch {
		case !known:
			return "", false
		case !isList && step.where == nil:
			value = object[name]
		case err != nil || i < 0 || i >= len(list):
			return "", false
		default:
			value = list[i]
		}
	}
	if s, isText := value.(string); isText {
		return s, true
	}
	encoded, err := json.Marshal(value)
	return string(encoded), err == nil && value != nil
}

// decodeJSON keeps numbers as their text, so that large counters stay exact.
func decodeJSON(reply string) (value any, err error) {
	if strings.Count(reply, ",")+strings.Count(reply, "[")+strings.Count(reply, "{") > maxJSONValues {
		return nil, fmt.Errorf("the reply has more than %d JSON values", maxJSONValues)
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(reply), new(json.RawMessage))); ok {
		return nil, fmt.Errorf("byte %d of the reply: %w", syntax.Offset, syntax)
	}
	d := json.NewDecoder(strings.NewReader(reply))
	d.UseNumber()
	err = d.Decode(&value)
	return value, err
}

// parseDiscovery returns the macros of each discovered object. paths defines further macros.
func parseDiscovery(value any, paths map[string]path) ([]map[string]string, error) {
	if wrapper, old := value.(map[string]any); old { // before Zabbix 4.2
		value = wrapper["data"]
	}
	list, isList := value.([]any)
	if !isList {
		return nil, errors.New("byte 1 of the reply: expected a JSON array of objects")
	}
	rows := make([]map[string]string, len(list))
	for i, item := range list {
		object, isObject := item.(map[string]any)
		if !isObject {
			return nil, fmt.Errorf("element %d of the reply is not an object", i+1)
		}
		rows[i] = map[string]string{}
		take := func(name string, p path) {
			if text, found := p.text(object, nil); found {
				rows[i][name] = text
			}
		}
		for name := range object {
			take(name, path{{text: name}})
		}
		for name, p := range paths {
			take(name, p)
		}
	}
	return rows, nil
}
