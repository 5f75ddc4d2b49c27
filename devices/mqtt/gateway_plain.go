package mqtt

import (
	"strings"

	"banyan/devices"
)

// SettingPlainData is the setting that Mapping.WithPlainData reads.
const SettingPlainData = "plain_data"

// plainness says which part of a topic's messages is ordinary data, although it looks like a report of
// availability.
type plainness uint8

const (
	plainField plainness = iota + 1 // the JSON field online
	plainTopic                      // the whole message
)

type plainRule struct {
	filter topicFilter
	plain  plainness
}

// WithPlainData returns the mapping with a comma-separated list of FILTER and FILTER:online. Those topics, or
// that field of them, never report a device offline. The list "none" has no entry.
func (m *Mapping) WithPlainData(list string) (*Mapping, error) {
	with := *m
	with.plain = nil
	if strings.TrimSpace(list) == "none" {
		return &with, nil
	}

	entries, err := entriesOf(SettingPlainData, list)
	for _, entry := range entries {
		filter, isField := strings.CutSuffix(entry, ":online")
		if checkFilter(filter) != nil {
			return nil, devices.BadSetting(SettingPlainData, "%.80q is not a topic filter like line1/status, or one with its field like ups/#:online", entry)
		}
		rule := plainRule{strings.Split(filter, "/"), plainTopic}
		if isField {
			rule.plain = plainField
		}
		with.plain = append(with.plain, rule)
	}
	return &with, err
}

func (m *Mapping) plainnessOf(levels []string) (plain plainness) {
	for _, rule := range m.plain {
		if rule.filter.matches(levels) {
			plain = max(plain, rule.plain)
		}
	}
	return plain
}

// isPlain reports whether a message says nothing about availability, whatever it looks like.
func (p *Place) isPlain(payload []byte) bool {
	return p.plain == plainTopic || p.plain == plainField && onlineField(payload) != presenceUnknown
}
