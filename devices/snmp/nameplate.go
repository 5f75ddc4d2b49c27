package snmp

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/profiles"
)

const oidEntity oid = ".1.3.6.1.2.1.47.1.1.1.1" // entPhysicalEntry

// nameplate lists the variables that identify every device, each with its column of ENTITY-MIB.
var nameplate = [...]struct {
	model.Variable
	column oid
}{
	{model.Variable{Name: "model", Type: model.TypeString, Description: "Model of the device."}, oidEntity + ".13"},
	{model.Variable{Name: "serial_number", Type: model.TypeString, Description: "Serial number of the device."}, oidEntity + ".11"},
	{model.Variable{Name: "software_version", Type: model.TypeString, Description: "Version of its operating system or firmware."}, oidEntity + ".10"},
}

// placeholder matches what devices send in place of a text that they do not have.
var placeholder = regexp.MustCompile(`(?i)^([-0 .]*|n/?a|none|null|unknown|not (available|specified|set|applicable)|default string|to be filled.*|system (serial number|product name))$`)

// nameplateField returns the index in nameplate for which a point is a source, or -1. A point of such
// a name that is not a read-only text stays an ordinary point.
func nameplateField(p *profiles.Point) int {
	for i := range nameplate {
		if p.Name == nameplate[i].Name && p.Type == model.TypeString && !p.Writable {
			return i
		}
	}
	return -1
}

// addNameplate finds or adds the nameplate's variables. merged has the points that are shown.
func (pl *plan) addNameplate(merged *profiles.Profile) {
	for i, field := range nameplate {
		shown, taken := merged.Point(field.Name)
		if taken && nameplateField(shown) < 0 {
			continue
		}
		if !taken {
			pl.schema.Variables = append(pl.schema.Variables, field.Variable)
		}

		plate := platePlan{field: i, variable: pl.schema.VariableIndex(field.Name)}
		for at := range pl.points {
			if pt := &pl.points[at]; nameplateField(pt.declared) == i {
				pt.onNameplate, plate.points = true, append(plate.points, at)
			}
		}
		pl.nameplate = append(pl.nameplate, plate)
	}
}

// platePlan is where one variable of the nameplate comes from.
type platePlan struct {
	field    int   // index in nameplate
	variable int   // index in the schema
	points   []int // indexes in the plan's points, the best profile's first
}

// nameplate returns the model, serial number and version: each from the first point that has one,
// or else from the chassis.
func (d *device) nameplate(ctx context.Context, p *plan, at model.Time) ([]devices.Update, error) {
	batch := make([]devices.Update, len(p.nameplate))
	for i, plate := range p.nameplate {
		u := &batch[i]
		*u = devices.Update{Variable: plate.variable, Quality: qualityUnsupported, Source: at}
		if slices.ContainsFunc(plate.points, func(n int) bool { return offer(u, d.current[n].Value, d.current[n].Quality) }) {
			continue
		}

		if err := d.chassis.refresh(ctx, d.session, d.epoch()); err != nil {
			return nil, err
		}
		text := &point{object: &object{as: asText}, declared: &profiles.Point{Type: model.TypeString}}
		if v, q := text.convert(d.charset.decode(text, d.chassis.fields[plate.field])); offer(u, v, q) {
			u.Source = model.TimeOf(d.chassis.at)
		}
	}
	return batch, nil
}

// offer puts a text into an update unless it is a placeholder, and reports whether it has. A source
// that fails leaves its quality, because the device may well have the value.
func offer(u *devices.Update, v model.Value, q model.Quality) bool {
	if q.Level == model.Bad {
		if q != qualityUnsupported {
			u.Quality = q
		}
		return false
	}

	text := strings.Trim(v.Text(), " \t\r\n\x00")
	if placeholder.MatchString(text) {
		return false
	}
	u.Value, u.Quality = model.String(text), q
	return true
}

// chassis is what ENTITY-MIB says about the device as a whole. It is read as rarely as a static column.
type chassis struct {
	fields [len(nameplate)]reading
	at     time.Time
	epoch  epoch
}

func (c *chassis) refresh(ctx context.Context, s *session, e epoch) error {
	if !c.at.IsZero() && c.epoch == e && s.now().Sub(c.at) < staticFor {
		return nil
	}
	var search chassisSearch
	errs, err := s.walkColumns(ctx, []oid{oidEntity + ".5", oidEntity + ".4"}, "", &search)
	if err != nil {
		return err
	}

	var fields [len(nameplate)]reading
	var list []oid
	switch index := search.result(); {
	case search.chassis == "" && errs != nil:
		for i := range fields {
			fields[i].form = broken
		}
	case index != "":
		for _, field := range nameplate {
			list = append(list, field.column+oid("."+index))
		}
	}
	if err := s.get(ctx, list, fields[:]); err != nil {
		return err
	}
	*c = chassis{fields: fields, at: s.now(), epoch: e}
	return nil
}

// Values of entPhysicalClass. Those above classChassis are parts.
const (
	classChassis = 3
	classStack   = 11
)

// chassisSearch walks entPhysicalClass and entPhysicalContainedIn up to the first chassis.
type chassisSearch struct {
	chassis string
	roots   []string // the rows that nothing contains
	parts   []string // the rows that are known not to be a whole device
	seen    int
}

func (*chassisSearch) stamp(reading, time.Time) {}

func (c *chassisSearch) take(column int, index string, r reading) bool {
	switch {
	case c.chassis != "" || !r.numeric():
	case column == 0 && r.number == classChassis:
		c.chassis = strings.Clone(index)
	case column == 0 && r.number > classChassis && r.number != classStack:
		c.parts = append(c.parts, index)
	case column == 1 && r.number == 0:
		c.roots = append(c.roots, index)
	}
	c.seen++
	return c.chassis == "" && c.seen < maxRowsLimit
}

// result returns the index of the first chassis, or else of the one row that contains all others.
func (c *chassisSearch) result() string {
	if c.chassis == "" && len(c.roots) == 1 && !slices.Contains(c.parts, c.roots[0]) {
		return c.roots[0]
	}
	return c.chassis
}
