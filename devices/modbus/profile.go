package modbus

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/devices/profiles"
	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// Keys that this driver adds to profiles.
type (
	// optionKeys are those of the whole device.
	optionKeys struct {
		Order        string            `profile:"order"`         // default byte order for points
		Area         string            `profile:"area"`          // default register area for points
		Base         int64             `profile:"base"`          // 1 if the vendor's register table counts from 1
		MaxRegisters int64             `profile:"max_registers"` // maximum registers in one request
		Gap          int64             `profile:"gap"`           // unused registers that may be read to save a request
		NoValue      map[string]string `profile:"no_value"`      // default "no value" marker for each format
	}
	// pointKeys are those of a point.
	pointKeys struct {
		Register string   `profile:"register,required"`
		NoValue  []string `profile:"no_value"` // raw values that mean "no value"
		Area     string   `profile:"area"`
		Format   string   `profile:"format"`
		Order    string   `profile:"order"`
		Length   int64    `profile:"length"` // length of a string, in registers
		Bit      int64    `profile:"bit"`    // bit number; 0 is the least significant
	}
	// tableKeys are those of blocks of registers that repeat: channels, phases, inverters.
	tableKeys struct {
		Count  int64  `profile:"count,required"`
		Stride int64  `profile:"stride,required"`
		Row    string `profile:"row"` // name of a row; # stands for its number, counted from 1
	}
)

// layout is the driver's parsed data for a profile, stored in Profile.Driver.
type layout struct {
	maxRegisters, gap int
	hint              string // appended to the error of a device that refuses every register
	points            []*point
	tables            []tableLayout
	schemas           []*model.Schema // row schema of each table
}

type tableLayout struct {
	name, title   string
	count, stride int
	row, label    string
	columns       []*point
}

// point is the location and format of a value.
type point struct {
	*profiles.Point
	area    area
	first   int
	count   int // number of registers, or 1 for a bit
	format  format
	order   string
	bit     int
	markers [][]byte // register contents, in big-endian order, that mean "no value"
}

const maxRows = 1000

// Check parses and validates the Modbus keys of a profile.
func Check(p *profiles.Profile) {
	o := optionKeys{Order: orderBig, Area: "holding", MaxRegisters: maxReadRegisters, Gap: 8}
	if !p.Options.Decode(&o) {
		return
	}
	if o.MaxRegisters < 1 || o.MaxRegisters > maxReadRegisters {
		p.Options.Fault("max_registers", "write 1 to 125", "one request cannot read %d registers", o.MaxRegisters)
	}
	if o.Base != 0 && o.Base != 1 {
		p.Options.Fault("base", "write 0 or 1", "base is the number of the first register, and must be 0 or 1")
	}
	if o.Gap < 0 || o.Gap > maxReadRegisters {
		p.Options.Fault("gap", "write 0 to 125", "gap must be 0 to 125 registers")
	}
	for name, text := range o.NoValue {
		if _, ok := formats[name].marker(text); !ok {
			p.Options.Fault("no_value", "write FORMAT: MARKER, like int32: 0x80000000", "%.40q is not a value of a format %.40q", text, name)
		}
	}
	l := &layout{maxRegisters: int(o.MaxRegisters), gap: int(o.Gap)}
	for i := range p.Points {
		l.points = append(l.points, checkPoint(&p.Points[i], &o, 0))
	}
	for i := range p.Tables {
		l.tables = append(l.tables, checkTable(&p.Tables[i], &o))
		l.schemas = append(l.schemas, nil)
	}
	for i := range p.Tables {
		l.schemas[i] = p.Tables[i].Schema(Kind)
	}
	l.hintAtReferences(p, &o)
	p.Driver = l
}

// hintAtReferences warns of registers that look like the reference numbers of many manuals, where 40001
// is holding register 0. They stay valid: SunSpec, for one, really starts at address 40000.
func (l *layout) hintAtReferences(p *profiles.Profile, o *optionKeys) {
	points := slices.Clone(l.points)
	for i := range l.tables {
		points = append(points, l.tables[i].columns...)
	}
	for _, point := range points {
		number := point.first + int(o.Base)
		area, looksLike := map[int]string{1: "discrete", 3: "input", 4: "holding"}[number/10000]
		wrongArea := number/10000 == 1 && !point.area.bits
		if !looksLike || number%10000 == 0 || wrongArea {
			continue
		}
		remedy := fmt.Sprintf("if the manual uses reference numbers, write register: %d with area: %s", number%10000-1+int(o.Base), area)
		p.Hint(&point.Source, remedy, fmt.Sprintf("register %d is sent as address %d", number, point.first))
		if l.hint == "" {
			l.hint = fmt.Sprintf("; for %d, %s", number, remedy)
		}
	}
}

// parseRegister reads a decimal or hexadecimal register. Manuals pad with zeros, and never mean octal.
func parseRegister(text string) (int64, error) {
	if number, err := strconv.ParseInt(text, 10, 32); err == nil {
		return number, nil
	}
	return strconv.ParseInt(text, 0, 32)
}

