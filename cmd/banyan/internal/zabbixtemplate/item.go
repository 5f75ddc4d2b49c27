package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/lazyregexp"
)

// itemTypes lists the item types in the order of their numbers in old exports.
const itemTypes = `ZABBIX_PASSIVE SNMPV1 TRAP SIMPLE SNMPV2 INTERNAL SNMPV3 ZABBIX_ACTIVE AGGREGATE - EXTERNAL ODBC IPMI SSH TELNET
	CALCULATED JMX SNMP_TRAP DEPENDENT HTTP_AGENT`

// otherTypes has advice for item types that are not converted.
var otherTypes = map[string]string{
	"SNMP_TRAP": "traps are events of a device of the kind snmptrap", "SIMPLE": "a simple check is a device of the kind ping, tcp or http",
	"INTERNAL": "it is about the Zabbix server", "EXTERNAL": "a script is a device of the kind exec", "TRAP": "pushed values need a device of the kind push",
	"HTTP_AGENT": "it needs a device of the kind http",
}

func typeOf(n *node) string { return n.enum("type", "ZABBIX_PASSIVE", itemTypes) }

// origin is where the value of an item or a discovery rule comes from, through its master items.
type origin struct {
	kind     string
	address  string // the OID, or the agent's key
	steps    []step
	interval time.Duration
}

// maxMasters is Zabbix's limit on the levels of dependent items.
const maxMasters = 3

var errDisabled = errors.New("it is disabled in the template; see --disabled")

// originOf follows a dependent item up to the item that is polled, and collects the preprocessing
// steps of all items on the way.
func (t *template) originOf(n *node, g *group) (o origin, err error) {
	disabled := false
	for level := 0; ; level++ {
		o.steps = append(stepsOf(n), o.steps...)
		disabled = disabled || n.disabled()
		if typeOf(n) != "DEPENDENT" {
			break
		}
		key := n.child("master_item").get("key")
		if n = cmp.Or(g.nodes[key], t.items.nodes[key]); n == nil || level == maxMasters {
			return o, fmt.Errorf("its master item %.200q is not in this template", key)
		}
	}
	switch kind := typeOf(n); kind {
	case "SNMP_AGENT", "SNMPV1", "SNMPV2", "SNMPV3":
		o.kind, o.address = kindSNMP, n.get("snmp_oid")
	case "ZABBIX_PASSIVE", "ZABBIX_ACTIVE":
		o.kind, o.address = kindAgent, n.get("key")
	default:
		return o, fmt.Errorf("its type is %.40s: %s", kind, cmp.Or(otherTypes[kind], "only SNMP and agent items are converted"))
	}
	if disabled && !t.Disabled {
		return o, errDisabled
	}
	delay, _ := t.expand(cmp.Or(n.get("delay"), "1m"))
	delay, custom, _ := strings.Cut(delay, ";")
	if custom != "" {
		t.remark(n, "item", "its custom intervals are left out: it is read, and checked, at all times")
	}
	if d, ok := durationOf(delay); ok {
		o.interval = d
	}
	if o.kind == kindAgent {
		o.address, err = t.expandKey(o.address)
		o.address = addressMacro.ReplaceAllString(o.address, connMacro)
	} else {
		o.address, err = t.expand(o.address)
	}
	return o, err
}

// convertItems converts the items of a group, and queues their triggers.
func (t *template) convertItems(g *group, items []*node) {
	var calculated []*node
	t.found["item"] += len(items)
	for _, n := range items {
		for _, tn := range n.list("triggers", "trigger_prototypes") {
			t.triggers = append(t.triggers, &trigger{node: tn, group: g, key: n.get("key")})
		}
		var err error
		switch {
		case g.nodes[n.get("key")] != n:
			err = errors.New("an earlier item has the same key")
		case g.parent != nil && g.table == nil:
			err = errors.New("its discovery rule is not converted")
		case typeOf(n) == "CALCULATED":
			calculated = append(calculated, n)
		default:
			err = t.convertItem(n, g)
		}
		if err != nil {
			t.leaveOut(n, "item", err)
		}
	}
	for range maxMasters { // a calculated item may use another that comes later
		calculated = slices.DeleteFunc(calculated, func(n *node) bool { return t.convertCalculated(n, g) == nil })
	}
	for _, n := range calculated {
		if err := t.convertCalculated(n, g); err != nil {
			t.leaveOut(n, "item", err)
		}
	}
	for _, n := range items { // last, so that value maps do not use up the capacity that items need
		if p := g.points[n.get("key")]; p != nil && g.nodes[n.get("key")] == n {
			if err := t.addNames(n, p); err != nil {
				t.remark(n, "item", "its value map is left out: %v", err)
			}
		}
	}
}

