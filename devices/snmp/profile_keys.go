package snmp

import (
	"regexp"
	"slices"
	"strings"

	"banyan/devices/profiles"
	"banyan/model"
)

// matchKeys are the keys of a profile's match section, which selects devices.
type matchKeys struct {
	ObjectIDs    []string `profile:"sys_object_id"`
	Descriptions []string `profile:"sys_descr"`
	Has          []string `profile:"has"`
	Priority     int      `profile:"priority"`
}

// optionKeys are the keys of a profile's options section.
type optionKeys struct {
	Interfaces string   `profile:"interfaces"`
	With       []string `profile:"with"` // other profiles whose points and tables are included
}

// pointKeys are the SNMP keys of a point or column. Those from Index on are for columns only.
type pointKeys struct {
	OIDs []string `profile:"oid"`
	As   string   `profile:"as"`
	Set  string   `profile:"set"`
	On   int64    `profile:"on"`

	NoValue  []string `profile:"no_value"` // raw numbers that stand for no value
	Unsigned bool     `profile:"unsigned"` // an INTEGER of 2^31 or more arrives as a negative one

	Preprocess []profiles.Source `profile:"preprocess"`
	Compute    string            `profile:"compute"`
	Suffix     string            `profile:"suffix"` // arcs that are appended to the lookup key from by

	Index string `profile:"index"` // take the value from this part of the row's index
	By    string `profile:"by"`    // look oid up in another table, by this index part or column

	Times     string `profile:"times"`      // multiply by this column
	PercentOf string `profile:"percent_of"` // express as a percentage of this column

	Decimals string            `profile:"decimals"` // the column with the number of decimal places
	SIScale  string            `profile:"si_scale"` // the column with an EntitySensorDataScale
	Where    map[string]string `profile:"where"`    // only matching rows have a value
	Unless   map[string]string `profile:"unless"`   // matching rows have no value

	ListedIn []string `profile:"listed_in"`
	SizeIn   []string `profile:"size_in"`
	SameAs   []string `profile:"same_as"`
	Limit    string   `profile:"limit"`

	Static bool `profile:"static"` // the value rarely changes, so most polls skip it
}

// tableKeys are the SNMP keys of a table.
type tableKeys struct {
	Index []string `profile:"index"`
	Rows  string   `profile:"rows"` // the column that every row has

	Where  map[string]string `profile:"where"`  // show only matching rows
	Unless map[string]string `profile:"unless"` // hide matching rows
	Filter string            `profile:"filter"` // show only the rows for which this expression holds

	Vanished       map[string]string `profile:"vanished"`
	VanishedLabels string            `profile:"vanished_labels"`

	Static   bool `profile:"static"`   // all its columns are static
	Distinct bool `profile:"distinct"` // show only the first row of each name
}

// match holds the parsed conditions under which a profile applies to a device.
type match struct {
	objectIDs    []oid
	descriptions []*regexp.Regexp
	has          []oid
	priority     int
}

// profileData is the driver's parsed data for a whole profile.
type profileData struct {
	match      match
	interfaces bool // show the table of interfaces
	with       []string
	health     []*source
}

// object is the driver's parsed data for a point: its OIDs and how to format its value.
type object struct {
	oids    []oid   // alternative OIDs; the first one that the device has is used
	as      string  // display format, such as asText
	set     string  // SNMP type for writing, a key of setForms; empty for the type that the device reports
	on      int64   // the raw number that means true
	noValue []int64 // raw numbers that stand for no value
	part    int     // position in the table's index; -1 for none
	by      int     // lookup key: index parts first, then columns; -1 for none

	times, percentOf  int // columns of the table; -1 for none
	decimals, siScale int // also columns of the table; -1 for none
	guard             guard
	derivedKeys
	static   bool
	unsigned bool

	steps    profiles.Steps
	suffix   string // with its leading dot
	compute  *profiles.Expression
	position int // index among the points of its profile, or the columns of its table
}

// table is the driver's parsed data for a table.
type table struct {
	index  []indexPart
	rows   int // the column that defines the rows; -1 for any
	schema *model.Schema
	guard  guard

	vanishing *vanishing // nil if rows that disappear are removed
	static    bool
	distinct  bool
}

// setForms are the SNMP types that a profile can choose for writing.
var setForms = map[string]form{
	"integer": integer, "gauge": unsigned, "ticks": ticks, "string": octets, "hex": octets, "ip": address, "oid": objectID,
}

