package mqtt

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/theory/jsonpath"
)

// Keys that this driver adds to profiles.
type (
	optionKeys struct {
		Prefix   string `profile:"prefix"`   // prefix of all topics
		Timezone string `profile:"timezone"` // time zone for timestamps without an offset
		Time     string `profile:"time"`     // JSONPath of the time in a payload
		Format   string `profile:"format"`   // how a payload divides into records
		Complete string `profile:"complete"` // what the device always sends in full

		Availability []string `profile:"availability"` // topics that say whether the device is online

		complete mapping.Completeness
		format   mapping.Format
		zone     *time.Location
		stamp    *mapping.Point
	}
	pointKeys struct {
		Topic    string        `profile:"topic,required"`
		Path     string        `profile:"path"`     // JSONPath (RFC 9535) into the payload; without one the payload is the value
		Time     string        `profile:"time"`     // instead of the option
		Format   string        `profile:"format"`   // instead of the option
		Complete string        `profile:"complete"` // instead of the option
		Series   string        `profile:"series"`   // selects the records that have the point
		Expire   time.Duration `profile:"expire"`   // how long a value stays good without a new message
		Set      string        `profile:"set"`      // topic to publish to when the value is set
		Write    string        `profile:"payload"`  // what is sent: ${value} as text, ${json} as JSON
		QoS      int64         `profile:"qos"`
		Retain   bool          `profile:"retain"`
		NoValue  []string      `profile:"no_value"` // texts or numbers that mean "no value"
	}
)

// layout is the driver's parsed data for a profile.
type layout struct {
	points   []*point
	tables   []tableLayout
	withPath []*point // the points and columns that have a path

	availability []string // topics
}

type tableLayout struct {
	name, title, label string
	schema             *model.Schema
	columns            []*point
}

type point struct {
	mapping.Point
	keys   pointKeys
	topic  pattern
	format mapping.Format
	stamp  *mapping.Point // where its messages have their time; nil if nowhere
}

// Check reads the keys of MQTT in a profile.
func Check(p *profiles.Profile) {
	var o optionKeys
	p.Options.Decode(&o)
	if o.Timezone != "" {
		var err error
		if o.zone, err = time.LoadLocation(o.Timezone); err != nil {
			p.Options.Fault("timezone", "write a zone like Europe/Berlin or UTC", "there is no time zone %.80q", o.Timezone)
		}
	}
	o.stamp = mapping.CheckTime(&p.Options, o.Time, o.zone)
	o.format = mapping.CheckFormat(&p.Options, o.Format)
	o.complete = mapping.CheckComplete(&p.Options, o.Complete)
	l := &layout{availability: o.Availability}
	for _, topic := range o.Availability {
		if checkTopic(topic) != nil || len(placeholders(topic)) > 0 {
			p.Options.Fault("availability", "write a full topic, like plant/press/status", "%.80q is not a topic", topic)
		}
	}
	for i := range p.Points {
		made := checkPoint(&p.Points[i], &o)
		if made.topic.placeholderCount > 0 {
			p.Points[i].Source.Fault("topic", "write the level out, or make it a column of a table", "levels in braces are for tables")
		}
		l.points = append(l.points, made)
	}
	for i := range p.Tables {
		l.tables = append(l.tables, checkTable(&p.Tables[i], &o))
	}
	for i := range p.Tables {
		l.tables[i].schema = p.Tables[i].Schema(Kind)
	}
	l.checkFormats()
	p.Driver = l
}

// checkFormats lists the points that have a path, and checks that each topic has one format.
func (l *layout) checkFormats() {
	all := slices.Clone(l.points)
	for i := range l.tables {
		all = append(all, l.tables[i].columns...)
	}
	l.withPath = slices.DeleteFunc(all, func(p *point) bool { return p.Path == nil })

	for i, p := range l.withPath {
		conflicts := func(other *point) bool { return other.keys.Format != p.keys.Format && other.topic.overlaps(&p.topic) }
		if j := slices.IndexFunc(l.withPath[:i], conflicts); j >= 0 {
			p.Source.Fault("topic", "give both the same format", "%s reads this topic in another format", l.withPath[j].Name)
		}
	}
}

