package mqtt

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// SettingFormats is the broker's setting that Mapping.WithFormats reads.
const SettingFormats = "payload_formats"

// The folder below a topic that holds its series. No topic level has both this segment and this name,
// so a series and a topic never share a context.
const (
	seriesFolder     = "series"
	seriesFolderName = "Series"
)

// maxSeriesBytes bounds the name and tags of a series, which stay in memory.
const maxSeriesBytes = 8 << 10

// formatRule gives a format to the discovered topics that match a filter.
type formatRule struct {
	filter topicFilter
	format mapping.Format
}

// WithFormats returns the mapping with a comma-separated list of FILTER=FORMAT for discovered topics.
func (m *Mapping) WithFormats(list string) (*Mapping, error) {
	with := *m
	with.formats = nil
	entries, err := entriesOf(SettingFormats, list)
	for _, entry := range entries {
		filter, name, _ := strings.Cut(entry, "=")
		if filter = strings.TrimSpace(filter); name == "" || checkFilter(filter) != nil {
			return nil, devices.BadSetting(SettingFormats, "%.80q is not a topic filter with a format, like telegraf/#=influx", entry)
		}
		format, err := mapping.ParseFormat(name)
		if err != nil {
			return nil, devices.BadSetting(SettingFormats, "%v", err)
		}
		with.formats = append(with.formats, formatRule{strings.Split(filter, "/"), format})
	}
	return &with, err
}

// entriesOf splits a setting at its commas.
func entriesOf(setting, list string) (entries []string, _ error) {
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	if len(entries) > maxFilters {
		return nil, devices.BadSetting(setting, "more than %d are given", maxFilters)
	}
	return entries, nil
}

// formatOf returns the format of the first rule that matches the levels of a topic.
func (m *Mapping) formatOf(levels []string) mapping.Format {
	for _, r := range m.formats {
		if r.filter.matches(levels) {
			return r.format
		}
	}
	return mapping.Format{}
}

// topicFilter is the levels of a filter.
type topicFilter []string

func (f topicFilter) matches(levels []string) bool {
	for i, want := range f {
		if want == "#" {
			return true
		}
		if i == len(levels) || want != "+" && want != levels[i] {
			return false
		}
	}
	return len(levels) == len(f)
}

// seriesSet holds the series in the messages of one topic. Each series is a member of the Gateway, since
// several clients may share the topic. The topic's mutex guards the set, and is locked before the mutex
// of a series.
type seriesSet struct {
	gateway  *Gateway
	topic    *member
	segments []string // of the topic
	format   mapping.Format

	known map[string]seriesMember
}

type seriesMember struct {
	*member
	values *discovered
}

// handle passes a record to its series.
func (s *seriesSet) handle(record *mapping.Content, m *message) outcome {
	name := record.Series.String()
	series, known := s.known[name]
	if !known {
		if !record.IsJSON() {
			return refused // a malformed line adds no device
		}
		var err error
		if series, err = s.add(name, record.Series.Segment()); err != nil {
			m.refuse(err)
			return leftOut
		}
	}

	series.mu.Lock()
	defer series.mu.Unlock()
	if !m.will {
		series.setSender(s.topic.sender)
	}
	return series.values.takeRecord(record, m)
}

func (s *seriesSet) add(name, segment string) (seriesMember, error) {
	if len(name) > maxSeriesBytes {
		return seriesMember{}, model.Errorf(model.KindInvalid, "the series %.80q is longer than %d bytes", name, maxSeriesBytes)
	}
	m, err := s.gateway.member(&Place{
		Segments: slices.Concat(s.segments, []string{seriesFolder, segment}),
		names:    slices.Concat(s.topic.names, []string{seriesFolderName, name}),
		format:   s.format,
		series:   true,
	})
	if err != nil {
		return seriesMember{}, err
	}

	if s.known == nil {
		s.known = map[string]seriesMember{}
	}
	values, _ := m.view.(*discovered)
	s.known[name] = seriesMember{m, values}
	return s.known[name], nil
}

// mark lowers the quality of all values.
func (s *seriesSet) mark(q model.Quality) {
	for _, series := range s.known {
		series.mu.Lock()
		series.values.mark(q)
		series.mu.Unlock()
	}
}