func (t *template) convertItem(n *node, g *group) error {
	o, err := t.originOf(n, g)
	if err != nil {
		return err
	}
	s := cmp.Or(g.table, t.draft(o.kind).device)
	p := &point{interval: o.interval}
	switch {
	case s.kind != o.kind:
		err = errors.New("its type is not that of its discovery rule")
	case o.kind == kindSNMP:
		o.steps, err = t.addOID(p, s, o)
	default:
		o.steps, err = t.addKey(n, p, s, o)
	}
	if err != nil {
		return err
	}
	return t.addItem(n, g, s, p, o.steps)
}

// addItem completes a point whose OID, key or formula is set: it adds the preprocessing, type and
// unit, and puts the point into its scope.
func (t *template) addItem(n *node, g *group, s *scope, p *point, steps []step) error {
	valueType := n.enum("value_type", "UNSIGNED", "FLOAT CHAR LOG UNSIGNED TEXT")
	c, err := t.conversionOf(steps, s.kind == kindSNMP && s.name != "")
	indirect := p.has("by") || p.has("suffix") || p.has("compute")
	switch {
	case err != nil:
		return err
	case !slices.Contains([]string{"FLOAT", "CHAR", "LOG", "UNSIGNED", "TEXT"}, valueType):
		return fmt.Errorf("its type of information is %.40s", valueType)
	case c.rate && indirect:
		return errors.New("a rate needs a counter whose OID ends in {#SNMPINDEX}")
	case len(c.steps) > 0 && (p.has("compute") || p.has("as")):
		return errors.New("its preprocessing works on a text that Banyan does not have")
	}
	if c.times != "" {
		factor, err := s.factor(c.times)
		if indirect || c.rate || c.offset != 0 {
			return fmt.Errorf("only a plain column can be multiplied by %s", c.times)
		} else if err != nil {
			return err
		}
		p.keys.text("times", factor.name)
	}
	if len(c.steps) > 0 {
		p.keys.value("preprocess", "["+strings.Join(c.steps, ", ")+"]")
	}
	p.discards, p.heartbeat = c.discards, c.heartbeat
	switch {
	case c.numeric || valueType == "FLOAT" || p.has("compute"):
		p.keys.text("type", "float64")
	case valueType == "UNSIGNED":
		p.keys.text("type", "int64")
	default:
		p.keys.text("type", "string")
		p.text = true
	}
	if p.has("as") && !p.text {
		return errors.New("it is a number that is read as a text")
	}
	if valueType == "UNSIGNED" {
		fractionalScaling := c.scale != math.Trunc(c.scale) || c.offset != math.Trunc(c.offset)
		p.truncated = c.rate || p.has("compute") || fractionalScaling
		mayBeNegative := !c.rate || c.scale < 0 || c.offset < 0
		if c.high >= 0 && mayBeNegative {
			c.low = max(c.low, 0) // Zabbix takes no negative value, which devices use for "unknown"
		}
	}
	p.substitute = c.substituteFor(p)
	c.addKeys(&p.keys)
	units, _ := t.expand(strings.TrimPrefix(n.get("units"), "!"))
	p.unit = shorten(cmp.Or(map[string]string{"bps": "bit/s", "Bps": "B/s", "uptime": "s", "unixtime": "s"}[units], units), 40)
	if err := s.add(p, slug(t.latinName(n), "_", "item"), t.describe(n)); err != nil {
		return err
	}
	g.points[n.get("key")] = p
	p.rows = g.rowsOf(n, "ITEM_PROTOTYPE")
	if p.interval > 0 {
		t.intervals[p.interval]++
	}
	if p.truncated && !c.rate {
		c.remarks = append(c.remarks, "it keeps the decimals that Zabbix cuts off; its checks cut them off too")
	}
	for _, remark := range c.remarks {
		t.remark(n, "item", "%s", remark)
	}
	return nil
}

func (p *point) has(key string) bool {
	return slices.ContainsFunc(p.keys, func(entry string) bool { return strings.HasPrefix(entry, key+":") })
}

var position = lazyregexp.New(`\$[1-9]`)

// describe returns the name of an item, in which $1 stands for the first parameter of its key.
func (t *template) describe(n *node) string {
	name, _, _ := strings.Cut(n.get("key"), "[")
	parameters, _ := arguments(n.get("key"), name)
	text, _ := t.expand(position.ReplaceAllStringFunc(shorten(n.get("name"), 500), func(found string) string {
		if i := int(found[1] - '1'); i < len(parameters) {
			return shorten(parameters[i], 100)
		}
		return ""
	}))
	return withoutMacros(text)
}

// indexed splits an OID into a column, a discovery macro and an optional numeric suffix.
var indexed = lazyregexp.New(`^([^{]*)\.(\{#[A-Z0-9_.]+\})((?:\.(?:0|[1-9]\d{0,8}))*)$`)

