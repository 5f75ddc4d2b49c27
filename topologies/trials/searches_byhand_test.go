package trials

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"unicode"

	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// perch is a node's place in the test network, and the minimum severity that the node above copies.
type perch struct {
	above, path string
	copied      model.Severity
}

var perches = map[string]perch{
	"hq":      {},
	"north":   {"hq", "/north", model.SeverityError},
	"south":   {"hq", "/south", model.SeverityWarning},
	"berlin":  {"north", "/north/berlin", model.SeverityNotice},
	"hamburg": {"north", "/north/hamburg", model.SeverityWarning},
}

var perched = slices.Sorted(maps.Keys(perches))

// behind are a node and all below it.
func behind(node string) []string {
	found := []string{node}
	for _, name := range perched {
		if perches[name].above == node {
			found = append(found, behind(name)...)
		}
	}
	return found
}

func allBut(node string) []string {
	return slices.DeleteFunc(slices.Clone(perched), func(name string) bool { return name == node })
}

// noted is a confirmed event, with the test's own record of it.
type noted struct {
	node, device          string
	name, source, message string
	severity              model.Severity
	liters                int // -1 where the event does not say

	id        string // of its node
	position  model.Position
	committed model.Time // as its node lists it; 0 until it was asked
}

var (
	drops = []string{"drip", "drop"}
	taps  = []string{"tap-1", "tap-2", "tap-10", ""}
	aquas = []string{"Water", "waterfall", "WATER-7", "Überlauf", "überall", "leaks;", "(leaking)", "wasser/7"}
	taken = []string{"/devices/a", "/devices/b"}
)

func one[T any](random *rand.Rand, of []T) T { return of[random.IntN(len(of))] }

// happening generates a random event.
func happening(random *rand.Rand, node string) *noted {
	return &noted{
		node: node, device: one(random, taken), name: one(random, drops), source: one(random, taps), severity: model.SeverityDebug + model.Severity(random.IntN(6)),
		message: one(random, aquas) + " " + one(random, aquas) + " " + one(random, aquas), liters: random.IntN(11) - 1,
	}
}

func (d *noted) event() *apiv1.Event {
	e := &apiv1.Event{Name: d.name, Source: d.source, Message: d.message, Severity: d.severity.String()}
	if d.liters >= 0 {
		e.Fields = []*apiv1.EventField{{Name: "liters", Type: "int64", Value: structpb.NewStringValue(fmt.Sprint(d.liters))}}
	}
	return e
}

func (d *noted) String() string {
	return fmt.Sprintf("%s %s of %s%s from %q, committed %s as %s: %q, %d liters", d.severity, d.name, d.node, d.device, d.source, d.committed, d.position, d.message, d.liters)
}

// path is where hq has the event's device.
func (d *noted) path() string { return perches[d.node].path + d.device }

// order is the one in which events stand in answers.
func (d *noted) order(other *noted) int {
	return cmp.Or(cmp.Compare(d.committed, other.committed), strings.Compare(d.id, other.id), cmp.Compare(d.position.Epoch.Ordinal, other.position.Epoch.Ordinal), cmp.Compare(d.position.Number, other.position.Number))
}

// reached reports whether an online node has the event: its origin, or a node above with a copy.
func (d *noted) reached(away []string) bool {
	least := model.SeverityDebug
	for node := d.node; node != ""; node = perches[node].above {
		if d.severity >= least && !slices.Contains(away, node) {
			return true
		}
		least = max(least, perches[node].copied)
	}
	return false
}

// mayKnow is an independent implementation of what exports and rules let a user at hq see. Hamburg
// exports only one device, and eve may see hq's first device and the north, except berlin's second
// device.
func mayKnow(who, path string) bool {
	switch {
	case path == "/north/hamburg/devices/b":
		return false
	case who != "eve":
		return true
	}
	return path == "/devices/a" || strings.HasPrefix(path, "/north/") && path != "/north/berlin/devices/b"
}

func below(path, at string) bool { return path == at || strings.HasPrefix(path, at+"/") }

// asked is a query, with a reference implementation of which events match.
type asked struct {
	*apiv1.SearchRequest
	who  string
	fits []func(d *noted) bool
}

