package profiles

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// Source is the protocol-specific part of a profile. A driver reads it with Decode during parsing,
// so that errors are reported with their position in the file.
type Source struct {
	reader *yamlfile.Reader
	at     yamlfile.Mark
	what   string // for messages: "the point voltage"
	common []string
	list   []yamlfile.Entry // the protocol-specific entries
	all    []yamlfile.Entry
	held   *heldYAML

	decoded bool
}

// Empty reports whether there are no protocol-specific keys.
func (s *Source) Empty() bool { return len(s.list) == 0 }

// Fault reports an error at a key of the source, or at its start if the key is absent. Only a Check
// may call it.
func (s *Source) Fault(key, remedy, format string, args ...any) {
	if s.reader == nil {
		return
	}
	at := s.at
	for _, e := range s.all {
		if e.Name == key {
			at = yamlfile.MarkOf(e.Value)
		}
	}
	s.reader.Add(at, remedy, "%s: %s", s.what, fmt.Sprintf(format, args...))
}

// Decode fills a struct from the keys. Fields are tagged `profile:"key"` or
// `profile:"key,required"`, and have the type string, bool, int, int64, uint64, float64,
// time.Duration, []string (a single item needs no brackets), map[string]string or []Source. Unknown
// keys and malformed values are reported as errors in the file. Decode returns whether there were
// none. Only a Check may call it.
func (s *Source) Decode(into any) bool {
	s.decoded = true
	v := reflect.ValueOf(into).Elem()
	fields, required := map[string]reflect.Value{}, []string{}
	for i := range v.NumField() {
		name, option, _ := strings.Cut(v.Type().Field(i).Tag.Get("profile"), ",")
		if name == "" {
			continue
		}
		fields[name] = v.Field(i)
		if option == "required" {
			required = append(required, name)
		}
	}
	known := slices.Clone(s.common)
	for name := range fields {
		known = append(known, name)
	}
	slices.Sort(known)
	good := true
	for _, e := range s.list {
		field, ok := fields[e.Name]
		if !ok {
			s.reader.Add(yamlfile.MarkOf(e.Key), yamlfile.DidYouMean(e.Name, known), "%s has no key %q", s.what, e.Name)
			good = false
			continue
		}
		good = s.field(field, e) && good
		required = slices.DeleteFunc(required, func(name string) bool { return name == e.Name })
	}
	for _, name := range required {
		if s.reader != nil {
			s.reader.Add(s.at, "add "+name, "%s has no %s", s.what, name)
		}
		good = false
	}
	return good
}

func (s *Source) field(field reflect.Value, e yamlfile.Entry) bool {
	what := e.Name + " of " + s.what
	switch field.Interface().(type) {
	case []string:
		nodes, ok := s.reader.List(e.Value, what)
		for _, n := range nodes {
			text, itemOK := s.reader.Text(n, what)
			field.Set(reflect.Append(field, reflect.ValueOf(text)))
			ok = ok && itemOK
		}
		return ok
	case []Source:
		list, ok := s.mappings(e, what)
		field.Set(reflect.ValueOf(list))
		return ok
	case map[string]string:
		entries, ok := s.reader.Mapping(e.Value, what)
		named := map[string]string{}
		for _, entry := range entries {
			text, itemOK := s.reader.Text(entry.Value, what)
			named[entry.Name] = text
			ok = ok && itemOK
		}
		field.Set(reflect.ValueOf(named))
		return ok
	}
	text, ok := s.reader.Text(e.Value, what)
	if !ok {
		return false
	}
	if err := scalar(field, text, e.Value); err != nil {
		s.reader.Add(yamlfile.MarkOf(e.Value), err.Error(), "%s is %.80q", what, text)
		return false
	}
	return true
}

// mappings reads a list of mappings. A single mapping needs no brackets.
func (s *Source) mappings(e yamlfile.Entry, what string) (list []Source, ok bool) {
	nodes, ok := []*yaml.Node{e.Value}, true
	if n := s.reader.Resolve(e.Value); n != nil && n.Kind == yaml.SequenceNode {
		nodes, ok = s.reader.List(e.Value, what)
	}
	for _, n := range nodes {
		entries, itemOK := s.reader.Mapping(n, what)
		ok = ok && itemOK
		if itemOK {
			s.held.add(entries)
			list = append(list, Source{reader: s.reader, at: yamlfile.MarkOf(n), what: what, list: entries, all: entries, held: s.held})
		}
	}
	return list, ok
}

// scalar parses text into a field. The error's text is a hint for the user.
func scalar(field reflect.Value, text string, n *yaml.Node) error {
	var err error
	switch field.Interface().(type) {
	case time.Duration:
		var d time.Duration
		if d, err = model.ParseDuration(text); err != nil {
			return fmt.Errorf("write a duration, like 5s or 1m30s")
		}
		field.SetInt(int64(d))
		return nil
	}
	switch field.Kind() {
	case reflect.String:
		field.SetString(text)
	case reflect.Bool:
		value, known := model.ParseBool(text)
		if !known {
			return fmt.Errorf("write true or false")
		}
		field.SetBool(value)
	case reflect.Int, reflect.Int64:
		var i int64
		if i, err = strconv.ParseInt(text, 0, 64); err != nil {
			return fmt.Errorf("write a whole number")
		}
		field.SetInt(i)
	case reflect.Uint64:
		var u uint64
		if u, err = strconv.ParseUint(text, 0, 64); err != nil {
			return fmt.Errorf("write a whole number that is not negative")
		}
		field.SetUint(u)
	case reflect.Float64:
		var f float64
		if f, err = strconv.ParseFloat(text, 64); err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
			return fmt.Errorf("write a number")
		}
		field.SetFloat(f)
	default:
		panic("profiles: no way to read a " + field.Type().String() + " on line " + strconv.Itoa(n.Line))
	}
	return nil
}
