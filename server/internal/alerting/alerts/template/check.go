package template

import (
	"slices"
	"strings"
)

// OfCheck returns the template of a check, which names the device, and the part unless it is the device.
func OfCheck(name, message string, names []string, ofDevice bool) Template {
	t, err := Parse(message, names)
	if err != nil || message == "" { // a mistake in a profile must not cost the alert
		t = Template{name + " is ", "measure", " ", "unit", ""}
	}
	named := func(placeholder string) bool { return slices.Contains(t[min(1, len(t)):], placeholder) }

	namesPart := named("label") || named("name") || named("path")
	if !ofDevice && !namesPart {
		t = append(Template{"", "label", ": " + t[0]}, t[1:]...)
	}

	labelIsDevice := ofDevice && named("label")
	if !named("device") && !named("path") && !labelIsDevice {
		t = append(Template{"", "device", ": " + t[0]}, t[1:]...)
	}
	return t
}

// WithoutRepeat drops the words before a placeholder with which its text begins anyway: "port {label}"
// must not become "port Port 7".
func (t Template) WithoutRepeat(placeholder, text string) Template {
	t = slices.Clone(t)
	for i := 1; i < len(t); i += 2 {
		if t[i] == placeholder {
			t[i-1] = trimOverlap(t[i-1], text)
		}
	}
	return t
}

// trimOverlap removes the longest run of whole words that ends literal and begins text.
func trimOverlap(literal, text string) string {
	text = strings.ToLower(text) + " "
	for at := range len(literal) {
		words := strings.ToLower(literal[at:])
		whole := (at == 0 || literal[at-1] == ' ') && strings.HasSuffix(words, " ")
		if whole && words != " " && strings.HasPrefix(text, words) {
			return literal[:at]
		}
	}
	return literal
}

// Details renders the details of a check's message, like " (12 min left, 80 % charge)". It leaves out
// each that has a placeholder without a value.
func Details(details string, names []string, lookup func(name string) string) string {
	var known []string
	for detail := range strings.SplitSeq(details, ",") {
		t, err := Parse(detail, names)
		if err != nil {
			continue
		}

		complete := true
		text := t.Render(func(name string) string {
			value := lookup(name)
			complete = complete && value != ""
			return value
		})
		if complete && text != "" {
			known = append(known, text)
		}
	}

	if len(known) == 0 {
		return ""
	}
	return " (" + strings.Join(known, ", ") + ")"
}
