package mapping

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/lazyregexp"
	"banyan/model"
)

// influxRecords reads InfluxDB line protocol into records that have the form of Telegraf's JSON. A
// malformed line gives an unreadable record if its series is known, so that it spoils only that.
func influxRecords(c *Content) (records []*Content, err error) {
	text, ok := c.text()
	switch {
	case !ok:
		return nil, errBinary
	case text == "":
		return nil, errEmpty
	case text[0] == '{':
		return nil, model.Errorf(model.KindInvalid, "the message is JSON or a form, not line protocol")
	}

	for s := (lineScanner{rest: text}); s.rest != ""; {
		line := strings.TrimLeft(s.rest, " \t\r\n")
		if s.rest = line; !s.skip("#") {
			record := s.record()
			if record.Series != nil {
				records = append(records, record)
			}
			if record.err == nil {
				continue
			}
			if err == nil {
				err = model.Errorf(model.KindInvalid, "line %d: %v", strings.Count(text[:len(text)-len(line)], "\n")+1, record.err)
			}
		}
		_, s.rest, _ = strings.Cut(line, "\n")
	}

	if !slices.ContainsFunc(records, (*Content).IsJSON) && !strings.Contains(text, "=") {
		return nil, err // this is prose, whose first word names no series
	}
	return records, err
}

// lineScanner consumes line protocol.
type lineScanner struct{ rest string }

func (s *lineScanner) skip(prefix string) (found bool) {
	s.rest, found = strings.CutPrefix(s.rest, prefix)
	return found
}

// until consumes the text before the first of stops. A backslash escapes the characters in
// escapable, and is otherwise literal.
func (s *lineScanner) until(stops, escapable string) string {
	var text strings.Builder
	for s.rest != "" && strings.IndexByte(stops, s.rest[0]) < 0 {
		if len(s.rest) > 1 && s.rest[0] == '\\' && strings.IndexByte(escapable, s.rest[1]) >= 0 {
			s.rest = s.rest[1:]
		}
		text.WriteByte(s.rest[0])
		s.rest = s.rest[1:]
	}
	return text.String()
}

// key consumes the key of a tag or field, and its equals sign.
func (s *lineScanner) key() (string, bool) {
	key := s.until(",= \n", ",= ")
	return key, key != "" && s.skip("=")
}

// series consumes a measurement and its tags. It returns nil if they are malformed.
func (s *lineScanner) series() *Series {
	series := &Series{name: s.until(", \n", ", "), tags: map[string]string{}}
	for s.skip(",") {
		key, ok := s.key()
		value := s.until(", \n", ",= ")
		if !ok || value == "" || series.tags[key] != "" {
			return nil
		}
		series.tags[key] = value
	}
	if series.name == "" {
		return nil
	}
	return series
}

// record consumes a line.
func (s *lineScanner) record() *Content {
	line := s.rest
	series := s.series()
	if series == nil || !s.skip(" ") {
		return &Content{parsed: true, err: model.Errorf(model.KindInvalid, "expected a measurement, tags like ,key=value, and a space")}
	}

	record := &Content{Series: series, parsed: true}
	record.value, record.err = s.metric(series)
	record.Payload = []byte(line[:len(line)-len(s.rest)])
	return record
}

// metric consumes the fields and the timestamp of a line.
func (s *lineScanner) metric(series *Series) (map[string]any, error) {
	s.rest = strings.TrimLeft(s.rest, " ")
	fields := map[string]any{}
	for more := true; more; more = s.skip(",") {
		key, ok := s.key()
		if !ok {
			return nil, model.Errorf(model.KindInvalid, "expected a field like key=value")
		}
		if fields[key], ok = s.value(); !ok {
			return nil, model.Errorf(model.KindInvalid, "the field %.40q has no valid value", key)
		}
	}

	tags := map[string]any{}
	for key, value := range series.tags {
		tags[key] = value
	}
	metric := map[string]any{"name": series.name, "tags": tags, "fields": fields}

	separated := s.skip(" ")
	if stamp := strings.TrimSpace(s.until("\n", "")); stamp != "" {
		if _, err := strconv.ParseInt(stamp, 10, 64); err != nil || !separated {
			return nil, model.Errorf(model.KindInvalid, "%.40q is not a timestamp", stamp)
		}
		metric["timestamp"] = json.Number(stamp)
	}
	return metric, nil
}

var influxFloat = lazyregexp.New(`^-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// value consumes the value of a field. The protocol has no NaN, but firmware prints it: it is null.
func (s *lineScanner) value() (any, bool) {
	if s.skip(`"`) {
		text := s.until(`"`, `"\`)
		return text, s.skip(`"`)
	}

	text := s.until(", \r\n", "")
	switch text {
	case "t", "T", "true", "True", "TRUE":
		return true, true
	case "f", "F", "false", "False", "FALSE":
		return false, true
	}

	if digits, signed := strings.CutSuffix(text, "i"); signed {
		whole, err := strconv.ParseInt(digits, 10, 64)
		return json.Number(strconv.FormatInt(whole, 10)), err == nil
	}
	if digits, unsigned := strings.CutSuffix(text, "u"); unsigned {
		whole, err := strconv.ParseUint(digits, 10, 64)
		return json.Number(strconv.FormatUint(whole, 10)), err == nil
	}
	if !influxFloat.MatchString(text) {
		return nil, bareWords[strings.ToLower(strings.TrimLeft(text, "+-"))] == "null"
	}

	number, err := strconv.ParseFloat(text, 64)
	notation := byte('f')
	if math.Abs(number) >= 1<<53 {
		notation = 'e' // its digits alone would be taken for an integer
	}
	return json.Number(strconv.FormatFloat(number, notation, -1, 64)), err == nil
}
