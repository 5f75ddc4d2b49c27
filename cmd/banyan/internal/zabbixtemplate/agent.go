package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// activeOnly are the keys that an agent answers only in active checks.
var activeOnly = []string{"log", "logrt", "log.count", "logrt.count", "eventlog", "eventlog.count", "mqtt.get"}

// addressMacro matches the macros for the address of a host's interface. A Banyan device has a
// single address, so they all become connMacro.
var addressMacro = lazyregexp.New(`\{(?:HOST\.(?:CONN|IP|DNS)|IPADDRESS)1?\}`)

const connMacro = "{HOST.CONN}"

// equality matches a comparison in a JSONPath filter, such as @.name == 'eth0'.
const equality = `\s*@(?:\.[\w-]+)+\s*==\s*(?:'[^'\\]*'|"[^"\\]*")\s*`

// pathSteps matches JSONPath steps by name or index, such as .a[0]['b'].
const pathSteps = `(?:\.[^.\[\]()*\s]+|\.?\[(?:\d+|'[^']*'|"[^"]*")\])*`

// The parts of JSONPath that select one value: a plain path, and one with a filter and first().
var (
	plainPath    = lazyregexp.New(`^\$` + pathSteps + `$`)
	filteredPath = lazyregexp.New(`^(\$` + pathSteps + `\.?\[\?\(` + equality + `(?:&&` + equality + `)*\)\]` + pathSteps + `)\.first\(\)$`)
)

// checkKey returns an error for an item key that the zabbix driver cannot request.
func (t *template) checkKey(n *node, key string) error {
	name, _, _ := strings.Cut(key, "[")
	switch {
	case slices.Contains(activeOnly, name):
		return errors.New("the agent answers its key only in active checks")
	case strings.Count(key, "{HOST") > strings.Count(key, connMacro) || strings.Contains(key, "{IPADDRESS"):
		return errors.New("its key has a macro of the host other than its address")
	case t.Check("key", []byte("kind: zabbix\ntables: {t: {discovery: d, index: '{#I}', columns: {c: {key: "+quote(key)+"}}}}")) != nil:
		return errors.New("its key is malformed")
	case strings.HasPrefix(strings.ToLower(name), "system.run"):
		t.remark(n, "item", "it runs a command, and has no value until the site lists it in the device's allowed_commands")
	}
	if strings.Contains(key, connMacro) {
		t.draft(kindAgent).usesAddress = true
	}
	return nil
}

// addKey sets the agent key of a point, and turns leading CSV, XPath and JSONPath steps into profile
// keys. It returns the preprocessing steps that remain.
func (t *template) addKey(n *node, p *point, s *scope, o origin) ([]step, error) {
	if s.name == "" && discoveryMacro.MatchString(o.address) {
		return nil, errors.New("its key has a discovery macro")
	}
	p.keys.text("key", o.address)
	steps, err := t.addFormat(&p.keys, withFields(o.steps))
	if err != nil {
		return nil, err
	}
	o.steps = steps
	if at := slices.IndexFunc(steps, step.active); at >= 0 && steps[at].kind == "XMLPATH" && !p.has("csv") {
		return steps, cmp.Or(t.addXPath(p, s, &steps[at]), t.checkKey(n, o.address))
	}
	// Consecutive JSONPath steps are joined into one path.
	joined := ""
	for i, step := range o.steps {
		if step.passive() {
			continue
		} else if step.kind != "JSONPATH" {
			break
		}
		path, err := t.expand(strings.TrimSpace(step.parameter(0)))
		parts := filteredPath.FindStringSubmatch(path)
		switch {
		case err != nil:
			return nil, err
		case s.name == "" && discoveryMacro.MatchString(path):
			return nil, errors.New("its JSONPath has a discovery macro")
		case parts != nil:
			path = parts[1]
		case !plainPath.MatchString(path):
			return nil, fmt.Errorf("its JSONPath %.200q does not select one value by names, indexes, or == and first()", path)
		}
		joined, o.steps[i].kind = cmp.Or(joined, "$")+path[1:], "CHECK_NOT_SUPPORTED" // only the step's error handler remains
	}
	if joined == "" && p.has("csv") {
		return nil, errors.New("a table is no value; dependent items with JSONPath read its fields directly")
	}
	p.keys.text("json", joined)
	return o.steps, t.checkKey(n, o.address)
}

// agentTable makes the table for an agent's discovery rule. Its index consists of the discovery
// macros that occur in the keys of the item prototypes.
func (t *template) agentTable(n *node, s *scope, o origin) error {
	steps, err := t.addFormat(&s.keys, o.steps)
	if err != nil {
		return err
	}
	o.steps = slices.DeleteFunc(steps, step.projects)
	paths := fields{}
	if pattern, macro := rowPattern(o.steps); pattern != "" {
		s.keys.text("each", pattern)
		s.macro(macro)
	} else if len(o.steps) == 1 && o.steps[0].renames() != nil && len(n.list("lld_macro_paths")) == 0 {
		renamed := o.steps[0].renames()
		for _, name := range slices.Sorted(maps.Keys(renamed)) {
			paths.text(quote(name), renamed[name])
			s.macro(name)
		}
	} else if len(o.steps) > 0 {
		return fmt.Errorf("its preprocessing step %.40s changes the list of rows", o.steps[0].kind)
	}
	var index []string
	for _, item := range n.list("item_prototypes") {
		for _, name := range discoveryMacro.FindAllString(item.get("key"), -1) {
			if !slices.Contains(index, quote(name)) && s.macro(name) != nil {
				index = append(index, quote(name))
			}
		}
	}
	if len(index) == 0 {
		return errors.New("no key of its prototypes has a discovery macro")
	}
	for _, m := range n.list("lld_macro_paths") {
		name, path := m.get("lld_macro"), m.get("path")
		if !plainPath.MatchString(path) || discoveryMacro.MatchString(path) || discoveryMacro.FindString(name) != name {
			return fmt.Errorf("the JSONPath of %.80q has a filter or a function", name)
		}
		paths.text(quote(name), path)
	}
	s.keys.text("discovery", o.address)
	s.keys.value("index", "["+strings.Join(index, ", ")+"]")
	if len(paths) > 0 {
		s.keys.value("macros", paths)
	}
	return t.checkKey(n, o.address)
}
