package http

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/internal/text/charset"
	"banyan/model"

	"github.com/theory/jsonpath"
	"github.com/theory/jsonpath/spec"
)

// reserved lists the names that no point can have. A point may take the name of any other variable of
// the driver, such as status.
var reserved = []string{
	"url", "method", "body", "headers", "secret_headers", "username", "password", "expected_status", "body_contains", "body_pattern",
	"max_body", "max_redirects", "http2", "keep_alive", "proxy", "proxy_username", "proxy_password", "ca", "server_name",
	"insecure_skip_verify", "legacy_tls", "profile", "certificate_check", "certificate_not_after", "unreadable",
}

var _ devices.Reserver = Driver{}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string { return reserved }

// tablePlan says where the rows of a table are.
type tablePlan struct {
	path  *jsonpath.Path
	index []*jsonpath.Path // nil names a row by its key in the object that holds it

	optional bool // the table is empty if it is missing or null
}

// pointPlan says where a value is.
type pointPlan struct {
	mapping.Point
	optional bool // it counts as null if it is missing
}

// Check decodes and validates this driver's keys in a profile.
func Check(p *profiles.Profile) {
	var options struct {
		Timezone string `profile:"timezone"`
	}
	p.Options.Decode(&options)
	required := func(s *profiles.Source, text string) *jsonpath.Path {
		if text == "" {
			s.Fault("path", "write a JSONPath, like $.temperature", "the path is empty")
		}
		return mapping.CheckPath(s, "path", text)
	}
	p.Driver = mapping.CheckSnapshot(p, options.Timezone, reserved, func(point *profiles.Point, _ bool) {
		var k struct {
			Path     string   `profile:"path,required"`
			NoValue  []string `profile:"no_value"`
			Optional bool     `profile:"optional"`
		}
		if point.Source.Decode(&k) {
			point.Driver = &pointPlan{mapping.Point{Point: point, Path: required(&point.Source, k.Path), NoValue: k.NoValue}, k.Optional}
		}
	})
	for i := range p.Tables {
		t := &p.Tables[i]
		var k struct {
			Path     string   `profile:"path,required"`
			Index    []string `profile:"index"`
			Optional bool     `profile:"optional"`
		}
		if t.Source.Decode(&k) {
			plan := tablePlan{path: required(&t.Source, k.Path), optional: k.Optional}
			for _, text := range k.Index {
				if index := mapping.CheckPath(&t.Source, "index", text); index != nil {
					plan.index = append(plan.index, index)
				}
			}
			t.Driver = plan
		}
	}
}

func (d *device) useProfile(in mapping.Profiles, name string) error {
	p, err := mapping.Find(in, Kind, name)
	if err != nil {
		return err
	}
	if d.options.method == "HEAD" {
		return devices.BadSetting("method", "the response to HEAD has no body to take values from")
	}
	plan, _ := p.Driver.(*mapping.Plan)
	d.shape = devices.ShapeOfProfile(p, schema)
	d.values = plan.NewSnapshot(schema)
	if len(p.Checks) > 0 {
		d.FixedChecks = slices.Concat(d.FixedChecks, p.Checks, mapping.UnreadableChecks)
	}
	return nil
}

// publishValues publishes the profile's points and tables, and returns what could not be read.
func (d *device) publishValues(publish devices.Publisher, x *exchange) (problem string, err error) {
	if d.values == nil {
		publish.Keep(nil) // the tables of an earlier profile
		return "", nil
	}
	if !x.complete {
		return "", fmt.Errorf("the body does not end within max_body, %d bytes, or its compression is damaged", d.options.maxBody)
	}
	document, err := parseBody(x.body, d.options.encoding)
	if err != nil {
		return "", err
	}
	now := model.TimeOf(time.Now())
	return d.values.Publish(publish, lookupIn(document, now), func(t *profiles.Table) ([]mapping.Row, error) {
		table, _ := t.Driver.(tablePlan)
		return table.rows(document, now)
	})
}

