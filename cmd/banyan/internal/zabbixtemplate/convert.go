// Package zabbixtemplate converts Zabbix's exports of SNMP and agent templates into device profiles
// with checks. What has no counterpart with the same meaning is left out, with a note. The package
// reads no files and contacts no node.
package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/yamlfile"
)

// maxTemplates bounds the work for a file, in which each template may link all the others.
const maxTemplates = 200

// Options are what an export does not tell.
type Options struct {
	// Name replaces the name of the profile, for a file with one template.
	Name string
	// Macros are values for "{$NAME}" that go before the template's, and patterns for the global
	// regular expressions "@NAME".
	Macros map[string]string
	// Secrets are macros, as "{$NAME}", that are secret although the template does not say so.
	Secrets []string
	// Disabled also converts the items and discovery rules that the template disables.
	Disabled bool
	// OID translates a name from a MIB module. It may be nil.
	OID func(name string) (string, error)
	// Check validates a profile, which is left out if that fails.
	Check func(name string, source []byte) error
}

// Note tells of something that was left out, or that works differently.
type Note struct {
	Line int
	Text string
}

// Profile is a converted template.
type Profile struct {
	Name, Kind string
	Source     string
}

// Result is the outcome of a conversion.
type Result struct {
	Profiles []Profile
	Notes    []Note // in the order of the file
}

type converter struct {
	Options
	Result
	export *node
	noted  map[Note]bool
	names  names
	given  map[string]bool // the names of the macros and global regular expressions that were looked up
}

// Convert converts an export. An error means that the file is malformed, and has the position.
func Convert(file string, source []byte, o Options) (*Result, error) {
	export, err := parseExport(file, source)
	if err != nil {
		return nil, err
	}
	templates := export.list("templates")
	validName := model.CheckName(o.Name) == nil && len(o.Name) <= maxName
	switch {
	case len(templates) > maxTemplates:
		r := yamlfile.Reader{File: file}
		r.Add(yamlfile.Mark{Line: templates[maxTemplates].line, Column: 1}, "export fewer at a time", "the file has more than %d templates", maxTemplates)
		return nil, r.Err()
	case o.Name != "" && (len(templates) > 1 || !validName):
		return nil, model.Errorf(model.KindInvalid, "a name is for a file with one template, and has up to %d letters, digits, _ and -", maxName)
	}
	if err := checkSecrets(o.Secrets); err != nil {
		return nil, err
	}
	c := &converter{Options: o, export: export, noted: map[Note]bool{}, names: names{}, given: map[string]bool{}}
	for _, n := range templates {
		c.convertTemplate(n, templates)
	}
	for _, n := range export.list("triggers") {
		if !n.reported && !n.child("expression").handled() {
			c.refuse(n, "trigger", errors.New("it uses items of no template in this file, or of several"))
		}
	}
	for _, text := range slices.Sorted(maps.Keys(o.Macros)) {
		if m, _ := macroOf(text); !c.given[cmp.Or(m.name, text)] {
			c.note(export, "--macro %.80s has no effect: nothing that was converted uses it", text)
		}
	}
	for _, text := range o.Secrets {
		if m, _ := macroOf(text); !c.given[m.name] {
			c.note(export, "--secret-macro %.80s has no effect: nothing that was converted uses it", text)
		}
	}
	c.noteRest()
	slices.SortStableFunc(c.Notes, func(a, b Note) int { return cmp.Compare(a.Line, b.Line) })
	return &c.Result, nil
}

// handled reports whether a trigger's expression was given to a template.
func (n *node) handled() bool { return n != nil && n.reported }

func (c *converter) note(at *node, format string, args ...any) {
	n := Note{at.line, printable(fmt.Sprintf(format, args...))}
	if !c.noted[n] {
		c.noted[n], c.Notes = true, append(c.Notes, n)
	}
}

// title names an element in a note.
func title(n *node, what string) string {
	return fmt.Sprintf("%s %.200q", what, cmp.Or(n.get("key"), n.get("name")))
}

func (c *converter) refuse(n *node, what string, why error) {
	n.reported = true
	c.note(n, "%s is not converted: %v", title(n, what), why)
}

func (c *converter) remark(n *node, what, format string, args ...any) {
	c.note(n, "%s: %s", title(n, what), fmt.Sprintf(format, args...))
}

// noteRest reports all that the conversion has not looked at, so that nothing is dropped silently,
// whatever a later Zabbix adds to its format.
func (c *converter) noteRest() {
	counts, first := map[string]int{}, map[string]*node{}
	var visit func(*node)
	visit = func(n *node) {
		for _, child := range n.children {
			text := strings.TrimSpace(child.text)
			hasContent := len(child.children) > 0 || text != "" && text != "0"
			switch {
			case child.reported:
			case child.used:
				visit(child)
			case hasContent && !slices.Contains([]string{"uuid", "version", "date"}, child.name):
				counts[child.name]++
				first[child.name] = cmp.Or(first[child.name], child)
			}
		}
	}
	visit(c.export)
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		more := ""
		if counts[name] > 1 {
			more = fmt.Sprintf(", here and in %d more places", counts[name]-1)
		}
		c.note(first[name], "%.80q is left out%s: %s", name, more, cmp.Or(elsewhere[name], "a profile has no counterpart"))
	}
}

// elsewhere says where Banyan has what a profile lacks.
var elsewhere = map[string]string{
	"history": "history policies decide what is stored", "trends": "history policies decide what is stored",
	"description": "a variable is described by the name of its item",
	"hosts":       "create a device for each, with the profile", "host_prototypes": "profiles create no devices",
	"httptests": "use a device of the kind http", "manual_close": "the alert of a check ends when the check passes",
	"port": "it is part of the device's address", "snmp_community": "it is a setting of the device",
	"lifetime": "a row goes when the device no longer lists it",
}

// File returns the profiles as a settings file.
func (r *Result) File() []byte {
	var b strings.Builder
	b.WriteString("contexts:\n")
	for _, p := range r.Profiles {
		fmt.Fprintf(&b, "  /profiles/%s:\n    kind: device-profile\n    settings:\n      source: |\n", p.Name)
		for line := range strings.Lines(p.Source) {
			b.WriteString("        " + line)
		}
	}
	return []byte(b.String())
}
