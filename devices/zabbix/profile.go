package zabbix

import (
	"errors"
	"maps"
	"regexp"
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// Keys that this driver adds to profiles.
type (
	pointKeys struct {
		Key   string `profile:"key"`
		Macro string `profile:"macro"`
		JSON  string `profile:"json"`
		XPath string `profile:"xpath"`
		Cut   string `profile:"cut"`
		CSV   bool   `profile:"csv"`

		Optional   bool              `profile:"optional"`
		Preprocess []profiles.Source `profile:"preprocess"`
		Compute    string            `profile:"compute"`
	}
	tableKeys struct {
		Discovery string            `profile:"discovery,required"`
		Index     []string          `profile:"index,required"`
		Cut       string            `profile:"cut"`
		CSV       bool              `profile:"csv"`
		Each      string            `profile:"each"`
		Macros    map[string]string `profile:"macros"`
		Where     map[string]string `profile:"where"`
		Unless    map[string]string `profile:"unless"`
		Filter    string            `profile:"filter"`
	}
)

// item is the driver's parsed data for a point or column.
type item struct {
	key      key
	macro    string
	format   format
	selector string // the text of path or xpath
	path     path
	xpath    xpath // without either, the value is the whole reply
	optional bool  // its absence is no problem

	steps   profiles.Steps
	compute *profiles.Expression
}

// table is the driver's parsed data for a table.
type table struct {
	discovery     key
	format        format
	each          *regexp.Regexp // finds the rows in a reply that is plain text
	index         []string
	paths         map[string]path
	where, unless patterns
	filter        *profiles.Expression
	schema        *model.Schema
}

// patterns are conditions on columns, by their index.
type patterns map[int]*regexp.Regexp

// Check reads the keys of Zabbix in a profile.
func Check(p *profiles.Profile) {
	var none struct{}
	declared := declaredMacros(p)
	p.Match.Decode(&none)
	for i := range p.Points {
		checkPoint(p.Points, i, false, declared)
	}
	for i := range p.Tables {
		checkTable(&p.Tables[i], declared)
	}
}

func checkPoint(all []profiles.Point, at int, column bool, declared declarations) {
	p, k := &all[at], pointKeys{}
	made := &item{}
	p.Driver = made
	if !p.Source.Decode(&k) {
		return
	}
	made.steps = profiles.ReadSteps(p, k.Preprocess)
	made.compute = profiles.ReadCompute(p, k.Compute, all)
	switch sources := slices.DeleteFunc([]string{k.Key, k.Macro, k.Compute}, func(s string) bool { return s == "" }); {
	case len(sources) != 1:
		p.Source.Fault("", "give key or compute, or in a column macro", "it needs exactly one source")
	case p.Writable || p.Type == model.TypeBytes:
		p.Source.Fault("", "leave writable and type: bytes out", "an agent's values are text, and cannot be written")
	case !column && (k.Macro != "" || macroPattern.MatchString(k.Key)):
		p.Source.Fault("", "move it into a table", "only a column can use discovered macros")
	case k.Macro != "":
		made.macro = checkMacro(&p.Source, "macro", k.Macro)
	case k.Key != "":
		made.key = checkKey(&p.Source, "key", k.Key, declared)
	}
	made.checkSelector(&p.Source, &k)
	if p.Type == model.TypeNone {
		p.Type = model.TypeFloat64
		if k.Macro != "" {
			p.Type = model.TypeString
		}
	}
}

// checkSelector reads the keys that say which part of a reply is the value.
func (it *item) checkSelector(s *profiles.Source, k *pointKeys) {
	it.format = format{cut: checkGroup(s, "cut", k.Cut), csv: k.CSV, xml: k.XPath != ""}
	it.selector = k.JSON + k.XPath
	it.optional = k.Optional
	mixesFormats := k.XPath != "" && (k.JSON != "" || k.CSV)
	switch {
	case mixesFormats, k.CSV && k.JSON == "":
		s.Fault("", "give xpath, json, or csv with json", "it must select its value in one way")
	case k.JSON != "":
		it.path = checkPath(s, "json", k.JSON)
	case k.XPath != "":
		var err error
		if it.xpath, err = parseXPath(k.XPath); err != nil {
			s.Fault("xpath", `write it like /list/row[name/text()='a']/field[@id='b']/text()`, "%v", err)
		}
	}
}

// checkGroup reads a regular expression of which the first group is used. It is nil for no text.
func checkGroup(s *profiles.Source, name, text string) *regexp.Regexp {
	if text == "" {
		return nil
	}
	pattern, err := regexp.Compile(text)
	if err == nil && pattern.NumSubexp() == 0 {
		err = errors.New("it has no group")
	}
	if err != nil {
		s.Fault(name, "write a regular expression with a group in parentheses", "%v", err)
	}
	return pattern
}

func checkTable(t *profiles.Table, declared declarations) {
	for i := range t.Columns {
		checkPoint(t.Columns, i, true, declared)
	}
	var k tableKeys
	if !t.Source.Decode(&k) {
		return
	}
	made := &table{discovery: checkKey(&t.Source, "discovery", k.Discovery, declared), paths: map[string]path{}, schema: t.Schema(Kind)}
	if len(k.Index) == 0 {
		t.Source.Fault("index", "name the macro that tells rows apart", "it names no macro")
	}
	made.format = format{cut: checkGroup(&t.Source, "cut", k.Cut), csv: k.CSV}
	made.each = checkGroup(&t.Source, "each", k.Each)
	severalMacros := len(k.Index) > 1 || k.CSV || len(k.Macros) > 0
	if k.Each != "" && severalMacros {
		t.Source.Fault("each", "leave csv and macros out, and name one macro in index", "it gives only one macro")
	}
	for _, name := range k.Index {
		made.index = append(made.index, checkMacro(&t.Source, "index", name))
	}
	for _, name := range slices.Sorted(maps.Keys(k.Macros)) {
		made.paths[checkMacro(&t.Source, "macros", name)] = checkPath(&t.Source, "macros", k.Macros[name])
	}
	made.where = checkPatterns(t, "where", k.Where)
	made.unless = checkPatterns(t, "unless", k.Unless)
	made.filter = profiles.ReadFilter(t, k.Filter)
	if slices.ContainsFunc(made.filter.Places(), func(i int) bool { return t.Columns[i].Driver.(*item).macro == "" }) {
		t.Source.Fault("filter", "name only columns that have macro", "it is applied before any key is read")
	}
	t.Driver = made
}

func checkKey(s *profiles.Source, name, text string, declared declarations) key {
	k, err := parseKey(text)
	if err != nil {
		s.Fault(name, `write it like "vfs.fs.size[/,pused]"`, "%v", err)
	}
	k.secrets = slices.DeleteFunc(secretPattern.FindAllString(text, -1), func(m string) bool { return !slices.Contains(declared.Secrets, m) })
	if declared.Host {
		k.host = hostMacro
	}
	if len(k.secrets) > 0 && k.runsCommand() { // allowed_commands would have to show the value, or admit any
		s.Fault(name, "keep the password in a file on the agent's host", "a command cannot have a secret macro")
	}
	return k
}

func checkPath(s *profiles.Source, name, text string) path {
	p, err := parsePath(text)
	if err != nil {
		s.Fault(name, `wildcards, functions and filters other than [?(@.a == "text" && @.b == "text")] are not supported`, "%v", err)
	}
	return p
}

func checkMacro(s *profiles.Source, name, text string) string {
	if text == "" || macroPattern.FindString(text) != text {
		s.Fault(name, `write it like "{#FSNAME}", in quotes`, "%.80q is not a discovery macro", text)
	}
	return text
}

func checkPatterns(t *profiles.Table, name string, given map[string]string) patterns {
	all := patterns{}
	for _, column := range slices.Sorted(maps.Keys(given)) {
		at := slices.IndexFunc(t.Columns, func(c profiles.Point) bool { return c.Name == column && c.Driver.(*item).macro != "" })
		pattern, err := regexp.Compile("(?is)^(?:" + given[column] + ")$")
		switch {
		case at < 0:
			t.Source.Fault(name, "name a column that has macro", "there is no macro column %.80q", column)
		case err != nil:
			t.Source.Fault(name, "write a regular expression", "%v", err)
		default:
			all[at] = pattern
		}
	}
	return all
}
