package zabbixtemplate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
)

// trigger is a trigger or a trigger prototype, and the check that it becomes.
type trigger struct {
	*node
	group *group
	key   string // the key of the item to which it belongs; empty if it has several

	scope *scope // nil unless it was converted
	name  string
	keys  fields
}

func (t *template) convertTriggers() {
	byName := map[string][]*trigger{}
	t.found["trigger"] = len(t.triggers)
	for _, tr := range t.triggers {
		if e := tr.child("expression"); e != nil {
			e.reported = true
		}
		if err := t.convertTrigger(tr); err != nil {
			t.leaveOut(tr.node, "trigger", err)
		} else {
			byName[tr.get("name")] = append(byName[tr.get("name")], tr)
		}
	}
	parents := map[string][]string{}
	for _, tr := range t.triggers {
		if tr.scope != nil {
			t.addDependencies(tr, byName, parents)
		}
	}
}

const severities = "NOT_CLASSIFIED INFO WARNING AVERAGE HIGH DISASTER"

// onHost matches "on {HOST.NAME}". Removing only the macro would leave a dangling "on" in the name
// of a check.
var onHost = lazyregexp.New(`(?i)\bon \{HOST[A-Z.]*\}`)

func (t *template) convertTrigger(tr *trigger) error {
	x := &translator{template: t, group: tr.group, ownKey: tr.key}
	problem, err := x.condition(tr.get("expression"))
	// A check is skipped if the device lacks the variable that it watches. So the check watches the
	// first item that has no substitute value.
	if at := slices.IndexFunc(x.items, func(p *point) bool { return p.substitute == nil }); at > 0 {
		x = &translator{template: t, group: tr.group, ownKey: tr.key, items: []*point{x.items[at]}}
		problem, err = x.condition(tr.get("expression"))
	}
	switch {
	case err != nil:
		return err
	case problem.constant && x.usesNoData:
		return errors.New("it uses nodata: a device that does not answer raises device-down; for one variable, define an alert with missing_for")
	case problem.constant || len(x.items) == 0:
		return errors.New("with the template's macros, its expression does not depend on any item")
	}
	recovery, err := x.recovery(tr)
	own := tr.group.rowsOf(tr.node, "TRIGGER_PROTOTYPE")
	where := x.where(own)
	severity := tr.enum("priority", "NOT_CLASSIFIED", severities)
	switch {
	case cmp.Or(err, x.err) != nil:
		return cmp.Or(err, x.err)
	case recovery.constant && recovery.number == 0:
		return errors.New("it never recovers, and the alert of a check cannot be closed by hand")
	case !slices.Contains(strings.Fields(severities), severity):
		return fmt.Errorf("its priority %.40q is unknown", severity)
	case len(x.scope.checks) == profiles.MaxChecks:
		return fmt.Errorf("a profile has at most %d checks", profiles.MaxChecks)
	case tr.group.table != nil && x.scope != tr.group.table:
		return errScopes
	}
	tr.scope = x.scope
	tr.name = x.scope.checkNames.take(slug(onHost.ReplaceAllString(tr.get("name"), ""), "-", slug(x.items[0].name, "-", "trigger")), "-")
	tr.keys.text("table", x.scope.name)
	tr.keys.text("value", x.items[0].name)
	tr.keys.text("where", where)
	if x.scope.transient {
		tr.keys.value("transient", true)
	}
	problem, learn := asState(problem, recovery)
	tr.keys.text("learn", learn)
	tr.addLevel(problem, severity == "HIGH" || severity == "DISASTER")
	if !recovery.constant {
		tr.keys.text("clear_when", recovery.cel)
	} else {
		t.addClearAfter(tr, x, problem)
	}
	tr.keys.value("keep_alert", true) // in Zabbix, a problem stays open when its item becomes unsupported
	tr.keys.text("message", x.message(tr, problem.limit))
	description, _ := t.expand(tr.get("description"))
	tr.keys.text("description", shorten(shorten(description+" "+tr.get("url"), 1500)+" Severity in Zabbix: "+strings.ToLower(strings.ReplaceAll(severity, "_", " "))+".", 1600))
	if own.constant && own.number == 0 {
		tr.keys.value("enabled", false)
	}
	x.scope.checks = append(x.scope.checks, tr)
	t.noteDifferences(tr, x, severity)
	return nil
}

// recovery translates what must hold, besides the end of the problem, for a trigger to recover.
func (tr *translator) recovery(trig *trigger) (recovery value, err error) {
	recovery, tr.state = truth(true), 1
	if tr.usesState { // the way to write hysteresis before Zabbix 3.2
		recovery, err = tr.condition(trig.get("expression"))
		recovery = recovery.negated()
	}
	switch mode := trig.enum("recovery_mode", "EXPRESSION", "EXPRESSION RECOVERY_EXPRESSION NONE"); {
	case err != nil || mode == "EXPRESSION":
		return recovery, err
	case mode != "RECOVERY_EXPRESSION":
		return truth(false), nil
	}
	given, _ := tr.condition(trig.get("recovery_expression"))
	recovery = logic(false, recovery, given)
	tr.validate(recovery)
	return recovery, tr.err
}

