package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/internal/text/lazyregexp"
)

const snmpIndex = "{#SNMPINDEX}"

// convertRule converts a discovery rule into a table, and its prototypes into columns.
func (t *template) convertRule(n *node) {
	t.found["discovery rule"]++
	items := n.list("item_prototypes")
	g := newGroup(items, t.items)
	table, err := t.tableOf(n, items)
	if err == nil {
		g.operations, err = t.operationsOf(n, table)
	}
	if err != nil {
		t.leaveOut(n, "discovery rule", err)
	} else {
		g.table = table
	}
	t.convertItems(g, items)
	for _, tn := range n.list("trigger_prototypes") {
		t.triggers = append(t.triggers, &trigger{node: tn, group: g})
	}
	if err == nil && len(g.points) == 0 {
		t.leaveOut(n, "discovery rule", errors.New("none of its item prototypes is"))
	} else if err == nil {
		table.tables = append(table.tables, table)
	}
}

// tableOf makes the table for a discovery rule, without the columns of its item prototypes.
func (t *template) tableOf(n *node, items []*node) (*scope, error) {
	o, err := t.originOf(n, t.items)
	if err != nil {
		return nil, err
	}
	o.steps = slices.DeleteFunc(o.steps, step.passive)
	s := &scope{draft: t.draft(o.kind), names: names{}, maxPoints: profiles.MaxColumns - 1, macros: map[string]*point{}, factors: map[string]*point{}} // one is for the index
	for name := range strings.FieldsSeq(keywords) {
		s.names[name] = true
	}
	s.keys.text("title", shorten(cmp.Or(n.get("name"), "Table"), 120))
	switch {
	case len(s.tables) == profiles.MaxTables:
		err = fmt.Errorf("a profile has at most %d tables", profiles.MaxTables)
	case o.kind == kindSNMP:
		err = t.snmpTable(s, o)
	default:
		err = t.agentTable(n, s, o)
	}
	if err != nil {
		return nil, err
	}
	s.transient = isTransient(n, o)
	if label := labelOf(s, items); label != nil {
		s.keys.text("label", label.name)
	}
	filter, err := t.filterOf(n.child("filter"), s)
	if err != nil {
		return nil, fmt.Errorf("its filter: %w", err)
	}
	s.keys.text("filter", filter)
	s.name = s.tableNames.take(slug(fillers.ReplaceAllString(t.latinName(n), ""), "_", "table"), "_")
	return s, nil
}

var transientRows = lazyregexp.New(`^(?:docker\.|kube\.|proc\.get|service\.discovery|systemd\.unit\.discovery|net\.if\.discovery|vfs\.dev\.discovery|wmi\.getall)`)

// isTransient reports whether it is normal for a row of the rule to disappear. That is so if the
// rule deletes lost rows at once, or discovers things that an operating system creates on demand.
// Other rows, such as fans, file systems and the servers of a load balancer, are expected to stay.
func isTransient(rule *node, o origin) bool {
	deletes := rule.get("lifetime_type") == "DELETE_IMMEDIATELY"
	if lifetime := rule.child("lifetime"); lifetime != nil {
		period, plain := durationOf(lifetime.text)
		lifetime.used = plain && period == 0 // any other is reported as left out
		deletes = deletes || lifetime.used
	}
	return deletes || o.kind == kindAgent && transientRows.MatchString(o.address)
}

var fillers = lazyregexp.New(`(?i)\b(discovery|discover|lld)\b`)