// checkRecords reads the keys that say how a message splits into records: format, complete and time.
func (p *point) checkRecords(o *optionKeys) {
	k := &p.keys
	own := mapping.CheckFormat(&p.Source, k.Format)
	p.format = o.format
	if k.Format != "" {
		p.format = own
	}
	k.Format = cmp.Or(k.Format, o.Format, "auto")

	p.Complete = o.complete
	if k.Complete != "" {
		p.Complete = mapping.CheckComplete(&p.Source, k.Complete)
	}

	p.stamp = cmp.Or(mapping.CheckTime(&p.Source, k.Time, o.zone), own.Stamp(o.zone), o.stamp, p.format.Stamp(o.zone))
}

func checkTable(t *profiles.Table, o *optionKeys) tableLayout {
	var none struct{}
	t.Source.Decode(&none)
	made := tableLayout{name: t.Name, title: t.Title, label: t.Label}
	for i := range t.Columns {
		c := checkPoint(&t.Columns[i], o)
		if c.keys.Topic != "" && c.topic.placeholderCount == 0 {
			c.Source.Fault("topic", "put the level that tells rows apart in braces, like {sensor}", "the topic is the same for all rows")
		}
		if c.Writable && !slices.Equal(placeholders(c.keys.Set), placeholders(o.Prefix+c.keys.Topic)) && c.keys.Set != "" {
			c.Source.Fault("set", "use the names in braces that the topic has", "the topic that sets it does not name the row")
		}
		made.columns = append(made.columns, c)
	}
	return made
}

// placeholders returns the levels of a topic that are in braces.
func placeholders(topic string) []string {
	var open []string
	for level := range strings.SplitSeq(topic, "/") {
		if strings.HasPrefix(level, "{") && strings.HasSuffix(level, "}") {
			open = append(open, level)
		}
	}
	return open
}

func checkPoint(p *profiles.Point, o *optionKeys) *point {
	made := &point{Point: mapping.Point{Point: p, Zone: o.zone}, keys: pointKeys{QoS: 1, Write: mapping.TextPlace}}
	if !p.Source.Decode(&made.keys) {
		return made
	}
	k := &made.keys
	made.NoValue = k.NoValue
	var err error
	if made.topic, err = parsePattern(o.Prefix + k.Topic); err != nil || strings.ContainsAny(o.Prefix+k.Topic, "+#") {
		p.Source.Fault("topic", "write a topic, like plant/press/temperature", "%.80q is not a topic", o.Prefix+k.Topic)
	}
	if k.Path != "" {
		if made.Path, err = jsonpath.Parse(k.Path); err != nil {
			p.Source.Fault("path", "write a JSONPath, like $.temperature or $.values[0]", "%v", err)
		}
		made.checkRecords(o)
	} else if k.Time != "" {
		p.Source.Fault("time", "give path too", "a payload that is only the value has no time")
	} else if k.Format != "" {
		p.Source.Fault("format", "give path too", "a payload that is only the value has no format")
	} else if k.Complete != "" {
		p.Source.Fault("complete", "give path too", "a payload that is only the value cannot omit it")
	}
	made.CheckSeries(k.Series, made.format)
	if p.Type == model.TypeNone {
		p.Type = model.TypeFloat64
	}
	switch {
	case p.Rate:
		p.Source.Fault("rate", "leave it out", "this driver makes no rates")
	case p.Type == model.TypeBytes && k.Path != "":
		p.Source.Fault("type", "leave path out for bytes", "this cannot be read as %s", p.Type)
	case k.QoS < 0 || k.QoS > 1:
		p.Source.Fault("qos", "write 0 or 1", "quality of service is %d", k.QoS)
	case k.Expire < 0:
		p.Source.Fault("expire", "write a duration, like 10m", "it is negative")
	case p.Writable != (k.Set != ""):
		p.Source.Fault("set", "give both writable: true and set: TOPIC, or none", "a writable point needs a topic that sets it")
	}
	made.checkWrite()
	return made
}

func (p *point) checkWrite() {
	k := &p.keys
	if k.Set == "" {
		return
	}
	if _, err := parsePattern(k.Set); err != nil || strings.ContainsAny(k.Set, "+#") {
		p.Source.Fault("set", "write a topic", "%.80q is not a topic", k.Set)
	}
	p.CheckTemplate(k.Write)
}
