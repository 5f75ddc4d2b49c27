package settingsfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/text/sheet"
	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// template is a context definition in which each instance replaces ${name} with its own value.
type template struct {
	name      string
	body      desiredContext
	variables []variable
}

// variable is one use of a template variable.
type variable struct {
	name string
	at   place
}

// instance holds the variable values for one context.
type instance struct {
	values map[string]cell
	at     place
	sheet  *model.Sheet // the sheet that it is a row of; nil for a list item

	fromNetbox bool // the sheet is a NetBox export
	addressed  bool // the template's settings use the row's NetBox address
}

// cell is a variable's value and its position.
type cell struct {
	text   string
	at     place
	column int  // of a sheet
	ipv6   bool // an IPv6 address from a NetBox export
}

// rows are the values for a list of instances.
type rows struct {
	report    string // which columns of a file are used, and what is left out
	columns   []string
	instances []*instance
	what      string // the source of the columns, for messages
}

var (
	variablePattern = regexp.MustCompile(`\$?\$\{[^{}]*\}`)
	variableName    = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]*$`)
)

func (f *File) templates(n *yaml.Node) map[string]*template {
	all := map[string]*template{}
	if n == nil {
		return all
	}
	entries, _ := f.reader.Mapping(n, "templates")
	for _, e := range entries {
		t := &template{name: e.Name}
		f.body(&t.body, e.Value, fmt.Sprintf("the template %q", e.Name))
		if !t.body.kind.given {
			f.problems.add(f.here(e.Key), "give it a kind", "the template %q has no kind", e.Name)
		}
		for _, s := range append([]text{t.body.kind, t.body.label}, t.body.tags.values...) {
			t.collectVariables(f, s.value, s.at)
		}
		for _, s := range t.body.settings {
			t.collectNestedVariables(f, s.value, 0)
		}
		all[e.Name] = t
	}
	return all
}

// collectVariables records the variables in a text.
func (t *template) collectVariables(f *File, text string, at place) {
	for _, found := range variablePattern.FindAllString(text, -1) {
		name := strings.TrimSuffix(strings.TrimPrefix(found, "${"), "}")
		switch {
		case strings.HasPrefix(found, "$$"):
		case !variableName.MatchString(name):
			f.problems.add(at, "write ${name}, and $${ where no variable is meant", "%q is not a valid variable name", name)
		default:
			t.variables = append(t.variables, variable{name, at})
		}
	}
}

func (t *template) collectNestedVariables(f *File, n *yaml.Node, depth int) {
	if n == nil || depth > maxDepth {
		return
	}
	if n.Kind == yaml.ScalarNode {
		t.collectVariables(f, n.Value, f.here(n))
	}
	for _, child := range n.Content {
		t.collectNestedVariables(f, child, depth+1)
	}
}

// maxDepth is the maximum nesting of a value: enough for a table's rows and cells, with some
// margin.
const maxDepth = 8

func (f *File) instances(n *yaml.Node, templates map[string]*template, open Open) {
	if n.Kind != yaml.SequenceNode {
		f.problems.add(f.here(n), "write lines that begin with `- template:`", "instances is a list, not %s", yamlfile.Form(n))
		return
	}
	groups, _ := f.reader.List(n, "instances")
	for _, group := range groups {
		f.group(group, templates, open)
	}
}

// group reads one list of instances and makes their contexts.
func (f *File) group(n *yaml.Node, templates map[string]*template, open Open) {
	var name, path, from text
	var with *yaml.Node
	var options sheet.Options
	f.reader.Fields(n, "an instance", []string{"template", "path", "from", "with", "sheet", "encoding"}, func(e yamlfile.Entry) {
		switch e.Name {
		case "template":
			name = f.text(e.Value, "template")
		case "path":
			path = f.text(e.Value, "path")
		case "from":
			from = f.text(e.Value, "from")
		case "with":
			with = e.Value
		case "sheet":
			options.Sheet = f.text(e.Value, "sheet").value
		case "encoding":
			options.Encoding = f.text(e.Value, "encoding").value
		}
	})
	t := templates[name.value]
	switch {
	case !name.given:
		f.problems.add(f.here(n), "add `template: NAME`", "no template is named")
	case t == nil:
		f.problems.add(name.at, yamlfile.DidYouMean(name.value, keys(templates)), "there is no template %q", name.value)
	case !path.given:
		f.problems.add(f.here(n), "add `path: /devices/${name}`", "no path is given")
	case (with == nil) == !from.given:
		f.problems.add(f.here(n), "write `from: FILE.csv`, or `with:` and a list of {name: value}", "instances need either a file or a list, but not both")
	default:
		here := &template{}
		here.collectVariables(f, path.value, path.at)
		used := append(here.variables, t.variables...)
		var values *rows
		if from.given {
			for _, v := range used {
				if !slices.Contains(options.Columns, v.name) {
					options.Columns = append(options.Columns, v.name)
				}
			}
			if values = f.csv(from, options, open); values != nil {
				f.netbox(t, values)
				f.Notes = append(f.Notes, values.report)
				if len(values.instances) == 0 {
					f.emptyLists = append(f.emptyLists, from)
				}
			}
		} else {
			values = f.list(with)
		}
		if values != nil {
			f.addGlobals(values)
			f.instantiate(t, path, used, values)
		}
	}
}

func keys[V any](of map[string]V) []string {
	names := make([]string, 0, len(of))
	for name := range of {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// list reads instances that are listed in the file itself.
func (f *File) list(n *yaml.Node) *rows {
	items, ok := f.reader.List(n, "with")
	all := &rows{what: "the list"}
	for _, item := range items {
		i := &instance{values: map[string]cell{}, at: f.here(item)}
		entries, good := f.reader.Mapping(item, "an instance")
		for _, e := range entries {
			if !variableName.MatchString(e.Name) {
				f.problems.add(f.here(e.Key), "use letters, digits, - and _, and no digit first", "%q is not a valid variable name", e.Name)
			}
			value := ""
			if n := f.reader.Resolve(e.Value); n == nil || n.Tag != "!!null" {
				value, good = f.reader.Text(e.Value, e.Name)
			}
			i.values[e.Name] = cell{text: value, at: f.here(e.Value)}
			if !slices.Contains(all.columns, e.Name) {
				all.columns = append(all.columns, e.Name)
			}
		}
		ok = ok && good
		all.instances = append(all.instances, i)
	}
	if !ok {
		return nil
	}
	return all
}

// instantiate creates a context for each instance.
func (f *File) instantiate(t *template, path text, used []variable, values *rows) {
	good := true
	for _, v := range used {
		if !slices.Contains(values.columns, v.name) {
			good = false
			f.problems.add(v.at, yamlfile.DidYouMean(v.name, values.columns), "${%s} is not known: %s has no such column", v.name, values.what)
		}
	}
	if !good {
		return
	}
	for _, i := range values.instances {
		made := t.body
		made.instance, made.at = i, i.at
		written, _, known := f.expand(path.value, path.at, i.forPath())
		parsed, err := model.ParsePath(written)
		if !known {
			continue
		}
		if err != nil {
			f.problems.add(i.at, "give the columns in `path:` values that make a path", "%v", err)
			continue
		}
		made.path = parsed
		f.addContext(&made)
	}
}

// expand substitutes variables in text. If text is just one variable, the returned position is that
// of its value.
func (f *File) expand(text string, at place, i *instance) (string, place, bool) {
	if i == nil || !strings.Contains(text, "${") {
		return text, at, true
	}
	known, end := true, 0
	expanded := variablePattern.ReplaceAllStringFunc(text, func(found string) string {
		start := end + strings.Index(text[end:], found)
		end = start + len(found)
		if strings.HasPrefix(found, "$$") {
			return found[1:]
		}
		name := found[2 : len(found)-1]
		value, given := i.values[name]
		if !given {
			known = false
			f.problems.add(cmp.Or(i.at, at), "give it, or leave it empty", "there is no value for ${%s}", name)
		}
		if found == text {
			at = cmp.Or(value.at, at)
		}
		return value.textBetween(text[:start], text[end:])
	})
	return expanded, at, known
}

// empty reports whether a value is a single variable that is empty. Such a setting counts as
// omitted.
func (i *instance) empty(n *yaml.Node) bool {
	if i == nil || n.Kind != yaml.ScalarNode || !strings.HasPrefix(n.Value, "${") {
		return false
	}
	return variablePattern.FindString(n.Value) == n.Value && i.values[n.Value[2:len(n.Value)-1]].text == ""
}
