package tags

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
)

const maxSelectorBytes = 4096

// Selector is a condition on tags. The zero value matches everything.
type Selector struct {
	oneOf, noneOf map[string][]string
}

// term matches one term of a selector. Its groups are the key, the operator and the value, which may be
// quoted. The last two are empty for a bare key.
var term = regexp.MustCompile(`^\s*([^\s,=!]+)\s*(?:(!?=)\s*("(?:[^"\\]|\\.)*"|[^,"]*?)\s*)?(?:,|$)`)

// ParseSelector reads terms separated by commas: KEY=VALUE, KEY!=VALUE, or KEY for any value. All
// must hold, except that several values for one key are alternatives. A missing tag has the empty
// value. A value with a comma is written in double quotes.
func ParseSelector(text string) (Selector, error) {
	if len(text) > maxSelectorBytes {
		return Selector{}, model.Errorf(model.KindInvalid, "the tag selector is longer than %d bytes", maxSelectorBytes)
	}
	s := Selector{map[string][]string{}, map[string][]string{}}
	for rest := text; strings.TrimSpace(rest) != ""; {
		m := term.FindStringSubmatch(rest)
		if m == nil || strings.HasPrefix(m[3], "=") || strings.HasPrefix(m[3], "~") {
			return Selector{}, model.Errorf(model.KindInvalid, "%.80q is not a tag selector: write terms like env=prod, floor!=2", rest)
		}
		key, value := m[1], m[3]
		if err := model.CheckTagKey(key); err != nil {
			return Selector{}, err
		}
		if unquoted, err := strconv.Unquote(value); err == nil && value[0] == '"' {
			value = unquoted
		}
		if m[2] == "=" {
			s.oneOf[key] = append(s.oneOf[key], value)
		} else {
			s.noneOf[key] = append(s.noneOf[key], value)
		}
		rest = rest[len(m[0]):]
	}
	return s, nil
}

// ParseLabels reads the labels of one alert, written as a selector's terms KEY=VALUE. No text gives nil.
func ParseLabels(text string) (labels map[string]string, err error) {
	s, err := ParseSelector(text)
	if err != nil || s.IsZero() {
		return nil, err
	}
	labels, ambiguous := map[string]string{}, len(s.noneOf) > 0
	for key, values := range s.oneOf {
		labels[key], ambiguous = values[0], ambiguous || len(values) > 1
	}
	if ambiguous {
		return nil, model.Errorf(model.KindInvalid, "%.80q are not the labels of one alert: give each once, like check=port-down", text)
	}
	return labels, nil
}

// IsZero reports whether the selector has no terms.
func (s Selector) IsZero() bool { return len(s.oneOf)+len(s.noneOf) == 0 }

// Matches reports whether tags meet the condition.
func (s Selector) Matches(tags model.Tags) bool {
	for key, values := range s.oneOf {
		if !slices.Contains(values, tags[key]) {
			return false
		}
	}
	for key, values := range s.noneOf {
		if slices.Contains(values, tags[key]) {
			return false
		}
	}
	return true
}

// Term is one condition of a selector. KEY alone is a negated term with the empty value.
type Term struct {
	Key, Value string
	Negated    bool
}

// Terms returns the conditions, sorted by key. Those of one key that are not negated are alternatives.
func (s Selector) Terms() (terms []Term) {
	for key, values := range s.oneOf {
		for _, value := range values {
			terms = append(terms, Term{Key: key, Value: value})
		}
	}
	for key, values := range s.noneOf {
		for _, value := range values {
			terms = append(terms, Term{Key: key, Value: value, Negated: true})
		}
	}

	slices.SortStableFunc(terms, func(a, b Term) int { return strings.Compare(a.Key, b.Key) })
	return terms
}