var entersState = lazyregexp.New(`^((?:.* && )?value ([=!]= -?\d+)) && (?:value != ago\(value, 1\)|\(double\(value\) - double\(ago\(value, 1\)\)\) != 0\.0)$`)

// asState recognizes a trigger that fires when a state is entered and recovers when it is left, such
// as "link down". It rewrites the trigger as a check on the state itself, with a learn condition.
// Such a check also detects a change that happens during a restart or failover.
func asState(problem, recovery value) (_ value, learn string) {
	parts := entersState.FindStringSubmatch(problem.cel)
	if parts == nil || problem.operator == "||" {
		return problem, ""
	}
	learn = "value " + map[byte]string{'=': "!", '!': "="}[parts[2][0]] + parts[2][1:]
	if recovery.cel != learn && !strings.HasPrefix(recovery.cel, learn+" || ") {
		return problem, ""
	}
	return value{cel: parts[1], typ: isTruth}, learn
}

// where returns the condition for the rows in which the overrides enable a trigger and all its
// items. own is the trigger's condition. The result is empty if all rows qualify.
func (tr *translator) where(own value) string {
	where, seen := truth(true), map[string]bool{}
	all := []value{own}
	for _, p := range tr.items {
		all = append(all, p.rows)
	}
	for _, rows := range all {
		if !rows.constant && !seen[rows.cel] {
			where, seen[rows.cel] = logic(false, where, rows), true
		}
	}
	if where.constant {
		return ""
	}
	tr.validate(where)
	return where.cel
}

// addLevel writes the problem condition. A comparison with a constant becomes a threshold, which
// users can override.
func (tr *trigger) addLevel(problem value, critical bool) {
	level := map[bool]string{false: "warning", true: "critical"}[critical]
	if problem.compared == nil {
		tr.keys.text(level+"_when", problem.cel)
		return
	}
	if problem.compared.cel != "value" {
		tr.keys.text("measure", problem.compared.cel)
	}
	tr.keys.value(level, numberText(problem.limit.number))
	if problem.limit.byRow {
		tr.keys.text(level+"_limit", problem.limit.cel)
	}
	if problem.operator[0] == '<' {
		tr.keys.value("below", true)
	}
	if len(problem.operator) == 1 {
		tr.keys.value("strict", true)
	}
}

// addClearAfter handles a trigger that fires on a change and has no recovery expression. In Zabbix,
// its problem lasts until the item stores the next value, which can be long after the next poll.
func (t *template) addClearAfter(tr *trigger, x *translator, problem value) {
	switch p := x.items[0]; {
	case !slices.ContainsFunc(x.items, func(p *point) bool { return p.discards }) || !strings.Contains(problem.cel, "ago("):
	case p.heartbeat > 0 && anyChange.MatchString(problem.cel):
		tr.keys.text("clear_after", durationText(p.heartbeat))
	default:
		t.remark(tr.node, "trigger", "its alert ends with the next poll; in Zabbix it lasts until its item stores another value")
	}
}

var anyChange = lazyregexp.New(`^value != ago\(value, 1\)(?: && double\(size\(value\)\) > 0)?$`)

// noteDifferences notes how a check differs from its trigger.
func (t *template) noteDifferences(tr *trigger, x *translator, severity string) {
	if severity == "INFO" || severity == "NOT_CLASSIFIED" {
		t.remark(tr.node, "trigger", "its severity %s becomes warning, the lowest level of a check", severity)
	}
	if tr.enum("type", "SINGLE", "SINGLE MULTIPLE") != "SINGLE" {
		t.remark(tr.node, "trigger", "it raises one alert, not one for each value")
	}
	if p := x.items[0]; p.substitute != nil {
		t.remark(tr.node, "trigger", "it raises no alert where the device lacks its item, for which Zabbix takes %.40s", p.substitute.cel)
	}
	if x.usesNoData {
		t.remark(tr.node, "trigger", "nodata counts as 0: without data its check is unknown, and a device that does not answer raises device-down")
	}
	if x.seesDecimals {
		t.remark(tr.node, "trigger", "its average, sum or count sees the decimals that Zabbix cuts off each value")
	}
	if p := x.items[0]; x.measuresChange && p.interval != t.interval() && p.interval > 0 {
		t.remark(tr.node, "trigger", "it measures a change, over %s in Zabbix and over one poll in Banyan", durationText(p.interval))
	}
	for _, p := range x.counted {
		if p.interval != t.interval() && p.interval > 0 {
			t.remark(tr.node, "trigger", "it counts values, which come every %s in Zabbix and with each poll in Banyan", durationText(p.interval))
		}
	}
}