func (p *point) checkMarkers(texts []string, o *optionKeys) {
	if defaultMarker, given := o.NoValue[p.format.name]; given && !p.Source.Has("no_value") {
		texts = []string{defaultMarker}
	}
	for _, text := range texts {
		marker, ok := p.format.marker(text)
		if !ok || p.area.bits {
			p.Source.Fault("no_value", "write a raw number that the format can hold, like 0x8000 or -32768", "%.40q is not a value of the format %s", text, p.format.name)
		}
		p.markers = append(p.markers, marker)
	}
}

func checkTable(t *profiles.Table, o *optionKeys) tableLayout {
	k := tableKeys{Row: "#"}
	t.Source.Decode(&k)
	if k.Count < 1 || k.Count > maxRows {
		t.Source.Fault("count", "write 1 to 1000", "a table cannot have %d rows", k.Count)
		k.Count = 1
	}
	if k.Stride < 1 || k.Stride > math.MaxUint16 {
		t.Source.Fault("stride", "write the number of registers from the start of one row to the next, 1 to 65535", "the stride %d is out of range", k.Stride)
	}
	if first := strings.ReplaceAll(k.Row, "#", "1"); first == k.Row || model.CheckSegment(first) != nil {
		t.Source.Fault("row", "write letters and digits with a # for the number, like phase-#", "%.40q cannot be the name of a row", k.Row)
	}
	l := tableLayout{name: t.Name, title: t.Title, count: int(k.Count), stride: int(k.Stride), row: k.Row, label: t.Label}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Writable {
			c.Source.Fault("writable", "leave it out, or define it as a separate point", "columns of tables cannot be written")
		}
		l.columns = append(l.columns, checkPoint(c, o, (l.count-1)*l.stride))
	}
	return l
}

// checkPoint parses a point or column. lastRowOffset is the distance from it to the table's last row.
func checkPoint(p *profiles.Point, o *optionKeys, lastRowOffset int) *point {
	k := pointKeys{Area: o.Area, Order: o.Order, Bit: -1}
	if !p.Source.Decode(&k) {
		return &point{Point: p}
	}
	a, known := areas[k.Area]
	if !known {
		p.Source.Fault("area", "write coil, discrete, holding or input", "there is no area %.40q", k.Area)
	}
	register, err := parseRegister(k.Register)
	if err != nil {
		p.Source.Fault("register", "write a whole number", "%.80q is not a register number", k.Register)
	}
	f := checkFormat(p, &k, a)
	l := &point{Point: p, area: a, first: int(register - o.Base), count: max(1, f.registers), format: f, order: k.Order, bit: int(k.Bit)}
	if f.name == "string" {
		l.count = int(k.Length)
	}
	if register-o.Base < 0 || l.first+lastRowOffset+l.count-1 > math.MaxUint16 {
		p.Source.Fault("register", "write 0 to 65535, and begin with 1 where options say base: 1; the reference number 400001 is holding register 0",
			"register %d is outside of what there is", register)
	}
	l.checkMarkers(k.NoValue, o)
	if !slices.Contains(orders, k.Order) {
		p.Source.Fault("order", yamlfile.DidYouMean(k.Order, orders), "there is no order %.40q", k.Order)
	}
	bitOfRegister := f.name == "bit" && !a.bits
	readOnly := !a.writable || f.name == "string" || bitOfRegister
	if p.Writable && readOnly {
		p.Source.Fault("writable", "leave it out", "this cannot be written: only coils and numbers in holding registers are writable")
	}
	if p.Rate {
		p.Source.Fault("rate", "leave it out", "this driver makes no rates")
	}
	return l
}

func checkFormat(p *profiles.Point, k *pointKeys, a area) format {
	switch {
	case k.Format == "" && (a.bits || k.Bit >= 0):
		k.Format = "bit"
	case k.Format == "":
		k.Format = "uint16"
	}
	f, known := formats[k.Format]
	if !known {
		names := make([]string, 0, len(formats))
		for name := range formats {
			names = append(names, name)
		}
		slices.Sort(names)
		p.Source.Fault("format", yamlfile.DidYouMean(k.Format, names), "there is no format %.40q", k.Format)
		return f
	}
	bitOfRegister := f.name == "bit" && !a.bits
	switch {
	case a.bits && f.name != "bit":
		p.Source.Fault("format", "leave it out", "a %s is a bit", a.name)
	case bitOfRegister && (k.Bit < 0 || k.Bit > 15):
		p.Source.Fault("bit", "write 0 (the least significant) to 15", "a bit of a register needs its number")
	case f.name == "string" && (k.Length < 1 || k.Length > maxReadRegisters):
		p.Source.Fault("length", "write its length in registers, 1 to 125", "a string needs its length")
	case f.name != "string" && k.Length != 0:
		p.Source.Fault("length", "leave it out", "only strings have a length")
	}
	if p.Type == model.TypeNone {
		p.Type = f.typ
	}
	isText := p.Type == model.TypeString && p.Values == nil
	bitButNotBool := f.name == "bit" && p.Values == nil && p.Type != model.TypeBool
	if isText != (f.name == "string") || bitButNotBool {
		p.Source.Fault("type", "leave type out", "a %s cannot be a %s", f.name, strings.ToLower(p.Type.String()))
	}
	return f
}