// snmpTable adds a column for each macro. As in Zabbix, a row exists if one of them has a value.
func (t *template) snmpTable(s *scope, o origin) error {
	list, width := []string(nil), 2
	if _, walks := arguments(o.address, "walk"); walks && len(o.steps) > 0 && o.steps[0].kind == "SNMP_WALK_TO_JSON" {
		list = o.steps[0].parameters
		width = 3
		o.steps = o.steps[1:]
	} else if name, _, _ := strings.Cut(o.address, "["); !walks && name != "get" { // templates spell "discovery" in many ways
		list, _ = arguments(o.address, name)
	}
	if len(o.steps) > 0 && o.steps[0].blanks() != nil {
		s.blank, o.steps = o.steps[0].blanks(), o.steps[1:]
	}
	switch {
	case len(o.steps) > 0:
		return fmt.Errorf("its preprocessing step %.40s changes the list of rows", o.steps[0].kind)
	case len(list) == 0 && !strings.Contains(o.address, "[") && strings.HasPrefix(t.export.get("version"), "2."):
		list = []string{"{#SNMPVALUE}", o.address}
	case len(list) == 0 || len(list)%width != 0 || !strings.HasPrefix(list[0], "{#"):
		return fmt.Errorf("its OID %.200q is not discovery[{#MACRO},OID]", o.address)
	}
	var all []string
	for pair := range slices.Chunk(list, width) {
		text, err := t.expand(pair[1])
		as, p := "", &point{text: true}
		if err == nil {
			text, err = t.numericOIDOf(text)
		}
		if err == nil && width == 3 {
			as, err = formatOf(pair[2])
		}
		p.keys.text("oid", text)
		p.keys.text("as", as)
		p.keys.text("type", "string")
		if err = cmp.Or(err, s.addMacro(p, pair[0])); err != nil {
			return err
		}
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	rows := s.points[0]
	if len(all) > 1 {
		rows = &point{keys: fields{"oid: [" + strings.Join(all, ", ") + "]", "type: string"}}
		if err := s.add(rows, "discovered", "The first discovery macro that has a value"); err != nil {
			return err
		}
	}
	s.keys.text("rows", rows.name)
	return nil
}

// addMacro adds p as the column of a discovery macro.
func (s *scope) addMacro(p *point, macro string) error {
	if macro == snmpIndex { // in Zabbix this macro always holds the index, so the column only finds the rows
		return s.add(p, "discovered", "")
	}
	s.macros[macro] = p
	return s.add(p, slug(strings.Trim(macro, "{#}"), "_", "macro"), "")
}

// isDiscoveryMacro reports whether all of text is one discovery macro, such as {#IFNAME}.
func isDiscoveryMacro(text string) bool { return text != "" && discoveryMacro.FindString(text) == text }

// macro returns the column of a discovery macro, or nil. It creates the column on demand for
// {#SNMPINDEX}, and for the macros of an agent, which are not declared.
func (s *scope) macro(name string) *point {
	undeclared := s.macros != nil && s.macros[name] == nil
	if undeclared && s.kind == kindSNMP && name == snmpIndex {
		p := &point{scope: s, name: s.names.take("snmpindex", "_"), text: true, keys: fields{"index: row", "type: string"}}
		s.macros[name] = p
		s.points = append(s.points, p)
		s.keys.value("index", `["row:rest"]`)
	}
	if undeclared && s.kind == kindAgent && isDiscoveryMacro(name) {
		if p := (&point{text: true, keys: fields{"macro: " + quote(name)}}); s.add(p, slug(strings.Trim(name, "{#}"), "_", "macro"), "") == nil {
			s.macros[name] = p
		}
	}
	return s.macros[name]
}

// factor returns a column that reads a discovery macro of an SNMP table as a number.
func (s *scope) factor(macro string) (*point, error) {
	if s.factors[macro] == nil {
		text := s.macros[macro]
		if text == nil || !text.has("oid") {
			return nil, fmt.Errorf("its discovery rule does not read %s", macro)
		}
		p := &point{keys: fields{text.keys[0], "type: int64"}}
		if err := s.add(p, text.name+"_number", ""); err != nil {
			return nil, err
		}
		s.factors[macro] = p
	}
	return s.factors[macro], nil
}

// labelOf returns the column of the macro that the prototypes' names use most often.
func labelOf(s *scope, items []*node) (label *point) {
	counts := map[*point]int{}
	for _, n := range items {
		for _, name := range discoveryMacro.FindAllString(n.get("name"), -1) {
			if p := s.macros[name]; p != nil && name != snmpIndex {
				counts[p]++
				if counts[p] > counts[label] {
					label = p
				}
			}
		}
	}
	return label
}

// filterOf translates the filter of a discovery rule.
func (t *template) filterOf(n *node, s *scope) (string, error) {
	if n != nil && len(n.children) == 0 && strings.Trim(n.text, ": \t\r\n") != "" {
		return "", errors.New("it has the format of Zabbix 2.2")
	}
	byID, byMacro := map[string]string{}, map[string][]string{}
	var all []string
	for _, c := range n.list("conditions") {
		text, err := t.conditionOf(c, s)
		if err != nil {
			return "", err
		}
		all = append(all, text)
		byID[c.get("formulaid")] = text
		byMacro[c.get("macro")] = append(byMacro[c.get("macro")], text)
	}
	filter, formula := "", n.get("formula")
	var err error
	switch method := n.enum("evaltype", "AND_OR", "AND_OR AND OR FORMULA"); {
	case len(all) == 0:
		return "", nil
	case method == "AND":
		filter = strings.Join(all, " && ")
	case method == "OR":
		filter = strings.Join(all, " || ")
	case method == "AND_OR":
		all = nil
		for _, name := range slices.Sorted(maps.Keys(byMacro)) {
			all = append(all, strings.Join(byMacro[name], " || "))
		}
		filter = profiles.All(all...)
	default:
		maps.Copy(byID, map[string]string{"and": "&&", "or": "||", "not": "!", "(": "(", ")": ")"})
		for _, token := range formulaToken.FindAllString(formula, 500) {
			filter += byID[token] + " "
			if byID[token] == "" || len(filter) > condition.MaxBytes {
				return "", fmt.Errorf("its formula is too long, or has no condition %.20q", token)
			}
		}
	}
	_, err = condition.ParseCheck(filter)
	return filter, withoutHint(err)
}

var formulaToken = lazyregexp.New(`\w+|\S`)

// conditionOf translates a condition. As in Zabbix, a pattern neither matches nor fails to match a
// macro that has no value.
func (t *template) conditionOf(c *node, s *scope) (string, error) {
	p := s.macro(c.get("macro"))
	if p == nil {
		return "", fmt.Errorf("the rule does not provide %.80q", c.get("macro"))
	}
	name, negated := "vars."+p.name, false
	exists := name + " != null"
	if slices.Contains(s.blank, c.get("macro")) {
		name, exists = "("+exists+" ? "+name+` : "")`, "true"
	}
	switch operator := c.enum("operator", "MATCHES_REGEX", "- - - - - - - - MATCHES_REGEX NOT_MATCHES_REGEX - - EXISTS NOT_EXISTS"); operator {
	case "EXISTS":
		return "(" + exists + ")", nil
	case "NOT_EXISTS":
		return "!(" + exists + ")", nil
	case "NOT_MATCHES_REGEX":
		negated = true
	case "MATCHES_REGEX":
	default:
		return "", fmt.Errorf("the operator %.40q is unknown", operator)
	}
	pattern, err := t.expandConstant(c.raw("value"))
	if given, inverse := strings.CutPrefix(t.Macros[pattern], "!"); inverse && strings.HasPrefix(pattern, "@") {
		t.lookedUp[pattern] = true
		pattern = given
		negated = !negated
	}
	if err == nil {
		pattern, err = t.pattern(pattern)
	}
	if err != nil {
		return "", err
	}
	test := matching(name, p, pattern)
	if negated {
		test = "!" + test
	}
	return "(" + strings.TrimPrefix(exists+" && ", "true && ") + test + ")", nil
}

const storageType = "1.3.6.1.2.1.25.2.3.1.2"

var (
	storageTypes = strings.Fields("Other Ram VirtualMemory FixedDisk RemovableDisk FloppyDisk CompactDisc RamDisk FlashMemory NetworkDisk")
	dottedOID    = lazyregexp.New(`(?:^|[(|^])\\?\.1\\?\.3\\?\.6\\?\.`)
)

// matching returns CEL code that tests a macro's column against a valid pattern. In Zabbix, a value
// that is an OID has a leading dot or a name from a MIB module. A column has neither, so the code
// also accepts values that would match in those forms.
func matching(name string, p *point, pattern string) string {
	matches := ".matches(" + strconv.Quote(pattern) + ")"
	var others []string
	if p.keys[0] == "oid: "+storageType {
		compiled := regexp.MustCompile(pattern)
		for i, word := range storageTypes {
			number := "1.3.6.1.2.1.25.2.1." + strconv.Itoa(i+1)
			if !compiled.MatchString(number) && slices.ContainsFunc([]string{"." + number, "HOST-RESOURCES-TYPES::hrStorage" + word}, compiled.MatchString) {
				others = append(others, name+" == "+strconv.Quote(number))
			}
		}
	} else if dottedOID.MatchString(pattern) {
		others = []string{`("." + ` + name + ")" + matches}
	}
	if len(others) == 0 {
		return name + matches
	}
	return "(" + name + matches + " || " + strings.Join(others, " || ") + ")"
}