// Check parses and validates the SNMP keys of a profile.
func Check(p *profiles.Profile) {
	parsed := &profileData{interfaces: true}
	var m matchKeys
	if p.Match.Decode(&m) {
		parsed.match = checkMatch(&p.Match, &m)
	}
	var options optionKeys
	p.Options.Decode(&options)
	if options.Interfaces != "" {
		parsed.interfaces = strings.EqualFold(options.Interfaces, "true")
		if !parsed.interfaces && !strings.EqualFold(options.Interfaces, "false") {
			p.Options.Fault("interfaces", "write true or false", "interfaces is %.20q", options.Interfaces)
		}
	}
	parsed.with = options.With
	for i := range p.Points {
		checkPoint(p.Points, i, nil, nil)
	}
	for i := range p.Tables {
		t := &p.Tables[i]
		checkTable(t)
		if parsed.interfaces && t.Name == tableInterfaces && p.Name != builtinName {
			t.Source.Fault("", "give it another name, or set options: interfaces: false", "every device has a table of this name already")
		}
	}
	parsed.health = checkHealth(p)
	p.Driver = parsed
}

func checkMatch(s *profiles.Source, m *matchKeys) match {
	parsed := match{
		objectIDs: checkOIDs(s, "sys_object_id", m.ObjectIDs), has: checkOIDs(s, "has", m.Has), priority: m.Priority,
	}
	for _, text := range m.Descriptions {
		expression, err := regexp.Compile("(?i)" + text)
		if err != nil {
			s.Fault("sys_descr", "write a regular expression, like ^APC ", "%v", err)
			continue
		}
		parsed.descriptions = append(parsed.descriptions, expression)
	}
	return parsed
}

func checkOIDs(s *profiles.Source, key string, texts []string) []oid {
	var list []oid
	for _, text := range texts {
		o, err := parseOID(text)
		if err != nil {
			s.Fault(key, "write numbers with dots between them", "%v", err)
			continue
		}
		list = append(list, o)
	}
	return list
}

// checkPoint parses all[position], which is a point or a column. t and parsed are nil for a point.
func checkPoint(all []profiles.Point, position int, t *profiles.Table, parsed *table) {
	p, keys := &all[position], pointKeys{On: 1}
	p.Source.Decode(&keys)
	o := &object{
		oids: checkOIDs(&p.Source, "oid", keys.OIDs),
		as:   keys.As, set: keys.Set, on: keys.On, unsigned: keys.Unsigned,
		part: -1, by: -1, times: -1, percentOf: -1, decimals: -1, siScale: -1,
	}
	p.Driver, o.position = o, position
	checkComputed(p, o, &keys, all)
	checkStatic(p, o, keys.Static, parsed)

	hasColumnKeys := keys.Index+keys.By+keys.Suffix+keys.Times+keys.PercentOf+keys.Decimals+keys.SIScale != "" ||
		len(keys.Where)+len(keys.Unless) > 0
	if t == nil && hasColumnKeys {
		p.Source.Fault("", "leave index, by, suffix, times, percent_of, decimals, si_scale, where and unless out", "only a column of a table can have one of these")
		return
	}
	checkDerived(p, o, &keys, t)
	if t != nil {
		o.times = columnOf(&p.Source, "times", keys.Times, t)
		o.percentOf = columnOf(&p.Source, "percent_of", keys.PercentOf, t)
		checkScaling(p, o, &keys, t)
	}

	if keys.Index != "" {
		if o.part = slices.IndexFunc(parsed.index, func(part indexPart) bool { return part.name == keys.Index }); o.part < 0 {
			p.Source.Fault("index", "name a part of the table's index", "the index has no part %.80q", keys.Index)
		}
	}
	if keys.By != "" {
		o.by = lookupKeyIndex(keys.By, t, parsed)
		if o.by < 0 {
			p.Source.Fault("by", "name a part of the table's index, or a column", "there is no %.80q by which to look it up", keys.By)
		}
	}

	derived := o.compares() || keys.Compute != ""
	switch {
	case len(keys.OIDs) == 0 && keys.Index == "" && !derived:
		p.Source.Fault("", "add oid", "it has no oid")
	case len(keys.OIDs) > 0 && keys.Index != "":
		p.Source.Fault("index", "leave one of them out", "it has an oid and an index")
	case p.Writable && (keys.Index != "" || keys.By != ""):
		p.Source.Fault("writable", "leave it out", "an index, or a column of another table, cannot be written here")
	}
	checkForm(p, o)
}

