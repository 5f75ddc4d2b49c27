package settingsfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// variableTenant is the variable that every tenant template has: the tenant's name.
const variableTenant = "tenant"

// TenantTemplate is a settings file for a new tenant. Its File has the tenant's own context, and below that
// its contexts and probes. What the template says about a probe's invitation is given as the probe's settings.
type TenantTemplate struct {
	*File
	Variables []TemplateVariable
	Users     []TemplateUser
}

// TemplateVariable is a variable that a tenant template declares.
type TemplateVariable struct {
	Name, Default string
	Required      bool
	at            place
}

// TemplateUser is a user of a tenant template.
type TemplateUser struct {
	Name, Right string
	At          yamlfile.Problem // its position
}

// TemplateVariables returns the variables that a tenant template declares.
func TemplateVariables(name string, source []byte) ([]TemplateVariable, error) {
	t, _ := readSections(name, source)
	return t.Variables, t.problems.err()
}

// ReadTenantTemplate parses a template for the tenant at a path, with values for its variables.
func ReadTenantTemplate(name string, source []byte, tenant model.Path, values map[string]string) (*TenantTemplate, error) {
	t, sections := readSections(name, source)
	t.Scope = tenant
	t.home = tenant
	t.bind(values)
	if err := t.problems.err(); err != nil {
		return nil, err
	}

	own := &desiredContext{path: tenant, at: place{name, yamlfile.Start}, instance: t.globals}
	if n := sections["tenant"]; n != nil {
		own.at = t.here(n)
		t.body(own, n, "the tenant")
	}
	own.kind = text{value: "tenant", given: true, at: own.at}
	t.desired = append(t.desired, own)
	t.byPath[tenant] = own

	t.users(sections["users"])
	t.probes(sections["probes"])
	t.contexts(sections["contexts"], sections["templates"], sections["instances"], func(string) ([]byte, error) {
		return nil, errors.New("a tenant template cannot refer to other files")
	})
	t.checkVariables()
	return t, t.problems.err()
}

// readSections reads the variables of a template, and returns its other parts by name.
func readSections(name string, source []byte) (*TenantTemplate, map[string]*yaml.Node) {
	t := &TenantTemplate{File: newFile(name, "tenant template", "begin with `tenant:`, and below it `settings:`")}
	sections := map[string]*yaml.Node{}
	if root := t.reader.Document(source); root != nil {
		known := []string{"variables", "tenant", "users", "probes", "contexts", "templates", "instances"}
		t.reader.Fields(root, "the template", known, func(e yamlfile.Entry) { sections[e.Name] = e.Value })
	}

	for _, e := range t.entries(sections["variables"], "variables") {
		v := TemplateVariable{Name: e.Name, Required: t.isNull(e.Value), at: t.here(e.Key)}
		if !variableName.MatchString(e.Name) || e.Name == variableTenant {
			t.problems.add(v.at, "use letters, digits, - and _, and no digit first; ${tenant} is always the tenant's name", "%q is not a valid variable name", e.Name)
		}
		if !v.Required {
			v.Default, _ = t.reader.Text(e.Value, e.Name)
		}
		t.Variables = append(t.Variables, v)
	}
	return t, sections
}

// entries returns the entries of a mapping that may be missing or empty.
func (t *TenantTemplate) entries(n *yaml.Node, what string) []yamlfile.Entry {
	if t.isNull(n) {
		return nil
	}
	entries, _ := t.reader.Mapping(n, what)
	return entries
}

func (t *TenantTemplate) isNull(n *yaml.Node) bool { return n == nil || n.Tag == "!!null" }

// bind gives the variables their values. These have no position, so a problem names the line that uses one.
func (t *TenantTemplate) bind(values map[string]string) {
	t.globals = &instance{values: map[string]cell{}}
	for _, v := range t.Variables {
		value, given := values[v.Name]
		if !given {
			value = strings.ReplaceAll(v.Default, "${"+variableTenant+"}", t.home.Base())
		}
		if v.Required && value == "" {
			t.problems.add(v.at, "give it one, as with --var "+v.Name+"=VALUE", "the variable %s has no value", v.Name)
		}
		t.globals.values[v.Name] = cell{text: value}
	}

	for _, name := range slices.Sorted(maps.Keys(values)) {
		if _, declared := t.globals.values[name]; !declared && t.reader.Good() {
			t.problems.add(place{t.Name, yamlfile.Start}, yamlfile.DidYouMean(name, keys(t.globals.values)), "the template has no variable %.64q", name)
		}
	}
	t.globals.values[variableTenant] = cell{text: t.home.Base()}
}

func (t *TenantTemplate) users(n *yaml.Node) {
	for _, e := range t.entries(n, "users") {
		at := t.here(e.Key)
		name, _, _ := t.expand(e.Name, at, t.globals)
		written, _ := t.reader.Text(e.Value, "a user's right")
		right, _, _ := t.expand(written, at, t.globals)
		t.Users = append(t.Users, TemplateUser{Name: name, Right: right, At: yamlfile.Problem{File: at.file, Line: at.Line, Column: at.Column}})
	}
}

func (t *TenantTemplate) probes(n *yaml.Node) {
	for _, e := range t.entries(n, "probes") {
		w := &desiredContext{at: t.here(e.Key), instance: t.globals}
		w.kind = text{value: "tenant-probe", given: true, at: w.at}
		name, _, _ := t.expand(e.Name, w.at, t.globals)
		var err error
		if w.path, err = model.MustPath("/probes").Child(name); err != nil {
			t.problems.add(w.at, "use lower-case letters, digits and hyphens", "%v", err)
			continue
		}

		for _, s := range t.entries(e.Value, fmt.Sprintf("the probe %s", name)) {
			if s.Name == "label" {
				w.label = t.text(s.Value, "label")
			} else {
				w.settings = append(w.settings, field{s.Name, t.here(s.Key), s.Value})
			}
		}
		t.addContext(w)
	}
}

// checkVariables reports the undeclared variables in settings. Planning would take one for an empty value.
func (t *TenantTemplate) checkVariables() {
	used := &template{}
	for _, w := range t.desired {
		for i := 0; w.instance == t.globals && i < len(w.settings); i++ {
			used.collectNestedVariables(t.File, w.settings[i].value, 0)
		}
	}
	for _, v := range used.variables {
		if _, declared := t.globals.values[v.name]; !declared {
			t.problems.add(v.at, yamlfile.DidYouMean(v.name, keys(t.globals.values)), "${%s} is not among the template's variables", v.name)
		}
	}
}

// addGlobals gives each instance the variables of a tenant template that it has no value for itself.
func (f *File) addGlobals(values *rows) {
	if f.globals == nil {
		return
	}
	values.columns = append(values.columns, keys(f.globals.values)...)
	for _, i := range values.instances {
		own := i.values
		i.values = maps.Clone(f.globals.values)
		for name, c := range own {
			c.text, _, _ = f.expand(c.text, c.at, f.globals)
			i.values[name] = c
		}
	}
}
