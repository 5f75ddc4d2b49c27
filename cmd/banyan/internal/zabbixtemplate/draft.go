package zabbixtemplate

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"banyan/internal/text/clip"
	"banyan/internal/text/lazyregexp"
)

const (
	maxName = 56
	// maxSchemaBytes leaves room for the driver's own variables within model.MaxSchemaBytes.
	maxSchemaBytes = 48 << 10
)

// reserved lists the names that the drivers use, and the CEL keywords that cannot follow "vars.".
const reserved = keywords + ` poll_interval timeout enabled parent profile member state state_since last_error polls last_poll_duration poll_now
	address version community user auth_protocol auth_password priv_protocol priv_password context_name interfaces max_rows max_oids
	max_repetitions retries encoding watch_processes watch_services watched_processes uptime boot_time restarts profile_used profiles_used
	problems actual_interval description object_id contact name location services walk health_note cpu_percent memory_used_percent temperature
	fan_status power_supply_status battery_charge battery_runtime battery_health on_battery allowed_commands tls ca server_name
	server_subject client_certificate client_key insecure_skip_verify legacy_tls secret_macros`

const keywords = "true false null in as break const continue else for function if import let loop package namespace return var void while"

// draft is a profile under construction.
type draft struct {
	kind                   string
	device                 *scope
	tables                 []*scope
	checks                 []*trigger
	tableNames, checkNames names
	secrets                []secretMacro // the secret macros that its item keys use
	usesAddress            bool          // an item key contains the host's address
}

// scope is a container of points: the device itself, or one of its tables.
type scope struct {
	*draft
	name             string // empty for the device
	keys             fields // the table's entries in the profile
	points           []*point
	names            names
	maxPoints, bytes int               // bytes estimates the size of the points in the schema
	macros           map[string]*point // the columns of discovery macros, by {#NAME}
	factors          map[string]*point // numeric copies of those columns, for use as multipliers
	blank            []string          // macros that count as "" if the device has no value for them
	transient        bool              // it is normal for rows to appear and disappear
}

// point is a variable or a table column, converted from a Zabbix item.
type point struct {
	scope      *scope
	name, unit string
	keys       fields        // its entries in the profile
	text       bool          // its type is string
	named      *point        // the second point with the names from the item's value map, or nil
	interval   time.Duration // the item's update interval; 0 if unknown
	rows       value         // the condition that selects the rows in which Zabbix creates the item
	discards   bool          // the item discards unchanged values
	heartbeat  time.Duration // how often the item stores an unchanged value anyway; 0 for never
	truncated  bool          // Zabbix truncates the item to an integer, while the point keeps the decimals
	substitute *value        // the value that Zabbix uses if the device lacks the item
}

// add appends a point, under a name that is still free.
func (s *scope) add(p *point, name, description string) error {
	description = shorten(description, 120)
	size := len(name) + len(description) + len(p.unit) + 20
	if len(s.points) >= s.maxPoints || s.bytes+size > maxSchemaBytes {
		return fmt.Errorf("the profile or table is full, with %d variables", len(s.points))
	}
	p.scope = s
	p.name = s.names.take(name, "_")
	s.bytes += size
	p.keys.text("unit", p.unit)
	p.keys.text("description", description)
	s.points = append(s.points, p)
	return nil
}

// source returns the profile as YAML.
func (d *draft) source(title, description string) string {
	var b strings.Builder
	section := func(indent, name string, points []*point) {
		if len(points) > 0 {
			b.WriteString(indent + name + ":\n")
		}
		for _, p := range points {
			fmt.Fprintf(&b, "%s  %s: %s\n", indent, quote(p.name), p.keys)
		}
	}
	block := func(name string, keys fields) {
		fmt.Fprintf(&b, "  %s:\n    %s\n", quote(name), strings.Join(keys, "\n    "))
	}
	head := fields{"kind: " + d.kind}
	head.text("title", title)
	head.text("description", shorten(description, 2000))
	d.declareMacros(&head)
	b.WriteString(strings.Join(head, "\n") + "\n")
	section("", "points", d.device.points)
	if len(d.tables) > 0 {
		b.WriteString("tables:\n")
	}
	for _, table := range d.tables {
		block(table.name, table.keys)
		section("    ", "columns", table.points)
	}
	if len(d.checks) > 0 {
		b.WriteString("checks:\n")
	}
	for _, c := range d.checks {
		block(c.name, c.keys)
	}
	return b.String()
}

