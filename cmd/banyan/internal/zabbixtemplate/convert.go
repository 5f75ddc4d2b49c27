// Package zabbixtemplate converts Zabbix's exports of SNMP and agent templates into device profiles
// with checks. Anything without an exact counterpart is left out and reported in a note. The
// package reads no files and contacts no node.
//
// An export is parsed into a tree of nodes, and each template becomes one draft profile for its
// SNMP items and one for its agent items. Items become points, discovery rules become tables, and
// triggers become checks, whose expressions are translated to CEL. Each node records whether the
// conversion has read it, so that everything else can be reported at the end.
package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// maxTemplates bounds the work for a file, in which each template may link all the others.
const maxTemplates = 200

// Options supply the information that an export lacks.
type Options struct {
	// Name replaces the name of the profile, for a file with one template.
	Name string
	// Macros has values for "{$NAME}", which override the template's, and patterns for the global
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

// Note reports something that was left out, or that works differently than in Zabbix.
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

// converter holds the state that all templates of one export share.
type converter struct {
	Options
	Result
	export   *node
	noted    map[Note]bool
	names    names           // of the profiles
	lookedUp map[string]bool // the names of the macros and global regular expressions that were looked up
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
	c := &converter{Options: o, export: export, noted: map[Note]bool{}, names: names{}, lookedUp: map[string]bool{}}
	for _, n := range templates {
		c.convertTemplate(n, templates)
	}
	// Report the top-level triggers and the options that no template used.
	for _, n := range export.list("triggers") {
		if !n.reported && !n.child("expression").handled() {
			c.leaveOut(n, "trigger", errors.New("it uses items of no template in this file, or of several"))
		}
	}
	for _, text := range slices.Sorted(maps.Keys(o.Macros)) {
		if m, _ := macroOf(text); !c.lookedUp[cmp.Or(m.name, text)] {
			c.note(export, "--macro %.80s has no effect: nothing that was converted uses it", text)
		}
	}
	for _, text := range o.Secrets {
		if m, _ := macroOf(text); !c.lookedUp[m.name] {
			c.note(export, "--secret-macro %.80s has no effect: nothing that was converted uses it", text)
		}
	}
	c.noteUnused()
	slices.SortStableFunc(c.Notes, func(a, b Note) int { return cmp.Compare(a.Line, b.Line) })
	return &c.Result, nil
}

// handled reports whether a template has claimed this trigger expression.
func (n *node) handled() bool { return n != nil && n.reported }

// note adds a note for the line of a node, unless the same note exists.
func (c *converter) note(at *node, format string, args ...any) {
	n := Note{at.line, printable(fmt.Sprintf(format, args...))}
	if !c.noted[n] {
		c.noted[n] = true
		c.Notes = append(c.Notes, n)
	}
}

// title names an element in a note.
func title(n *node, what string) string {
	return fmt.Sprintf("%s %.200q", what, cmp.Or(n.get("key"), n.get("name")))
}

// leaveOut notes that an element is not converted, and why.
func (c *converter) leaveOut(n *node, what string, why error) {
	n.reported = true
	c.note(n, "%s is not converted: %v", title(n, what), why)
}

// remark notes how a converted element differs from the original.
func (c *converter) remark(n *node, what, format string, args ...any) {
	c.note(n, "%s: %s", title(n, what), fmt.Sprintf(format, args...))
}

// noteUnused reports every element that the conversion has not read. Nothing is therefore dropped
// silently, even elements that a later Zabbix adds to its format.
func (c *converter) noteUnused() {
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
		c.note(first[name], "%.80q is left out%s: %s", name, more, cmp.Or(alternatives[name], "a profile has no counterpart"))
	}
}

// alternatives says, for elements that a profile cannot express, how Banyan provides the feature.
var alternatives = map[string]string{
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
