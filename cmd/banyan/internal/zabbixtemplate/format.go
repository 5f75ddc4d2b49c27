package zabbixtemplate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/internal/text/lazyregexp"
)

func (s step) active() bool { return !s.passive() }

// addFormat turns the leading steps into profile keys if they parse the reply, or a part of it, as
// CSV. It returns the steps that remain.
func (t *template) addFormat(keys *fields, steps []step) ([]step, error) {
	at := slices.IndexFunc(steps, func(s step) bool { return s.kind == "CSV_TO_JSON" })
	if at < 0 {
		return steps, nil
	}
	before := slices.DeleteFunc(slices.Clone(steps[:at]), step.passive)
	csv := steps[at]
	usual := slices.Contains([]string{"", ","}, csv.parameter(0)) && slices.Contains([]string{"", `"`}, csv.parameter(1)) && csv.parameter(2) == "1"
	afterOneRegex := len(before) == 1 && before[0].kind == "REGEX"
	switch {
	case !usual:
		return nil, errors.New("only CSV with commas, double quotes and a header is converted")
	case afterOneRegex && before[0].parameter(1) == `\1` && !before[0].substitute:
		text, err := t.expandConstant(before[0].parameter(0))
		if err != nil {
			return nil, err
		}
		if pattern, err := compile(text); err != nil || pattern.NumSubexp() == 0 {
			return nil, fmt.Errorf("the pattern %.80q is not RE2 syntax with a group", text)
		}
		keys.text("cut", text)
	case len(before) > 0:
		return nil, fmt.Errorf("its preprocessing step %.40s comes before CSV_TO_JSON", before[0].kind)
	}
	keys.value("csv", true)
	return slices.Concat(slices.DeleteFunc(slices.Clone(steps[:at]), step.active), steps[at+1:]), nil
}

// addXPath copies the XPath of a step to a point. Only the step's error handler then remains.
func (t *template) addXPath(p *point, s *scope, xpathStep *step) error {
	path, err := t.expand(strings.TrimSpace(xpathStep.parameter(0)))
	switch {
	case err != nil:
		return err
	case s.name == "" && discoveryMacro.MatchString(path):
		return errors.New("its XPath has a discovery macro")
	case path == "" || t.Check("path", []byte("kind: zabbix\npoints: {p: {key: k, xpath: "+quote(path)+"}}")) != nil:
		return fmt.Errorf("its XPath %.200q does not go from the root, child by child, to a text or an attribute", path)
	}
	p.keys.text("xpath", path)
	xpathStep.kind = "CHECK_NOT_SUPPORTED"
	return nil
}

const scriptMacro = `['"](\{#[A-Z0-9_.]+\})['"]`

var (
	linesScript = lazyregexp.New(`^returnJSON\.stringify\(value\.split\(['"]\\n['"]\)\.map\(function\((\w+)\)\{return\(?\{` + scriptMacro + `:(\w+)\}\)?\}\)\)$`)
	matchScript = lazyregexp.New(`^var(\w+)=value\.match\(/([^/]+)/\)if\((\w+)\)\{returnJSON\.stringify\(\[\{` + scriptMacro + `:(\w+)\[1\]\}\]\)\}return['"]\[\]['"]$`)
)

// rowPattern recognizes a script that discovers one row for each line of a text, or one row for the
// first match of a pattern. It returns the pattern for the table's "each" key, and the discovery
// macro that the script sets.
func rowPattern(steps []step) (pattern, macro string) {
	if len(steps) != 1 {
		return "", ""
	}
	if parts := linesScript.FindStringSubmatch(steps[0].compact()); parts != nil && parts[1] == parts[3] {
		return `([^\r\n]+)`, parts[2]
	}
	parts := matchScript.FindStringSubmatch(steps[0].compact())
	oneVariable := parts != nil && parts[1] == parts[3] && parts[1] == parts[5]
	if !oneVariable || !strings.Contains(steps[0].parameter(0), "/"+parts[2]+"/") { // compact drops spaces
		return "", ""
	}
	pattern = `\A(?s:.*?)(?:` + parts[2] + `)`
	if compiled, err := compile(pattern); err != nil || compiled.NumSubexp() == 0 {
		return "", ""
	}
	return pattern, parts[4]
}
