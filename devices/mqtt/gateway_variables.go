package mqtt

import (
	"slices"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// convert makes the batch of the fields.
func (d *discovered) convert() (result outcome) {
	d.batch = d.batch[:0]
	for i := range d.fields {
		f := &d.fields[i]
		at := d.variableOf(f)
		if at == 0 {
			if !f.value.IsNone() {
				result = leftOut
			}
			continue
		}
		d.settleType(at, f.value)
		u := devices.Update{Variable: at}
		if u.Value, u.Quality = f.as(d.variables[at].Type); u.Quality == qualityUnreadable {
			if number, is := mapping.Padded(d.to, string(f.text)); is {
				f.value = asFloat(model.Int64(number), string(f.text))
				u.Value, u.Quality = f.as(d.variables[at].Type)
			}
		}
		if u.Quality == qualityUnreadable {
			result = max(result, refused)
		}
		d.batch = append(d.batch, u)
	}

	if d.firmware != nil {
		d.interpret()
	}
	clear(d.fields) // they point into the payload
	return result
}

// variableOf returns the variable of a field, adding it if need be, or 0 if it cannot have one.
func (d *discovered) variableOf(f *jsonField) int {
	at := d.whole
	if !f.whole {
		at = d.index[string(f.pointer)]
	}
	if at > 0 || f.value.IsNone() || len(d.variables) > maxFields || len(f.pointer) > maxNameBytes {
		return at
	}
	at = len(d.variables)
	v := model.Variable{Type: f.value.Type(), Description: wholePayload}
	if d.topic != "" {
		v.Writable = true
		v.Right = model.RightConfigure
	}
	name := "value"
	if f.whole {
		d.whole = at
		d.nesting.Add("", at)
	} else {
		name = string(f.pointer)
		d.index[name], v.Description = at, "/"+name
		d.nesting.Add(v.Description, at)
	}
	taken := func(other model.Variable) bool { return other.Name == v.Name }
	v.Name = plainName(name)
	for round := 0; round == 0 && !legible(name) || slices.ContainsFunc(d.variables, taken); round++ {
		v.Name = hashedName(name, round)
	}
	d.variables, d.last = append(d.variables, v), append(d.last, devices.Update{})
	d.reports = append(d.reports, 0)
	return at
}