var itemMacro = lazyregexp.New(`^\{ITEM\.(?:LAST)?VALUE([1-9]?)\}$`)

// message translates the name of a trigger, or of its events. limit is its threshold, or nil.
func (tr *translator) message(trig *trigger, limit *value) string {
	name := trig.get("name")
	if event := trig.get("event_name"); strings.Contains(event, "{?") || strings.Contains(event, "{{") {
		tr.remark(trig.node, "trigger", "its event name has an expression, so its name is the message")
	} else if event != "" {
		name = event
	}
	if limit != nil && limit.macro != "" { // it may differ by row, and an override may change it
		if text, err := tr.expand(limit.macro); err != nil || text == numberText(limit.number) {
			name = strings.ReplaceAll(shorten(name, 500), limit.macro, thresholdMacro)
		}
	}
	name, _ = tr.expand(shorten(name, 500))
	name = shorten(name, 500)
	escape := strings.NewReplacer("{", "{{", "}", "}}").Replace
	var b strings.Builder
	done := 0
	for _, at := range anyMacro.FindAllStringIndex(name, 12) {
		macro := name[at[0]:at[1]]
		placeholder := tr.placeholder(macro)
		if placeholder == "" {
			tr.remark(trig.node, "trigger", "%.80s stays as it is in its message", macro)
		}
		b.WriteString(escape(name[done:at[0]]) + cmp.Or(placeholder, escape(macro)))
		done = at[1]
	}
	return b.String() + escape(name[done:])
}

var hostMacro = lazyregexp.New(`^\{(?:HOSTNAME|HOST\.(NAME|HOST|IP|DNS|CONN))[1-9]?\}$`)

// thresholdMacro stands for the threshold while a message is translated.
const thresholdMacro = "{threshold}"

// placeholder returns the message placeholder for a macro in a trigger's name, or "" if there is none.
func (tr *translator) placeholder(macro string) string {
	if macro == thresholdMacro {
		return macro
	}
	if parts := hostMacro.FindStringSubmatch(macro); parts != nil && slices.Contains([]string{"", "NAME", "HOST"}, parts[1]) {
		return "{device}"
	} else if parts != nil && tr.scope.name == "" {
		return "{settings.address}"
	}
	if parts := itemMacro.FindStringSubmatch(macro); parts != nil {
		if i := int(cmp.Or(parts[1], "1")[0] - '1'); i < len(tr.uses) {
			p := cmp.Or(tr.uses[i].named, tr.uses[i])
			return strings.TrimSpace("{vars." + p.name + "} " + strings.NewReplacer("{", "", "}", "").Replace(p.unit))
		}
	}
	if macro[0] == '$' && macro[1] != '0' && int(macro[1]-'1') < len(tr.constants) {
		text, _ := tr.expand(tr.constants[macro[1]-'1'])
		return strings.NewReplacer("{", "{{", "}", "}}").Replace(shorten(text, 40))
	}
	if p := tr.column(macro); p != nil && slices.Contains(tr.scope.keys, "label: "+quote(p.name)) {
		return "{label}" // a message without {label} would get the label as a prefix
	} else if p != nil {
		return "{vars." + p.name + "}"
	}
	return ""
}

// addDependencies names the checks on which a check depends. A trigger is known by its name and expression.
func (t *template) addDependencies(tr *trigger, byName map[string][]*trigger, parents map[string][]string) {
	var list []string
	for _, n := range tr.list("dependencies") {
		n.reported = true
		wanted, err := parseExpression(n.get("expression"), "", false)
		candidates := byName[n.get("name")]
		at := slices.IndexFunc(candidates, func(other *trigger) bool {
			has, _ := parseExpression(other.get("expression"), other.key, false)
			return err == nil && has.String() == wanted.String()
		})
		why := "that is not converted, or is in another template"
		if at >= 0 {
			parent, kind := candidates[at], tr.scope.kind+" "
			switch {
			case parent.scope != tr.scope && parent.scope != tr.scope.device:
				why = "that belongs to another table or profile"
			case parent == tr || profiles.Reaches(parents, kind+parent.name, kind+tr.name):
				why = "it is circular"
			default:
				list = append(list, quote(parent.name))
				parents[kind+tr.name] = append(parents[kind+tr.name], kind+parent.name)
				continue
			}
		}
		t.remark(tr.node, "trigger", "its dependency on %.200q is left out: %s", n.get("name"), why)
	}
	if len(list) > 0 {
		tr.keys.value("depends_on", "["+strings.Join(list, ", ")+"]")
	}
}