// checkScaling parses the keys that make a sensor's value depend on other columns: decimals,
// si_scale, where and unless.
func checkScaling(p *profiles.Point, o *object, keys *pointKeys, t *profiles.Table) {
	o.decimals = columnOf(&p.Source, "decimals", keys.Decimals, t)
	o.siScale = columnOf(&p.Source, "si_scale", keys.SIScale, t)
	o.guard = scope{table: t}.guard(&p.Source, keys.Where, keys.Unless)
	scaled := o.decimals >= 0 || o.siScale >= 0
	if scaled && p.Type == model.TypeNone {
		p.Type = model.TypeFloat64
	}
	plainFloat := p.Type == model.TypeFloat64 && !p.Rate && !p.Writable
	otherRelation := keys.Times+keys.PercentOf+keys.Index != "" || keys.By != "" && keys.Limit == ""
	switch {
	case scaled && (!plainFloat || otherRelation):
		p.Source.Fault("", "make it a read-only float64 with an oid and no other relation", "decimals and si_scale do not fit its other keys")
	case p.Rate && !o.guard.empty():
		p.Source.Fault("rate", "put where and unless on the table", "a rate has no conditions of its own")
	}
}

// columnOf returns the index of the column that a key names, or -1.
func columnOf(s *profiles.Source, key, name string, t *profiles.Table) int {
	at := slices.IndexFunc(t.Columns, func(c profiles.Point) bool { return c.Name == name })
	if name != "" && at < 0 {
		s.Fault(key, "name one of its columns", "the table has no column %.80q", name)
	}
	return at
}

// lookupKeyIndex returns the value of object.by for a name, or -1 if the table has no such index
// part or column.
func lookupKeyIndex(name string, t *profiles.Table, parsed *table) int {
	if at := slices.IndexFunc(parsed.index, func(part indexPart) bool { return part.name == name }); at >= 0 {
		return at
	}
	if at := slices.IndexFunc(t.Columns, func(c profiles.Point) bool { return c.Name == name }); at >= 0 {
		return len(parsed.index) + at
	}
	return -1
}

// checkForm validates the display format, and derives the point's type from it if none is given.
func checkForm(p *profiles.Point, o *object) {
	if o.as != asAuto && !slices.Contains(formats, o.as) {
		p.Source.Fault("as", "write one of "+strings.Join(formats, ", "), "%.40q is not a format", o.as)
	}
	if _, known := setForms[o.set]; o.set != "" && !known {
		p.Source.Fault("set", "write integer, gauge, ticks, string, hex, ip or oid", "%.40q is not a type that can be written", o.set)
	}
	if p.Type == model.TypeNone && o.as != asAuto {
		p.Type = model.TypeString
		if o.as == asTime {
			p.Type = model.TypeTime
		}
	}
	formattable := p.Type == model.TypeString || p.Type == model.TypeTime || p.Type == model.TypeBytes
	if o.as != asAuto && !formattable {
		p.Source.Fault("as", "leave it out, or make the type string", "a %s is not shown as %s", p.Type, o.as)
	}
	writableSwitch := p.Type == model.TypeBool && p.Writable
	if writableSwitch && o.on != 0 && o.on != 1 {
		p.Source.Fault("on", "use values instead", "a switch that can be written is on with 1, and off with 2 or 0")
	}
}

func checkTable(t *profiles.Table) {
	var keys tableKeys
	t.Source.Decode(&keys)
	parsed := &table{rows: -1, static: keys.Static, distinct: keys.Distinct}
	t.Driver = parsed
	for i, text := range keys.Index {
		name, kind, given := strings.Cut(text, ":")
		if !given {
			kind = indexInteger
		}
		kind = strings.TrimSpace(kind)
		if !slices.Contains(indexKinds, kind) {
			t.Source.Fault("index", "write NAME:KIND, with one of "+strings.Join(indexKinds, ", "), "%.40q is not a kind of index", kind)
		}
		if (kind == indexImplied || kind == indexRest) && i < len(keys.Index)-1 {
			t.Source.Fault("index", "put it last", "nothing can come after a part of the kind %s", kind)
		}
		parsed.index = append(parsed.index, indexPart{name: name, kind: kind})
	}
	for i := range t.Columns {
		checkPoint(t.Columns, i, t, parsed)
	}
	if keys.Rows != "" {
		parsed.rows = slices.IndexFunc(t.Columns, func(c profiles.Point) bool { return c.Name == keys.Rows })
		if parsed.rows < 0 {
			t.Source.Fault("rows", "name one of its columns", "there is no column %.80q", keys.Rows)
		}
	}
	parsed.guard = scope{table: t}.guard(&t.Source, keys.Where, keys.Unless)
	parsed.guard.filter = profiles.ReadFilter(t, keys.Filter)
	checkVanished(t, parsed, &keys)
	parsed.schema = t.Schema(Kind)
}
