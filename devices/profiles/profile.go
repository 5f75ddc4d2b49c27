package profiles

import (
	"slices"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// Profile describes one type of device. It is immutable after parsing.
type Profile struct {
	Name        string // of the file, without .yaml
	Kind        string // the device kind: snmp, modbus, mqtt, prometheus
	Title       string // display name of the device type
	Description string
	Match       Source // how the driver recognises a device of this type
	Options     Source // options for the whole device
	Health      Source // how the common health variables follow from points and tables; snmp only
	Points      []Point
	Tables      []Table
	Checks      []DeviceCheck     // the checks section, with the defaults of each name filled in
	Layout      Layout            // of the device's page
	Derived     []model.Variable  // what the driver's Check adds to the points; checks may name these too
	Hints       yamlfile.Problems // what is valid but probably not meant; the driver's Check adds them
	Shipped     bool              // built into the program
	SiteOnly    string            // why it must not be a stored profile, which other nodes can send; set by the driver's Check
	Driver      any               // the result of the driver's Check, for Open
}

// Point is one value that a device has.
type Point struct {
	Name        string
	Type        model.Type // of the converted value; TypeNone leaves it to the driver's Check, which must decide
	Unit        string
	Description string
	Scale       float64          // raw value times Scale plus Offset; 1 where none is given
	Offset      float64          // // see Scale
	Values      map[int64]string // names of the raw numbers; the value is then a string, unless Type says otherwise
	Writable    bool
	Right       model.Right // required to set it; operate by default
	Min, Max    *float64    // of the converted value; reads outside are uncertain, writes are refused
	Rate        bool        // the raw value is a counter; publish its increase per second
	Informative bool        // a state that never indicates a fault, so it needs no check
	Source      Source      // the protocol-specific keys, such as its address
	Driver      any         // the result of the driver's Check

	Pulse         bool          // a write triggers an action, and the value does not read back
	Pulses        []string      // the names in Values that behave like that
	ConfirmWithin time.Duration // how long the device may take to show a written value; 0 is the default
}

// Table describes a list of similar parts of a device. Each row becomes a context below it.
type Table struct {
	Name        string // segment of the folder below the device
	Title       string
	Description string
	Label       string // the column that gives a row its label; if empty, the driver decides
	Columns     []Point
	Source      Source
	Driver      any // the result of the driver's Check
}

// Point finds a point by its name.
func (p *Profile) Point(name string) (*Point, bool) { return find(p.Points, name) }

// Column finds a column by its name.
func (t *Table) Column(name string) (*Point, bool) { return find(t.Columns, name) }

func find(points []Point, name string) (*Point, bool) {
	for i := range points {
		if points[i].Name == name {
			return &points[i], true
		}
	}
	return nil, false
}

// Schema returns a copy of base with the profile's points appended to its variables. Drivers return
// it as a device's shape.
func (p *Profile) Schema(base *model.Schema) *model.Schema {
	shape := *base
	shape.Variables = append(shape.Variables[:len(shape.Variables):len(shape.Variables)], variables(p.Points)...)
	if p.Title != "" {
		shape.Description = p.Title
	}
	shape.Layout = p.Layout.Encoded()
	return &shape
}

// Schema returns the schema of a row, of the kind "KIND.TABLE". A driver should keep the result, so
// that all rows of all devices with this profile share one pointer.
func (t *Table) Schema(kind string) *model.Schema {
	description := t.Description
	if description == "" {
		description = t.Title
	}
	return &model.Schema{Kind: kind + "." + t.Name, Description: description, Variables: variables(t.Columns)}
}

func variables(points []Point) []model.Variable {
	list := make([]model.Variable, len(points))
	for i := range points {
		p := &points[i]
		list[i] = model.Variable{Name: p.Name, Type: p.Type, Unit: p.Unit, Description: p.Description, Writable: p.Writable, Right: p.Right, Rate: p.Rate}
	}
	return list
}

// Hint notes that something in a source is valid but probably a mistake. It is for a Check only.
func (p *Profile) Hint(s *Source, remedy, text string) {
	if s.reader != nil {
		p.Hints = append(p.Hints, yamlfile.Problem{File: s.reader.File, Line: s.at.Line, Column: s.at.Column, Text: s.what + ": " + text, Remedy: remedy})
	}
}

// Has reports whether the source gives a key, even if its value is an empty list.
func (s *Source) Has(key string) bool {
	return slices.ContainsFunc(s.all, func(e yamlfile.Entry) bool { return e.Name == key })
}
