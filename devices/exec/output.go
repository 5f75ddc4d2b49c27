package exec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"banyan/model"
)

// parseOutput parses a program's output: a JSON object {"values": {"name": value, ...}}, or name=value
// lines. It returns the valid points, with no value for those printed as null or empty, and one
// error that lists the invalid and missing ones.
func parseOutput(output []byte, points []point) (map[string]model.Value, error) {
	r := outputParser{values: map[string]model.Value{}, types: map[string]model.Type{}}
	for _, p := range points {
		r.types[p.name] = p.typ
	}
	text := bytes.TrimSpace(output)
	switch {
	case len(text) == 0:
		return nil, errors.New("it printed nothing")
	case text[0] == '{':
		if err := r.readJSON(text); err != nil {
			return nil, fmt.Errorf("what it printed is not {\"values\": {\"name\": value}}: %w", err)
		}
	default:
		r.readLines(string(text))
	}
	for _, p := range points {
		if _, printed := r.values[p.name]; !printed && !r.invalid[p.name] {
			r.addProblem(p.name, "it is not printed")
		}
	}
	return r.values, r.err()
}

// outputParser collects the values of one run, and the problems with them.
type outputParser struct {
	types    map[string]model.Type
	values   map[string]model.Value
	invalid  map[string]bool // points with an error
	problems []string
	more     int // how many further problems are not listed
}

func (r *outputParser) addProblem(name, format string, args ...any) {
	const maxListed = 5
	if r.invalid == nil {
		r.invalid = map[string]bool{}
	}
	r.invalid[name] = true
	if len(r.problems) == maxListed {
		r.more++
		return
	}
	if len(name) > 64 {
		name = name[:64] + "..."
	}
	r.problems = append(r.problems, fmt.Sprintf("%q: ", strings.ToValidUTF8(name, "."))+fmt.Sprintf(format, args...))
}

func (r *outputParser) err() error {
	if len(r.problems) == 0 {
		return nil
	}
	text := strings.Join(r.problems, "; ")
	if r.more > 0 {
		text += fmt.Sprintf("; and %d more", r.more)
	}
	return errors.New(text)
}

func (r *outputParser) readLines(text string) {
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		name, value, found := strings.Cut(line, "=")
		if !found {
			r.addProblem(fmt.Sprintf("line %d", number), "it is not name=value")
			continue
		}
		name = strings.TrimSpace(name)
		value = strings.TrimSpace(value)
		r.add(name, func(kind model.Type) (model.Value, error) {
			if value == "" && kind != model.TypeString {
				return model.Value{}, nil
			}
			return model.ParseText(kind, value)
		})
	}
}

// add parses and stores the value of one point, or records why it cannot.
func (r *outputParser) add(name string, parse func(model.Type) (model.Value, error)) {
	kind, declared := r.types[name]
	_, twice := r.values[name]
	switch {
	case !declared:
		r.addProblem(name, "it is printed and not among the points")
		return
	case twice || r.invalid[name]:
		delete(r.values, name)
		r.addProblem(name, "it is printed twice")
		return
	}
	v, err := parse(kind)
	if err != nil {
		r.addProblem(name, "what is printed is no %s", kind)
		return
	}
	r.values[name] = v
}

// readJSON parses token by token, in order to detect duplicate names.
func (r *outputParser) readJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := expect(d, json.Delim('{'), "values", json.Delim('{')); err != nil {
		return err
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return err
		}
		value, err := d.Token()
		if err != nil {
			return err
		}
		if _, nested := value.(json.Delim); nested {
			return fmt.Errorf("the value of %.64q is not a single value", name)
		}
		r.add(name.(string), func(kind model.Type) (model.Value, error) { return fromJSON(kind, value) })
	}
	if err := expect(d, json.Delim('}'), json.Delim('}')); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("extra text follows the JSON object")
	}
	return nil
}

func expect(d *json.Decoder, tokens ...json.Token) error {
	for _, want := range tokens {
		got, err := d.Token()
		if err != nil {
			return err
		}
		if got != want {
			return fmt.Errorf("there is %.64q instead of %q", fmt.Sprint(got), fmt.Sprint(want))
		}
	}
	return nil
}

// fromJSON converts a value from the usual JSON form of its type. A duration can also be a number
// of seconds.
func fromJSON(kind model.Type, value json.Token) (model.Value, error) {
	switch v := value.(type) {
	case nil:
		return model.Value{}, nil
	case bool:
		if kind == model.TypeBool {
			return model.Bool(v), nil
		}
	case string:
		if kind != model.TypeBool {
			return model.ParseText(kind, v)
		}
	case json.Number:
		switch kind {
		case model.TypeInt64, model.TypeFloat64:
			return model.ParseText(kind, v.String())
		case model.TypeDuration:
			seconds, err := v.Float64()
			if limit := float64(1 << 33); err != nil || seconds > limit || seconds < -limit { // 2^33 seconds is about 272 years
				return model.Value{}, errors.New("out of range")
			}
			return model.Duration(time.Duration(seconds * float64(time.Second))), nil
		}
	}
	return model.Value{}, errors.New("another type")
}
