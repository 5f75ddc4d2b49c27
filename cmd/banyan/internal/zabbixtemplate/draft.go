package zabbixtemplate

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"banyan/internal/clip"
	"banyan/internal/lazyregexp"
)

const (
	maxName = 56
	// maxSchemaBytes leaves room for the driver's own variables within model.MaxSchemaBytes.
	maxSchemaBytes = 48 << 10
)

// reserved are the names that the drivers use, and those that CEL cannot have after "vars.".
const reserved = keywords + ` poll_interval timeout enabled parent profile member state state_since last_error polls last_poll_duration poll_now
	address version community user auth_protocol auth_password priv_protocol priv_password context_name interfaces max_rows max_oids
	max_repetitions retries encoding watch_processes watch_services watched_processes uptime boot_time restarts profile_used profiles_used
	problems actual_interval description object_id contact name location services walk health_note cpu_percent memory_used_percent temperature
	fan_status power_supply_status battery_charge battery_runtime battery_health on_battery allowed_commands tls ca server_name
	server_subject client_certificate client_key insecure_skip_verify legacy_tls secret_macros`

const keywords = "true false null in as break const continue else for function if import let loop package namespace return var void while"

// draft is a profile in the making.
type draft struct {
	kind                   string
	device                 *scope
	tables                 []*scope
	checks                 []*trigger
	tableNames, checkNames names
	secrets                []secretMacro // those that its keys use
	usesAddress            bool          // a key has the host's address
}

// scope is the device, or one of its tables.
type scope struct {
	*draft
	name        string // empty for the device
	keys        fields
	points      []*point
	names       names
	most, bytes int
	macros      map[string]*point // the columns of discovery macros, by {#NAME}
	factors     map[string]*point // the same as numbers, for multipliers
	blank       []string          // macros that are the empty text where the device lacks them
	transient   bool              // its rows come and go by nature
}

// point is a variable or a column.
type point struct {
	scope      *scope
	name, unit string
	keys       fields
	text       bool          // it is no number
	named      *point        // shows the names of its value map
	interval   time.Duration // of its item; 0 if unknown
	rows       value         // for which Zabbix has its item
	discards   bool          // its item stores only changes
	heartbeat  time.Duration // after which it stores an unchanged value too; 0 for never
	whole      bool          // its item cuts off the decimals that it keeps
	substitute *value        // what its item gives where the device lacks it
}

// add appends a point, under a name that is still free.
func (s *scope) add(p *point, name, description string) error {
	description = shorten(description, 120)
	size := len(name) + len(description) + len(p.unit) + 20
	if len(s.points) >= s.most || s.bytes+size > maxSchemaBytes {
		return fmt.Errorf("the profile or table is full, with %d variables", len(s.points))
	}
	p.scope, p.name, s.bytes = s, s.names.take(name, "_"), s.bytes+size
	p.keys.text("unit", p.unit)
	p.keys.text("description", description)
	s.points = append(s.points, p)
	return nil
}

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

func quote(text string) string {
	switch text = strings.ToValidUTF8(text, "\ufffd"); {
	case plain.MatchString(text) && !ambiguous.MatchString(text):
		return text
	case printable(text) == text:
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return strconv.Quote(text)
}

// printable replaces what could break a line, or control a terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// shorten makes one line of at most so many bytes.
func shorten(text string, most int) string {
	return clip.Marked(strings.Join(strings.Fields(printable(text)), " "), most, "...")
}

// names is a set of names that are taken.
type names map[string]bool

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

// slug makes a name of the Latin words of a text. It begins with a letter.
func slug(text, separator, otherwise string) string {
	words := word.FindAllString(strings.ToLower(accents.ReplaceAllString(norm.NFD.String(withoutMacros(text)), "")), maxName)
	name := strings.Join(words, separator)
	if name != "" && name[0] <= '9' {
		name = otherwise + separator + name
	}
	name = cmp.Or(name, otherwise)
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
