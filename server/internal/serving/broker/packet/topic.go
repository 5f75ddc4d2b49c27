package packet

import "strings"

// ValidTopic reports whether a text is a topic name.
func ValidTopic(topic string) bool {
	return topic != "" && strings.IndexByte(topic, '+') < 0 && strings.IndexByte(topic, '#') < 0
}

// SplitShared splits $share/GROUP/FILTER. Any other filter is returned as it is.
func SplitShared(text string) (group, filter string, shared bool) {
	rest, shared := strings.CutPrefix(text, "$share/")
	if !shared {
		return "", text, false
	}
	group, filter, _ = strings.Cut(rest, "/")
	return group, filter, true
}

// ValidFilter reports whether a text is a topic filter, shared or not.
func ValidFilter(text string) bool {
	group, filter, shared := SplitShared(text)
	if filter == "" || shared && !ValidTopic(group) {
		return false
	}
	for level := range strings.SplitSeq(filter, "/") {
		if len(level) > 1 && !ValidTopic(level) {
			return false
		}
	}
	return !strings.Contains(filter, "#/")
}
