package snmp

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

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
var placeholder = lazyregexp.New(`(?i)^([-0 .]*|n/?a|none|null|unknown|not (available|specified|set|applicable)|default string|to be filled.*|system (serial number|product name))$`)

// nameplateField returns the index of the nameplate variable that a point is a source for, or -1. A
// point with such a name stays an ordinary point unless it is a read-only string.
func nameplateField(p *profiles.Point) int {
	for i := range nameplate {
		if p.Name == nameplate[i].Name && p.Type == model.TypeString && !p.Writable {
			return i
		}
	}
	return -1
}

// pointOperatingSystem is the last resort for software_version, because the operating system of an
// appliance is not its application software.
const pointOperatingSystem = "operating_system"

// platePlan lists the sources of one nameplate variable.
type platePlan struct {
	field      int   // index in nameplate
	variable   int   // index in the schema
	points     []int // indexes in the plan's points, the best profile's first
	lastResort []int // like points, but tried only after the chassis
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
		for at, pt := range pl.points {
			if nameplateField(pt.declared) == i {
				plate.points = append(plate.points, at)
			} else if field.Name == "software_version" && pt.declared.Name == pointOperatingSystem {
				plate.lastResort = append(plate.lastResort, at)
			}
		}
		pl.nameplate = append(pl.nameplate, plate)
	}
}

// plateState is the last reading of the nameplate's objects, which are read as rarely as static columns.
type plateState struct {
	answers []reading                // for the plan's plateObjects
	chassis *[len(nameplate)]reading // nil until it is needed
	at      time.Time
	epoch   epoch
}

// refreshNameplate reads the objects of the nameplate's points if that is due, or if one has failed.
func (d *device) refreshNameplate(ctx context.Context, p *plan) error {
	s, now := &d.plate, d.session.now()
	if s.at.IsZero() || s.epoch != d.epoch() || now.Sub(s.at) >= staticFor {
		*s = plateState{}
	} else if !slices.ContainsFunc(s.answers, func(r reading) bool { return r.form == broken }) {
		return nil
	}

	answers := make([]reading, len(p.plateObjects))
	if err := d.session.get(ctx, p.plateObjects, answers); err != nil {
		return err
	}
	s.answers = answers
	if s.at.IsZero() {
		s.at, s.epoch = now, d.epoch()
	}
	return nil
}

// answersFor returns the answers that a point's from indexes refer to.
func (d *device) answersFor(p *point) []reading {
	if p.onNameplate {
		return d.plate.answers
	}
	return d.answers
}

// nameplate returns the model, serial number and version: each from the first point that has one,
// or else from the chassis.
func (d *device) nameplate(ctx context.Context, p *plan) (batch []devices.Update, err error) {
	batch = make([]devices.Update, len(p.nameplate))
	for i, plate := range p.nameplate {
		u := &batch[i]
		*u = devices.Update{Variable: plate.variable, Quality: qualityUnsupported, Source: model.TimeOf(d.plate.at)}
		fromPoint := func(n int) bool { return setIfMeaningful(u, d.current[n].Value, d.current[n].Quality) }
		if slices.ContainsFunc(plate.points, fromPoint) {
			continue
		}

		if d.plate.chassis == nil && len(d.tables) == 0 { // the agent may support nothing but GET
			d.plate.chassis = new([len(nameplate)]reading)
		} else if d.plate.chassis == nil {
			if d.plate.chassis, err = readChassis(ctx, d.session); err != nil {
				return nil, err
			}
		}
		text := &point{object: &object{as: asText}, declared: &profiles.Point{Name: nameplate[plate.field].Name, Type: model.TypeString}}
		if v, q := d.texts.convert(text, d.plate.chassis[plate.field]); setIfMeaningful(u, v, q) {
			continue
		}
		for _, n := range plate.lastResort {
			fromPoint(n)
		}
	}
	return batch, nil
}

// setIfMeaningful puts a text into an update unless it is a placeholder, and reports whether it did.
// If the source failed, the update gets its quality, because the device may well have the value.
func setIfMeaningful(u *devices.Update, v model.Value, q model.Quality) bool {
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
