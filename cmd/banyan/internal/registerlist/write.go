package registerlist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"banyan/devices"
	"banyan/devices/modbus"

	"golang.org/x/text/unicode/norm"
)

// takenNames returns the names of a modbus device's own settings, variables and functions.
func takenNames() (names []string) {
	schema := devices.Complete(modbus.Driver{}.Schema())
	for _, s := range schema.Settings {
		names = append(names, s.Name)
	}
	for _, v := range schema.Variables {
		names = append(names, v.Name)
	}
	for _, f := range schema.Functions {
		names = append(names, f.Name)
	}
	return names
}

// ProfileName derives a profile's name from that of its file.
func ProfileName(file string) string {
	return cmp.Or(strings.ReplaceAll(snakeCase(file), "_", "-"), "registers")
}

// snakeCase keeps the ASCII letters and digits of a text, at most 60.
func snakeCase(text string) string {
	name := strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)):
			return unicode.ToLower(r)
		}
		return ' '
	}, norm.NFD.String(strings.ReplaceAll(text, "ß", "ss")))), "_")
	return strings.TrimSuffix(name[:min(len(name), 60)], "_")
}

// nameOf derives a point's name from its title. If the name is taken, it appends the register number.
func nameOf(p *point, taken []string) string {
	name := snakeCase(p.title)
	if name == "" || name[0] <= '9' {
		name = "register_" + cmp.Or(name, fmt.Sprint(p.number))
	}
	for base, n := name, 1; slices.Contains(taken, name); n++ {
		name = fmt.Sprintf("%s_%d", base, p.number)
		if n > 1 {
			name += fmt.Sprint("_", n)
		}
	}
	return name
}

// write returns the profile as YAML. It has wire addresses, whatever numbering the list uses.
func write(title string, points []*point) string {
	if len(points) == 0 {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "kind: modbus\ntitle: %.80q\npoints:\n", title)
	for _, p := range points {
		keys := []string{fmt.Sprint("register: ", p.address), "area: " + p.area, "format: " + p.format}
		add := func(given bool, format string, args ...any) {
			if given {
				keys = append(keys, fmt.Sprintf(format, args...))
			}
		}
		description := p.title
		if p.description != "" && p.description != p.title {
			description += ": " + p.description
		}
		add(p.order != "", "order: %s", p.order)
		add(p.format == "string", "length: %d", p.registers)
		add(p.bit >= 0, "bit: %d", p.bit)
		add(p.scale != 1, "scale: %v", p.scale)
		add(p.offset != 0, "offset: %v", p.offset)
		add(p.unit != "", "unit: %.16q", p.unit)
		add(p.values != "", "values: {%s}", p.values)
		add(p.writable, "writable: true")
		add(description != "", "description: %.200q", description)
		fmt.Fprintf(&out, "  %s: {%s}\n", p.name, strings.Join(keys, ", "))
	}
	return out.String()
}
