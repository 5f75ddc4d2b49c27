package mqtt

import (
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/model"
)

const maxTopicBytes = 1024

// checkTopic validates a topic for publishing.
func checkTopic(topic string) error {
	validLength := topic != "" && len(topic) <= maxTopicBytes
	if !validLength || strings.ContainsAny(topic, "+#\x00") || !utf8.ValidString(topic) {
		return model.Errorf(model.KindInvalid, "%.80q is not a topic: use 1 to %d bytes without + and #", topic, maxTopicBytes)
	}
	return nil
}

// checkFilter validates a topic filter: + must be a whole level, and # the whole last level.
func checkFilter(filter string) error {
	validLength := filter != "" && len(filter) <= maxTopicBytes
	if !validLength || strings.ContainsRune(filter, 0) || !utf8.ValidString(filter) {
		return model.Errorf(model.KindInvalid, "%.80q is not a filter", filter)
	}
	levels := strings.Split(filter, "/")
	for i, level := range levels {
		switch {
		case level == "+", level == "#" && i == len(levels)-1:
		case strings.ContainsAny(level, "+#"):
			return model.Errorf(model.KindInvalid, "%.80q is not a filter: + matches one whole level, and # all remaining levels", filter)
		}
	}
	return nil
}

// pattern is a topic with placeholders, each written {name} and matching one level. It maps topics
// to table rows.
type pattern struct {
	levels           []string // "+" for a placeholder
	placeholderCount int
}

func parsePattern(text string) (pattern, error) {
	p := pattern{}
	for level := range strings.SplitSeq(text, "/") {
		if strings.HasPrefix(level, "{") && strings.HasSuffix(level, "}") {
			p.levels = append(p.levels, "+")
			p.placeholderCount = p.placeholderCount + 1
			continue
		}
		p.levels = append(p.levels, level)
	}
	return p, checkFilter(p.filter())
}

// filter returns the topic filter to subscribe to.
func (p *pattern) filter() string { return strings.Join(p.levels, "/") }

func (p *pattern) isPlaceholder(i int) bool { return p.levels[i] == "+" }

// overlaps reports whether some topic matches both patterns.
func (p *pattern) overlaps(other *pattern) bool {
	return slices.EqualFunc(p.levels, other.levels, func(a, b string) bool { return a == b || a == "+" || b == "+" })
}

// match returns the name of a topic's row: the levels that match the placeholders.
func (p *pattern) match(topic string) (row string, ok bool) {
	i := 0
	var names []string
	for level := range strings.SplitSeq(topic, "/") {
		switch {
		case i >= len(p.levels):
			return "", false
		case p.isPlaceholder(i):
			names = append(names, level)
		case p.levels[i] != level:
			return "", false
		}
		i++
	}
	return strings.Join(names, "/"), i == len(p.levels)
}
