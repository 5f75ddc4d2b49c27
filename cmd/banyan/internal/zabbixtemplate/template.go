package zabbixtemplate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices/profiles"
)

// The kinds of devices.
const (
	kindSNMP  = "snmp"
	kindAgent = "zabbix"
)

// template is the conversion of one template, with those that it links.
type template struct {
	*converter
	parts     []*node // the template, followed by those that it links
	macros    map[string][]macro
	valueMaps map[string]*node
	drafts    map[string]*draft // by kind
	items     *group
	triggers  []*trigger
	intervals map[time.Duration]int // the number of converted items with each update interval

	secretNames    names
	found, leftOut map[string]int // counts of items, discovery rules and triggers, by that word
}

// group is the items of a template, or the prototypes of a discovery rule, by their keys.
type group struct {
	nodes  map[string]*node
	points map[string]*point // those that were converted
	table  *scope            // nil for a template, and for a rule that was not converted
	parent *group

	operations []operation // from the overrides of a discovery rule
}

func newGroup(items []*node, parent *group) *group {
	g := &group{nodes: map[string]*node{}, points: map[string]*point{}, parent: parent}
	for _, n := range items {
		g.nodes[n.get("key")] = cmp.Or(g.nodes[n.get("key")], n)
	}
	return g
}

// point returns the variable of an item.
func (g *group) point(key string) (*point, error) {
	for ; g != nil; g = g.parent {
		if p := g.points[key]; p != nil {
			return p, nil
		}
		if g.nodes[key] != nil {
			return nil, fmt.Errorf("its item %.200q is not converted", key)
		}
	}
	return nil, fmt.Errorf("its item %.200q is not in this template", key)
}

func (c *converter) convertTemplate(n *node, all []*node) {
	t := &template{converter: c, parts: []*node{n}, valueMaps: map[string]*node{}, drafts: map[string]*draft{}, intervals: map[time.Duration]int{}}
	t.secretNames = names{}
	t.found = map[string]int{}
	t.leftOut = map[string]int{}
	t.link(all)
	t.gatherMacros()
	for _, m := range slices.Backward(slices.Concat(t.list("valuemaps"), c.export.list("value_maps"))) {
		t.valueMaps[m.get("name")], m.reported = m, true // an item that uses it reports what is lost
	}
	items := t.list("items")
	t.items = newGroup(items, nil)
	t.convertItems(t.items, items)
	for _, rule := range t.list("discovery_rules") {
		t.convertRule(rule)
	}
	for _, n := range c.export.list("triggers") {
		if t.owns(n) {
			t.triggers = append(t.triggers, &trigger{node: n, group: t.items})
		}
	}
	t.convertTriggers()
	t.addProfiles(n)
}

// link adds the linked templates that are in the file.
func (t *template) link(all []*node) {
	for i := 0; i < len(t.parts); i++ {
		for _, link := range t.parts[i].list("templates") {
			at := slices.IndexFunc(all, func(n *node) bool { return n.get("template") == link.get("name") })
			if at < 0 {
				t.leaveOut(link, "linked template", fmt.Errorf("it is not in this file; export both together"))
			} else if !slices.Contains(t.parts, all[at]) {
				t.parts = append(t.parts, all[at])
			}
		}
	}
}

func (t *template) list(name string) (all []*node) {
	for _, part := range t.parts {
		all = append(all, part.list(name)...)
	}
	return all
}

func (t *template) isPart(host string) bool {
	return host == "" || slices.ContainsFunc(t.parts, func(n *node) bool { return n.get("template") == host })
}

// owns reports whether a top-level trigger refers to this template or one that it links.
func (t *template) owns(trigger *node) bool {
	text := trigger.get("expression")
	return slices.ContainsFunc(t.parts, func(n *node) bool {
		return strings.Contains(text, "/"+n.get("template")+"/") || strings.Contains(text, "{"+n.get("template")+":")
	})
}

// interval returns the most common update interval of the converted items. Slow inventory items
// often outnumber the others, so it is capped at the interval of the fastest item, or at one
// minute if that is longer.
func (t *template) interval() (usual time.Duration) {
	all := slices.Sorted(maps.Keys(t.intervals))
	if len(all) == 0 {
		return time.Minute
	}
	for _, d := range all {
		if t.intervals[d] > t.intervals[usual] {
			usual = d
		}
	}
	return min(usual, max(all[0], time.Minute))
}

// leaveOut counts the element, and notes that it is not converted.
func (t *template) leaveOut(n *node, what string, why error) {
	t.leftOut[what]++
	t.converter.leaveOut(n, what, why)
}

// leftOutSummary counts what was not converted. Prototypes count as items and triggers.
func (t *template) leftOutSummary() string {
	var counts []string
	for _, what := range []string{"item", "discovery rule", "trigger"} {
		if t.leftOut[what] > 0 {
			counts = append(counts, fmt.Sprintf("%d of %d %ss", t.leftOut[what], t.found[what], what))
		}
	}
	if n := t.leftOut["linked template"]; n > 0 {
		counts = append(counts, fmt.Sprintf("%d linked templates", n))
	}
	if len(counts) == 0 {
		return "All its items, discovery rules and triggers are converted"
	}
	return "Not converted: " + strings.Join(counts, ", ")
}

// addProfiles validates the template's profiles and adds them to the result.
func (t *template) addProfiles(n *node) {
	label := cmp.Or(n.get("name"), n.get("template"))
	n.child("description") // mark it as used
	drafts := slices.DeleteFunc([]*draft{t.drafts[kindSNMP], t.drafts[kindAgent]}, func(d *draft) bool { return d == nil || len(d.device.points)+len(d.tables) == 0 })
	if len(drafts) == 0 {
		t.note(n, "template %.200q is not converted: none of its items is", label)
	}
	for i, d := range drafts {
		name := cmp.Or(t.Name, "zabbix-"+slug(n.get("template"), "-", "template"))
		if i > 0 {
			name += "-agent"
		}
		name = t.names.take(name, "-")
		source := d.source(shorten(label, 200), n.get("description"))
		if err := t.Check(name, []byte(source)); err != nil {
			t.note(n, "template %.200q is not converted: its profile would be invalid: %.1000v", label, err)
			continue
		}
		t.Profiles = append(t.Profiles, Profile{name, d.kind, source})
		t.note(n, "template %.200q is the profile %s, with %d variables, %d tables and %d checks. %s. Give its devices of the kind %s profile=%s poll_interval=%s: one interval applies to all items",
			label, name, len(d.device.points), len(d.tables), len(d.checks), t.leftOutSummary(), d.kind, name, durationText(t.interval()))
		t.noteSecrets(n, d, name)
	}
}

// draft returns the profile for a device kind, and creates it on first use.
func (t *template) draft(kind string) *draft {
	if t.drafts[kind] == nil {
		d := &draft{kind: kind, tableNames: names{}, checkNames: names{}}
		d.device = &scope{draft: d, names: names{}, maxPoints: profiles.MaxPoints}
		for name := range strings.FieldsSeq(reserved) {
			d.device.names[name], d.tableNames[name] = true, true
		}
		for _, c := range profiles.StandardChecks() { // a check with a standard name would inherit its thresholds and delay
			d.checkNames[c.Name] = true
		}
		t.drafts[kind] = d
	}
	return t.drafts[kind]
}