// parseBody decodes exactly one JSON value. Unlike a device's message, a body is not repaired.
// JSON has no charset parameter (RFC 8259, section 11), so only the setting names its encoding.
func parseBody(body []byte, encoding charset.Encoding) (document any, err error) {
	body, decodable := charset.Decode(body, encoding)
	malformed := func(offset int, why string) error {
		before := body[:max(offset, 0)]
		column := utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:]) + 1
		return fmt.Errorf("the body is not JSON: line %d, column %d: %s", bytes.Count(before, []byte("\n"))+1, column, why)
	}
	var syntax *json.SyntaxError
	if err := json.Unmarshal(body, new(json.RawMessage)); errors.As(err, &syntax) {
		return nil, malformed(int(syntax.Offset)-1, syntax.Error())
	}
	if !decodable {
		return nil, malformed(bytes.IndexRune(body, utf8.RuneError), "invalid "+strings.ToUpper(encoding.Name())+"; check the setting encoding")
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	err = decoder.Decode(&document)
	return document, err
}

// selectOne returns the text of the one value that a path selects.
func selectOne(path *jsonpath.Path, in any) (string, error) {
	nodes := path.Select(in)
	if len(nodes) != 1 {
		return "", fmt.Errorf("%s selects %d values instead of one", path, len(nodes))
	}
	text, has := mapping.TextOf(nodes[0])
	if !has {
		return "", mapping.ErrNull
	}
	return text, nil
}

// lookupIn returns a function that finds the value of a point below a JSON node.
func lookupIn(node any, now model.Time) mapping.Lookup {
	return func(p *profiles.Point) (string, model.Time, error) {
		point, _ := p.Driver.(*pointPlan)
		text, err := selectOne(point.Path, node)
		isMarker := err == nil && point.IsMarker(text)
		optionalAndAbsent := err != nil && point.optional && len(point.Path.Select(node)) == 0
		if isMarker || optionalAndAbsent {
			err = mapping.ErrNull
		}
		return text, now, err
	}
}

// container returns the longest prefix of a path that selects at most one value.
func container(path *jsonpath.Path) *jsonpath.Path {
	segments := path.Query().Segments()
	for spec.Query(true, segments...).Singular() == nil {
		segments = segments[:len(segments)-1]
	}
	return jsonpath.New(spec.Query(true, segments...))
}

// elements returns the rows of the table with their locations. If the path names one value, the rows
// are its elements or members. If it has a wildcard or a filter, they are everything that it selects.
// The enclosing array or object must exist, so that an empty table differs from a missing one.
func (t tablePlan) elements(document any) ([]*spec.LocatedNode, error) {
	holder, path := container(t.path), t.path
	nodes := holder.Select(document)
	if t.optional && (len(nodes) == 0 || nodes[0] == nil) {
		return nil, nil
	}
	if len(nodes) != 1 {
		return nil, fmt.Errorf("%s selects %d values instead of one array or object", holder, len(nodes))
	}
	switch nodes[0].(type) {
	case []any, map[string]any:
	default:
		return nil, fmt.Errorf("%s is neither an array nor an object", holder)
	}
	if path.Query().Singular() != nil {
		path = jsonpath.New(spec.Query(true, append(slices.Clone(path.Query().Segments()), spec.Child(spec.Wildcard()))...))
	}
	if count := len(path.Select(document)); count > maxRows {
		return nil, fmt.Errorf("%s has %d rows, at most %d are allowed", t.path, count, maxRows)
	}
	found := path.SelectLocated(document)
	found.Sort()
	return found, nil
}

func (t tablePlan) rows(document any, now model.Time) ([]mapping.Row, error) {
	elements, err := t.elements(document)
	if err != nil {
		return nil, err
	}
	rows := make([]mapping.Row, len(elements))
	for i, element := range elements {
		key, isMember := element.Path[len(element.Path)-1].(spec.Name)
		rows[i] = (mapping.Row{Name: string(key), Lookup: lookupIn(element.Node, now)})
		if t.index == nil && !isMember {
			return nil, fmt.Errorf("the rows of %s are in an array, so the table needs an index", t.path)
		}
		parts := make([]string, len(t.index))
		for j, index := range t.index {
			if parts[j], err = selectOne(index, element.Node); err != nil {
				return nil, fmt.Errorf("the index of row %d: %w", i+1, err)
			}
		}
		if t.index != nil {
			rows[i].Name = mapping.RowName(parts)
		}
	}
	return rows, nil
}
