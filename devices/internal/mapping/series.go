package mapping

import (
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/lineprotocol"
	"banyan/model"
)

// Series identifies what a record is about: a measurement with its tags, or the name of a reading.
type Series struct {
	name string
	tags map[string]string
}

var seriesEscaper = strings.NewReplacer(`\`, `\\`, ",", `\,`, "=", `\=`)

// String returns a text like cpu,core=0,host=a, which no other series has.
func (s *Series) String() string {
	parts := []string{seriesEscaper.Replace(s.name)}
	for _, key := range slices.Sorted(maps.Keys(s.tags)) {
		parts = append(parts, seriesEscaper.Replace(key)+"="+seriesEscaper.Replace(s.tags[key]))
	}
	return strings.Join(parts, ",")
}

// Segment returns a path segment like cpu.core-0.host-a. It has a hash if it could be that of
// another series.
func (s *Series) Segment() string {
	_, afterDot, dotted := strings.Cut(s.name, ".")
	ambiguous := strings.Contains(afterDot, "-")
	parts := []string{s.name}
	for _, key := range slices.Sorted(maps.Keys(s.tags)) {
		hasSeparator := strings.ContainsAny(key, ".-") || strings.Contains(s.tags[key], ".")
		ambiguous = ambiguous || dotted || hasSeparator
		parts = append(parts, key+"-"+s.tags[key])
	}

	plain := strings.Join(parts, ".")
	if ambiguous || Name(plain) != plain {
		return hashedName(plain, s.String())
	}
	return plain
}

// selects reports whether another series has this one's name and at least its tags.
func (s *Series) selects(other *Series) bool {
	for key, value := range s.tags {
		if other.tags[key] != value {
			return false
		}
	}
	return s.name == other.name
}

// metricSeries checks a metric in Telegraf's JSON, and returns its series.
func metricSeries(metric map[string]any) (*Series, error) {
	name, _ := metric["name"].(string)
	if _, hasFields := metric["fields"].(map[string]any); name == "" || !hasFields {
		return nil, model.Errorf(model.KindInvalid, "lacks the name or the fields of a Telegraf metric")
	}
	tags, hasTags := metric["tags"].(map[string]any)
	if !hasTags && metric["tags"] != nil {
		return nil, model.Errorf(model.KindInvalid, "has tags that are not an object")
	}

	s := &Series{name: name, tags: map[string]string{}}
	for key, value := range tags {
		if text, _ := TextOf(value); text != "" { // line protocol cannot have an empty tag either
			s.tags[key] = text
		}
	}
	return s, nil
}

// CheckSeries reads the key series of a profile's point, whose messages have the format f.
func (p *Point) CheckSeries(text string, f Format) {
	named := p.Path != nil && f.hasSeries()
	switch {
	case text == "" && named:
		p.Source.Fault("path", "add series, like series: 'cpu,cpu=cpu-total'", "the point does not say which series it reads")
	case text == "":
	case !named:
		p.Source.Fault("series", "give a path, and the format influx, telegraf or array name=...", "the point's messages have no series")
	case !f.hasMetrics():
		p.series = &Series{name: text}
	default:
		name, tags, ok := lineprotocol.Series(text)
		p.series = (&Series{name, tags})
		if !ok {
			p.Source.Fault("series", "write it as in line protocol, like 'cpu,cpu=cpu-total'", "%.80q is not a series", text)
		}
	}
}

// siblings are the records of one message.
type siblings struct {
	records   []*Content
	ambiguous map[*Point]bool // caches isAmbiguous
	newest    func() *Content // nil unless the whole message was read
}

func relate(records []*Content) {
	if len(records) == 0 || records[0].Series == nil {
		return
	}
	all := &siblings{records: records, ambiguous: map[*Point]bool{}}
	for _, record := range records {
		record.siblings = all
	}
}

// isAmbiguous reports whether the message of a record has the point in a second series too.
func (p *Point) isAmbiguous(c *Content) bool {
	if p.series == nil || c.siblings == nil {
		return false
	}
	ambiguous, known := c.siblings.ambiguous[p]
	if !known {
		ambiguous = slices.ContainsFunc(c.siblings.records, func(other *Content) bool {
			return !p.Silent(other) && !maps.Equal(other.Series.tags, c.Series.tags)
		})
		c.siblings.ambiguous[p] = ambiguous
	}
	return ambiguous
}