func (q *asked) holds(d *noted) bool {
	return mayKnow(q.who, d.path()) && !slices.ContainsFunc(q.fits, func(fits func(*noted) bool) bool { return !fits(d) })
}

// conditions are what can be asked for in CEL.
var conditions = []struct {
	text string
	fits func(d *noted) bool
}{
	{`fields.liters < 3`, func(d *noted) bool { return d.liters >= 0 && d.liters < 3 }},
	{`!has(fields.liters) || severity == critical`, func(d *noted) bool { return d.liters < 0 || d.severity == model.SeverityCritical }},
	{`fields.liters in [2, 3, 5, 7] && source.startsWith("tap-1")`, func(d *noted) bool {
		return slices.Contains([]int{2, 3, 5, 7}, d.liters) && strings.HasPrefix(d.source, "tap-1")
	}},
	{`message.contains("leak") && !(severity < warning)`, func(d *noted) bool { return strings.Contains(d.message, "leak") && d.severity >= model.SeverityWarning }},
	{`path.below("/north/berlin") || path.below("/devices")`, func(d *noted) bool { return d.node == "berlin" || d.node == "hq" }},
	{`path == "/south/devices/a" || path.below("/north/hamburg") || name == "drip"`, func(d *noted) bool {
		return d.path() == "/south/devices/a" || d.node == "hamburg" || d.name == "drip"
	}},
}

// question generates a random query that matches only this test's events.
func question(random *rand.Rand, known []*noted) *asked {
	q := &asked{SearchRequest: &apiv1.SearchRequest{Filter: &apiv1.EventFilter{}, Newest: random.IntN(3) > 0, Limit: uint32(1 + random.IntN(80))}, who: one(random, []string{"admin", "eve"})}
	add := func(fits func(d *noted) bool) { q.fits = append(q.fits, fits) }
	f := q.Filter
	switch random.IntN(3) {
	case 0:
		f.Name = one(random, drops)
		add(func(d *noted) bool { return d.name == f.GetName() })
	case 1:
		f.Source = taps[random.IntN(3)]
		add(func(d *noted) bool { return d.source == f.GetSource() })
	default:
		f.Text = one(random, []string{"water", "WATER*", "leak*", "über*", "7", "water-7", "leaks überlauf", "wasser wat*"})
		add(func(d *noted) bool { return hasWords(d.message, f.GetText()) })
	}
	if random.IntN(2) == 0 {
		least := model.SeverityDebug + model.Severity(random.IntN(6))
		f.Severity = least.String()
		add(func(d *noted) bool { return d.severity >= least })
	}
	if random.IntN(2) == 0 {
		c := one(random, conditions)
		f.Where = c.text
		add(c.fits)
	}
	if random.IntN(4) == 0 {
		f.Path = one(random, []string{"/north", "/north/berlin", "/north/hamburg/devices", "/north/berlin/devices/a", "/devices/a"})
		add(func(d *noted) bool { return below(d.path(), f.GetPath()) })
	}
	if random.IntN(3) == 0 {
		from := one(random, known).committed
		q.From = from.String()
		add(func(d *noted) bool { return d.committed >= from })
	}
	if random.IntN(3) == 0 {
		q.before(one(random, known).committed)
	}
	return q
}

// before asks for what was committed before a time.
func (q *asked) before(until model.Time) {
	q.Until = until.String()
	q.fits = append(q.fits, func(d *noted) bool { return d.committed < until })
}

// hasWords reports whether a message has all the words of a text. A word that ends in * matches as a
// prefix.
func hasWords(message, text string) bool {
	apart := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	has := strings.FieldsFunc(strings.ToLower(message), apart)
	for part := range strings.FieldsSeq(strings.ToLower(text)) {
		if strings.Contains(part, "-") && !strings.Contains(strings.ToLower(message), part) {
			return false // a term with punctuation matches as written
		}
		for _, word := range strings.FieldsFunc(part, apart) {
			begins := strings.HasSuffix(part, "*")
			if !slices.ContainsFunc(has, func(h string) bool { return h == word || begins && strings.HasPrefix(h, word) }) {
				return false
			}
		}
	}
	return true
}