// fields are the entries of a YAML mapping, in order.
type fields []string

// text adds an entry, unless the text is empty.
func (f *fields) text(key, text string) {
	if text != "" {
		*f = append(*f, key+": "+quote(text))
	}
}

// value adds an entry whose value prints as YAML.
func (f *fields) value(key string, v any) { *f = append(*f, fmt.Sprint(key, ": ", v)) }

// String returns the mapping on one line.
func (f fields) String() string { return "{" + strings.Join(f, ", ") + "}" }

var (
	plain     = lazyregexp.New(`^(?:[A-Za-z][\w./-]*(?: [\w./-]+)*|\d+(?:\.\d+){2,})$`)
	ambiguous = lazyregexp.New(`^(?i:null|true|false|yes|no|on|off|y|n)$`)
)

// quote returns text as a YAML scalar, in quotes only if they are needed.
func quote(text string) string {
	switch text = strings.ToValidUTF8(text, "\ufffd"); {
	case plain.MatchString(text) && !ambiguous.MatchString(text):
		return text
	case printable(text) == text:
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return strconv.Quote(text)
}

// printable replaces characters that could break a line or control a terminal with spaces.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// shorten turns text into one line of at most maxBytes bytes.
func shorten(text string, maxBytes int) string {
	return clip.Marked(strings.Join(strings.Fields(printable(text)), " "), maxBytes, "...")
}

// names is a set of names that are taken.
type names map[string]bool

// take reserves and returns name, with a number appended if the name is taken.
func (n names) take(name, separator string) string {
	free := name
	for i := 2; n[free]; i++ {
		free = name + separator + strconv.Itoa(i)
	}
	n[free] = true
	return free
}

var (
	anyMacro = lazyregexp.New(`\{[^{}]*(?:\{[^{}]*\}[^{}]*)*\}|\$\d`)
	word     = lazyregexp.New(`[a-z0-9]+`)
	accents  = lazyregexp.New(`\pM`)
)

// withoutMacros removes the macros from a name, and the punctuation that they leave behind.
func withoutMacros(text string) string {
	text = strings.NewReplacer("()", "", "[]", "", `""`, "").Replace(anyMacro.ReplaceAllString(text, ""))
	return strings.Trim(strings.ReplaceAll(shorten(text, 500), " :", ":"), " :-")
}

// slug builds a name from the Latin words of a text. The name must begin with a letter, so fallback
// is used if there are no words, and as a prefix before a digit.
func slug(text, separator, fallback string) string {
	words := word.FindAllString(strings.ToLower(accents.ReplaceAllString(norm.NFD.String(withoutMacros(text)), "")), maxName)
	name := strings.Join(words, separator)
	if name != "" && name[0] <= '9' {
		name = fallback + separator + name
	}
	name = cmp.Or(name, fallback)
	return strings.TrimRight(name[:min(len(name), maxName)], separator)
}

// latinName returns the name of an item or rule, or its key if the name is mostly in another script.
func (t *template) latinName(n *node) string {
	name, balance := t.describe(n), 0
	for _, r := range name {
		if unicode.Is(unicode.Latin, r) {
			balance++
		} else if unicode.IsLetter(r) {
			balance--
		}
	}
	if balance <= 0 {
		return n.get("key")
	}
	return name
}

func durationText(d time.Duration) string {
	switch {
	case d%time.Hour == 0:
		return fmt.Sprint(int64(d/time.Hour), "h")
	case d%time.Minute == 0:
		return fmt.Sprint(int64(d/time.Minute), "m")
	}
	return fmt.Sprint(int64(d/time.Second), "s")
}