// addOID gives a point its OID, and returns the steps that remain.
func (t *template) addOID(p *point, s *scope, o origin) (steps []step, err error) {
	text, as := o.address, ""
	if list, is := arguments(text, "get"); is && len(list) == 1 {
		text = list[0]
	}
	_, walks := arguments(text, "walk")
	steps = o.steps
	picksValue := func(s step) bool { return walks && s.kind == "SNMP_WALK_VALUE" || s.kind == "SNMP_GET_VALUE" }
	if at := slices.IndexFunc(steps, func(s step) bool { return !s.passive() }); at >= 0 && picksValue(steps[at]) {
		format := steps[at].parameter(0)
		if walks {
			format = steps[at].parameter(1)
			text, err = t.expand(steps[at].parameter(0))
		}
		if err == nil {
			as, err = formatOf(format)
		}
		steps = slices.Delete(slices.Clone(steps), at, at+1)
	} else if strings.HasPrefix(text, "discovery[") {
		err = errors.New("a list of rows is no value; only a discovery rule can use it")
	} else if walks {
		err = errors.New("the text of a walk is no value; dependent items with SNMP_WALK_VALUE read its objects directly")
	}
	parts := indexed.FindStringSubmatch(text)
	switch {
	case err != nil:
		return nil, err
	case s.name == "":
	case parts == nil && !strings.ContainsAny(text, "{["): // the same object in each row
		if text, err = t.numericOIDOf(text); err != nil {
			return nil, err
		}
		dot := strings.LastIndexByte(text, '.')
		if _, err = t.numericOIDOf(text[:dot]); err != nil {
			return nil, err
		}
		p.keys.text("oid", text[:dot])
		p.keys.text("suffix", text[dot+1:])
		p.keys.text("as", as)
		return steps, nil
	case parts == nil:
		return nil, fmt.Errorf("its OID %.200q is not a column followed by one discovery macro", text)
	case s.macro(parts[2]) == nil && parts[2] != snmpIndex:
		return nil, fmt.Errorf("its discovery rule does not provide %s", parts[2])
	default:
		text = parts[1]
	}
	if text, err = t.numericOIDOf(text); err != nil {
		return nil, err
	}
	p.keys.text("oid", text)
	if s.name != "" && (parts[2] != snmpIndex || parts[3] != "") {
		p.keys.text("by", s.macro(parts[2]).name)
		p.keys.text("suffix", strings.TrimPrefix(parts[3], "."))
	}
	p.keys.text("as", as)
	return steps, nil
}

// formatOf translates the format of a value from a walk.
func formatOf(format string) (as string, err error) {
	as, known := map[string]string{"": "", "0": "", "1": "text", "2": "mac"}[format]
	if !known {
		return "", errors.New("it reads BITS as an integer")
	}
	return as, nil
}

// convertCalculated converts a calculated item into a point with a formula.
func (t *template) convertCalculated(n *node, g *group) error {
	if n.disabled() && !t.Disabled {
		return errDisabled
	}
	tr := &translator{template: t, group: g, formula: true}
	formula, err := tr.translateFormula(n.get("params"))
	switch {
	case err != nil:
		return err
	case tr.scope == nil:
		return errors.New("its formula uses no item")
	case g.table != nil && tr.scope != g.table:
		return errScopes
	}
	p := &point{}
	p.keys.text("compute", formula)
	return t.addItem(n, g, tr.scope, p, stepsOf(n))
}

// maxMappings is a profile's limit on the names of a point.
const maxMappings = 1000

// addNames adds a second variable with the names of an item's value map. The first stays a number,
// for history and for checks.
func (t *template) addNames(n *node, p *point) error {
	name := n.child("valuemap").get("name")
	mappings := t.valueMaps[name].list("mappings")
	switch {
	case name == "":
		return nil
	case len(mappings) == 0:
		return fmt.Errorf("%.80q is not in this file", name)
	case slices.ContainsFunc([]string{"scale", "offset", "rate", "compute", "as", "times"}, p.has):
		return errors.New("only a number that is used as it is read can have names")
	}
	values, seen := fields{}, map[int64]bool{}
	for _, m := range mappings {
		number, err := strconv.ParseInt(m.get("value"), 10, 64)
		mapsOneNumber := err == nil && m.enum("type", "EQUAL", "EQUAL") == "EQUAL"
		fits := !seen[number] && len(values) < maxMappings
		if mapsOneNumber && fits && m.get("newvalue") != "" {
			values.text(strconv.FormatInt(number, 10), shorten(m.get("newvalue"), 200))
			seen[number] = true
		}
	}
	if len(values) == 0 {
		return errors.New("it names no single whole numbers")
	}
	named := &point{text: true, keys: slices.Clone(p.keys[:slices.IndexFunc(p.keys, func(entry string) bool { return strings.HasPrefix(entry, "type:") })])}
	named.keys.value("values", values)
	if err := p.scope.add(named, p.name+"_text", ""); err != nil {
		return err
	}
	p.named = named
	if len(values) < len(mappings) {
		t.remark(n, "item", "%d mappings of its value map are left out: only single whole numbers have names", len(mappings)-len(values))
	}
	return nil
}
