package mqtt

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// Discovery keeps arrays and quoted numbers as text. For Tasmota and Shelly, each number in such a field
// also gets a derived variable. It is read-only, and takes neither a name nor a place from any field.
const (
	// derivedPrefix begins the description of a derived variable, before its field's pointer and its key.
	derivedPrefix = "The number at /"
	// maxDerivedBytes is what maxFields with the longest names leave of model.MaxSchemaBytes.
	maxDerivedBytes = 5500
	// derivedOverhead is what a variable adds to a schema beside its name and description.
	derivedOverhead = 20
	// maxElements leaves out raw data, such as the timings of an infrared signal.
	maxElements = 16
)

// number is a number within a field. Its key is an index, "number" or "seconds".
type number struct {
	key   string
	value model.Value // no value for null
}

func isDerived(v model.Variable) bool { return strings.HasPrefix(v.Description, derivedPrefix) }

// sourceOf returns the field that a derived variable's pointer is in.
func sourceOf(pointer string) string { return pointer[:max(0, strings.LastIndexByte(pointer, '/'))] }

// tasmotaDuration is days, hours, minutes and seconds, as in 2T03:04:05.
var tasmotaDuration = regexp.MustCompile(`^(\d{1,5})T(\d\d):(\d\d):(\d\d)$`)

// numbersIn returns the numbers of a field that its own variable cannot show as numbers.
func (d *discovered) numbersIn(f *jsonField, own model.Type) []number {
	switch d.firmware.(type) {
	case tasmota, firstShelly, shelly:
	default:
		return nil
	}
	if f.value.Type() == model.TypeString && bytes.HasPrefix(f.text, []byte("[")) {
		return elementsOf(f.text)
	}
	if own != model.TypeString {
		return nil
	}

	if parts := tasmotaDuration.FindSubmatch(f.text); parts != nil {
		var seconds float64
		for i, scale := range []float64{86400, 3600, 60, 1} {
			count, _ := strconv.Atoi(string(parts[i+1])) // it has only digits
			seconds += scale * float64(count)
		}
		return []number{{"seconds", model.Float64(seconds)}}
	}

	field := string(f.pointer)
	isMeasured := d.firmware.unit(field, d.fields) != "" && !d.firmware.controls(field)
	if value := scalarOf(string(f.text)); isMeasured && value.Type() == model.TypeFloat64 {
		return []number{{"number", value}}
	}
	return nil
}

// elementsOf returns the elements of a short array of numbers and nulls, and nothing for any other text.
func elementsOf(text []byte) (numbers []number) {
	var elements []*float64
	err := json.Unmarshal(text, &elements)
	if err != nil || len(elements) > maxElements {
		return nil
	}
	for i, element := range elements {
		numbers = append(numbers, number{key: strconv.Itoa(i)})
		if element != nil {
			numbers[i].value = model.Float64(*element)
		}
	}
	return numbers
}

// derive adds the derived variables of the message to the batch, and withdraws those that it has replaced.
func (d *discovered) derive() {
	given := map[int]bool{}
	for i := range d.fields {
		f := &d.fields[i]
		own := d.index[string(f.pointer)]
		if own == 0 || f.whole {
			continue
		}
		for _, n := range d.numbersIn(f, d.variables[own].Type) {
			if n.value.IsNone() {
				continue
			}
			if at := d.derivedVariable(string(f.pointer) + "/" + n.key); at > 0 {
				given[at] = true
				d.batch = append(d.batch, devices.Update{Variable: at, Value: n.value})
			}
		}
	}

	for i, v := range d.variables {
		if !isDerived(v) || given[i] {
			continue
		}
		source := sourceOf(d.pointerOf(i)) + "/"
		replaces := func(f jsonField) bool {
			field := string(f.pointer) + "/"
			return f.whole || strings.HasPrefix(source, field) || strings.HasPrefix(field, source)
		}
		if slices.ContainsFunc(d.fields, replaces) {
			d.withdraw(i)
		}
	}
}

// withdraw ends a variable's value, since the message shows that the device no longer has it.
func (d *discovered) withdraw(variable int) {
	isInBatch := slices.ContainsFunc(d.batch, func(u devices.Update) bool { return u.Variable == variable })
	if !isInBatch && d.last[variable].Quality != mapping.Unsupported {
		d.batch = append(d.batch, devices.Update{Variable: variable, Quality: mapping.Unsupported})
	}
}

// derivedVariable returns the variable of a number, adding it if need be, or 0 if there is no space.
func (d *discovered) derivedVariable(pointer string) int {
	description := derivedPrefix + pointer
	if at := slices.IndexFunc(d.variables, func(v model.Variable) bool { return v.Description == description }); at > 0 {
		return at
	}

	added := model.Variable{Name: freeName(pointer, d.variables), Type: model.TypeFloat64, Description: description}
	if strings.HasSuffix(pointer, "/seconds") {
		added.Unit = "s"
	}
	size := 0
	for _, v := range append(slices.Clip(d.variables), added) {
		if isDerived(v) {
			size += len(v.Name) + len(v.Description) + derivedOverhead
		}
	}
	if size > maxDerivedBytes {
		return 0
	}
	return d.addVariable(added)
}
