// Package lineprotocol splits InfluxDB line protocol into lines, and goes on after a malformed one. It
// does not interpret names or timestamps.
package lineprotocol

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// maxKeys limits the tags of a line, and its fields.
const maxKeys = 100_000

// Line is one point.
type Line struct {
	Number int // from 1
	Text   string
	Err    error

	Measurement string // empty if it or the tags are malformed
	Tags        map[string]string
	Fields      map[string]any // each is a string, a bool, a json.Number, or nil
	Timestamp   json.Number    // a whole number, or empty
}

// Lines returns the lines of a text, without comments and empty ones.
func Lines(text string) iter.Seq[*Line] {
	return func(yield func(*Line) bool) {
		number, counted := 1, text
		for s := (scanner{rest: text}); ; {
			start := strings.TrimLeft(s.rest, " \t\r\n")
			s.rest = start
			if start == "" {
				return
			}
			number += strings.Count(counted[:len(counted)-len(start)], "\n")
			counted = start

			if !s.skip("#") {
				line := &Line{Number: number}
				if line.Err = s.series(line); line.Err == nil {
					line.Err = s.fields(line)
				}
				line.Text = start[:len(start)-len(s.rest)]
				if !yield(line) {
					return
				}
				if line.Err == nil {
					continue
				}
			}
			_, s.rest, _ = strings.Cut(start, "\n")
		}
	}
}

// scanner consumes line protocol.
type scanner struct{ rest string }

func (s *scanner) skip(prefix string) (found bool) {
	s.rest, found = strings.CutPrefix(s.rest, prefix)
	return found
}

// until consumes the text before the first of stops. A backslash escapes the characters in
// escapable, and is otherwise literal.
func (s *scanner) until(stops, escapable string) string {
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
func (s *scanner) key() (string, bool) {
	key := s.until(",= \n", ",= ")
	return key, key != "" && s.skip("=")
}

var errSeries = errors.New("expected a measurement, tags like ,key=value, and a space")

// Series splits a text that has only a measurement and its tags.
func Series(text string) (measurement string, tags map[string]string, ok bool) {
	s, line := scanner{rest: text}, Line{}
	err := s.series(&line)
	return line.Measurement, line.Tags, err == nil && s.rest == ""
}

// series consumes a measurement and its tags.
func (s *scanner) series(line *Line) error {
	name := s.until(", \n", ", ")
	tags := map[string]string{}
	for s.skip(",") {
		key, ok := s.key()
		value := s.until(", \n", ",= ")
		if !ok || value == "" || tags[key] != "" {
			return errSeries
		}
		tags[key] = value
		if len(tags) > maxKeys {
			return fmt.Errorf("it has more than %d tags", maxKeys)
		}
	}
	if name == "" {
		return errSeries
	}

	line.Measurement, line.Tags = name, tags
	return nil
}

// fields consumes the fields and the timestamp of a line.
func (s *scanner) fields(line *Line) error {
	if !s.skip(" ") {
		line.Measurement = ""
		return errSeries
	}

	s.rest = strings.TrimLeft(s.rest, " ")
	line.Fields = map[string]any{}
	for more := true; more; more = s.skip(",") {
		key, ok := s.key()
		if !ok {
			return errors.New("expected a field like key=value")
		}
		if line.Fields[key], ok = s.value(); !ok {
			return fmt.Errorf("the field %.40q has no valid value", key)
		}
		if len(line.Fields) > maxKeys {
			return fmt.Errorf("it has more than %d fields", maxKeys)
		}
	}

	separated := s.skip(" ")
	if stamp := strings.TrimSpace(s.until("\n", "")); stamp != "" {
		if _, err := strconv.ParseInt(stamp, 10, 64); err != nil || !separated {
			return fmt.Errorf("%.40q is not a timestamp", stamp)
		}
		line.Timestamp = json.Number(stamp)
	}
	return nil
}

var noValue = []string{"nan", "inf", "infinity", "ovf", "none", "null", "undefined"}

var float = lazyregexp.New(`^-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// value consumes the value of a field. The protocol has no NaN, but firmware prints it: it is null.
func (s *scanner) value() (any, bool) {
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
		n, err := strconv.ParseInt(digits, 10, 64)
		return json.Number(strconv.FormatInt(n, 10)), err == nil
	}
	if digits, unsigned := strings.CutSuffix(text, "u"); unsigned {
		n, err := strconv.ParseUint(digits, 10, 64)
		return json.Number(strconv.FormatUint(n, 10)), err == nil
	}
	if !float.MatchString(text) {
		return nil, slices.Contains(noValue, strings.ToLower(strings.TrimLeft(text, "+-")))
	}

	number, err := strconv.ParseFloat(text, 64)
	notation := byte('f')
	if math.Abs(number) >= 1<<53 {
		notation = 'e' // its digits alone would be taken for an integer
	}
	return json.Number(strconv.FormatFloat(number, notation, -1, 64)), err == nil
}
