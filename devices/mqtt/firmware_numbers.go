package mqtt

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// Discovery stores arrays and quoted numbers as text. For Tasmota and Shelly, each number in such a field
// also gets a derived variable. Derived variables are read-only. They do not count towards maxFields,
// and give up their name if a real field needs it.
const (
	// derivedPrefix begins the description of a derived variable, before its field's pointer and its key.
	derivedPrefix = "The number at /"
	// maxDerivedBytes is the part of model.MaxSchemaBytes that is still free after maxFields fields with
	// the longest names.
	maxDerivedBytes = 5500
	// derivedOverhead is what a variable adds to a schema beside its name and description.
	derivedOverhead = 20
	// maxElements leaves out raw data, such as the timings of an infrared signal.
	maxElements = 16
)

// number is a number within a field. Its key is "number", "seconds", or a pointer that begins with an index.
type number struct {
	key   string
	value model.Value // no value for null
}

func isDerived(v model.Variable) bool { return strings.HasPrefix(v.Description, derivedPrefix) }

// sourceOf returns the field that a derived variable comes from, and its key within that.
func (d *discovered) sourceOf(variable int) (field, key string) {
	pointer := d.pointerOf(variable)
	for end := len(pointer); end > 0; {
		end = max(0, strings.LastIndexByte(pointer[:end], '/'))
		if d.index[pointer[:end]] > 0 {
			return pointer[:end], pointer[end+1:]
		}
	}
	return pointer, ""
}

// fieldOf is pointerOf in the form used to look up a unit. For a derived variable it omits array indexes
// and the suffix "number" or "seconds".
func (d *discovered) fieldOf(variable int) string {
	if !isDerived(d.variables[variable]) {
		return d.pointerOf(variable)
	}
	field, key := d.sourceOf(variable)
	for _, step := range strings.Split(key, "/")[1:] {
		if withoutNumber(step) != "" {
			field += "/" + step
		}
	}
	return field
}

// tasmotaDuration is days, hours, minutes and seconds, as in 2T03:04:05.
var tasmotaDuration = regexp.MustCompile(`^(\d{1,5})T(\d\d):(\d\d):(\d\d)$`)

// numbersIn returns the numbers inside a field whose own variable is text: the elements of an array, a
// Tasmota duration, or a quoted number.
func (d *discovered) numbersIn(f *jsonField, own model.Type) []number {
	switch d.firmware.(type) {
	case tasmota, shellyGen1, shelly:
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

// elementsOf returns the numbers in a short array, and in the objects and arrays that it holds.
func elementsOf(text []byte) []number {
	var elements []any
	if err := json.Unmarshal(text, &elements); err != nil {
		return nil
	}
	return appendNumbers(nil, "", elements)
}

// appendNumbers appends the numbers at and below a key, which is empty or ends in a slash.
func appendNumbers(to []number, key string, content any) []number {
	switch c := content.(type) {
	case nil:
		return append(to, number{key: strings.TrimSuffix(key, "/")})
	case float64:
		return append(to, number{strings.TrimSuffix(key, "/"), model.Float64(c)})
	case []any:
		for i := 0; i < len(c) && len(c) <= maxElements; i++ {
			to = appendNumbers(to, key+strconv.Itoa(i)+"/", c[i])
		}
	case map[string]any:
		if c[shellyValidity] == false {
			return to
		}
		for _, name := range slices.Sorted(maps.Keys(c)) {
			if isPlainKey([]byte(name)) && len(key+name) <= maxNameBytes {
				to = appendNumbers(to, key+name+"/", c[name])
			}
		}
	}
	return to
}

// derive adds the message's derived values to the batch. It withdraws a derived value if the message has
// its source field but no longer that number.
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
		source, _ := d.sourceOf(i)
		source += "/"
		replaces := func(f jsonField) bool {
			field := string(f.pointer) + "/"
			return f.whole || strings.HasPrefix(source, field) || strings.HasPrefix(field, source)
		}
		if slices.ContainsFunc(d.fields, replaces) {
			d.withdraw(i)
		}
	}
}

// withdraw marks a variable as unsupported, because the message shows that the device no longer has it.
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
