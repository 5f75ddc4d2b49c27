package mapping

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices/profiles"
	"banyan/model"

	"github.com/theory/jsonpath"
)

// FormatSetting is the setting with which a device without a profile names its Format.
var FormatSetting = model.Option("payload_format", model.Plain, model.String("auto"), "How values are read without a profile: auto, text, array, telegraf or influx.")

type formatKind uint8

const (
	formatAuto formatKind = iota
	formatText
	formatArray
	formatTelegraf
	formatInflux
)

var formatNames = []string{formatAuto: "auto", formatText: "text", formatArray: "array", formatTelegraf: "telegraf", formatInflux: "influx"}

// Format says how a payload divides into records. The zero value reads a single value or JSON objects.
type Format struct {
	kind formatKind

	// Each of these may be nil.
	path *jsonpath.Path // of the array in a message
	name *jsonpath.Path // of the name of a record's series
	time *jsonpath.Path // of a record's time
}

// ParseFormat reads the name of a format and its parameters, like "array path=$.values time=$.t".
func ParseFormat(text string) (Format, error) {
	words := strings.Fields(text)
	if len(words) == 0 {
		return Format{}, nil
	}
	kind := slices.Index(formatNames, words[0])
	if kind < 0 {
		return Format{}, model.Errorf(model.KindInvalid, "%.40q is not a payload format; use one of %s", words[0], strings.Join(formatNames, ", "))
	}

	f := Format{kind: formatKind(kind)}
	if f.hasMetrics() {
		f.time = jsonpath.MustParse("$.timestamp")
	}

	parameters := map[string]**jsonpath.Path{"path": &f.path, "name": &f.name, "time": &f.time}
	for _, word := range words[1:] {
		key, value, _ := strings.Cut(word, "=")
		if f.kind != formatArray || parameters[key] == nil {
			return Format{}, model.Errorf(model.KindInvalid, "unexpected %.40q: only array has parameters, which are path, name and time", word)
		}
		path, err := jsonpath.Parse(value)
		if err != nil || path.Query().Singular() == nil {
			return Format{}, model.Errorf(model.KindInvalid, "%.40q is not the JSONPath of one field; write one like %s=$.field", word, key)
		}
		*parameters[key] = path
	}
	return f, nil
}

// CheckFormat reads the key format of a profile.
func CheckFormat(source *profiles.Source, text string) Format {
	f, err := ParseFormat(text)
	if err != nil {
		source.Fault("format", "write a format like influx, or array path=$.values", "%v", err)
	}
	return f
}

// IsAuto reports whether this is the default format.
func (f Format) IsAuto() bool { return f.kind == formatAuto }

// IsText reports whether a whole payload is one text, whatever it looks like.
func (f Format) IsText() bool { return f.kind == formatText }

// hasMetrics reports whether records have the form of Telegraf's JSON.
func (f Format) hasMetrics() bool { return f.kind == formatTelegraf || f.kind == formatInflux }

func (f Format) hasSeries() bool { return f.hasMetrics() || f.name != nil }

// Stamp returns the field with a record's time, or nil.
func (f Format) Stamp(zone *time.Location) *Point {
	if f.time == nil {
		return nil
	}
	return &Point{Point: &profiles.Point{Type: model.TypeTime}, Path: f.time, Zone: zone}
}

// Split returns the records of a payload that can be read, and an error if anything else is in it.
// stamp is the field with a record's time, or nil.
func (f Format) Split(c *Content, stamp *Point) (records []*Content, err error) {
	switch {
	case c.TooLarge:
		return nil, errTooLarge
	case f.kind == formatText:
		return []*Content{c}, nil
	case f.kind == formatInflux:
		records, err = influxRecords(c)
	default:
		var values []*Content
		values, err = jsonValues(c)
		for _, value := range values {
			more, problem := f.recordsIn(value, stamp)
			records = append(records, more...)
			err = cmp.Or(err, problem)
		}
	}

	for _, r := range records {
		r.undecodable = c.undecodable
	}
	relate(records)
	return records, err
}

// SplitDiscovered is Split for a device without a profile, whose payload may also be any text.
func (f Format) SplitDiscovered(c *Content) ([]*Content, error) {
	if f.IsAuto() && !strings.HasPrefix(c.Text(), "{") {
		return []*Content{c}, nil
	}
	return f.Split(c, nil)
}

// Unread returns a substitute record for a payload in which Split has found none. Only points without a
// path can read it.
func Unread(c *Content, why error) *Content {
	return &Content{Payload: c.Payload, Encoding: c.Encoding, TooLarge: c.TooLarge, Opaque: c.Opaque, parsed: true, err: why}
}

// recordsIn returns the records in one JSON value.
func (f Format) recordsIn(c *Content, stamp *Point) (records []*Content, err error) {
	if f.IsAuto() {
		return backlogIn(c, stamp), nil
	}

	node, _ := c.json()
	if f.path != nil {
		node = selectOne(f.path, node)
	} else if batch, _ := node.(map[string]any); f.kind == formatTelegraf && batch["metrics"] != nil {
		node = batch["metrics"]
	}

	elements, isArray := node.([]any)
	if _, isObject := node.(map[string]any); isObject {
		elements = []any{node}
	} else if !isArray {
		return nil, model.Errorf(model.KindInvalid, "the message has no array of readings")
	}

	for i, element := range elements {
		series, problem := f.seriesOf(element)
		if problem != nil {
			err = cmp.Or[error](err, model.Errorf(model.KindInvalid, "reading %d of %d %v", i+1, len(elements), problem))
			continue
		}
		record := recordOf(element)
		record.Series = series
		records = append(records, record)
	}
	return records, err
}

// seriesOf checks an element of an array, and returns its series if the format has any.
func (f Format) seriesOf(element any) (series *Series, err error) {
	object, isObject := element.(map[string]any)
	switch {
	case !isObject:
		return nil, model.Errorf(model.KindInvalid, "is not an object")
	case f.kind == formatTelegraf:
		return metricSeries(object)
	case f.name != nil:
		name, _ := TextOf(selectOne(f.name, object))
		if name == "" {
			return nil, model.Errorf(model.KindInvalid, "has no name at %s", f.name)
		}
		series = &Series{name: name}
	}
	return series, nil
}

func selectOne(path *jsonpath.Path, in any) any {
	if nodes := path.Select(in); len(nodes) > 0 {
		return nodes[0]
	}
	return nil
}

// FormatControl describes the setting payload_format.
var FormatControl = model.Control{Setting: "payload_format", Choices: []string{"auto", "text", "array", "telegraf", "influx"}}
