package rules

import (
	"fmt"
	"hash/fnv"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
)

// Rule defines how events are grouped, and when a group produces a finding.
type Rule struct {
	ID       model.ContextID // the context that its findings belong to
	When     string          // condition that selects the events
	Pattern  string          // regular expression that the message must also match; By and Distinct can use its named groups
	By       []string        // attributes to group by; empty means one group
	Count    int             // the threshold, 1 to MaxCount; an aggregated event counts as many as it represents
	Distinct string          // if set, the threshold counts distinct values of this attribute instead of events
	Window   time.Duration   // the time in which the threshold must be reached
	Then     string          // condition of an event that must follow within the window
	Unless   string          // condition of an event whose absence within the window causes a finding
	Usual    float64         // fire at this multiple of the baseline per window, and at least Count; 0 turns it off
	Severity model.Severity
	Message  string // the finding's message; {count} and the names in By are placeholders; empty gives a default
	Version  string // the settings' revision, copied into findings; it has no other effect
}

// Limits of a rule.
const (
	MaxCount       = 10_000
	MaxDistinct    = 256 // distinct values
	MaxBy          = 8
	MaxWindow      = 31 * 24 * time.Hour
	maxPattern     = 4096
	maxSteps       = 2000 // instructions of a compiled pattern
	minWindow      = time.Second
	maxMessage     = 4096
	minUsualFactor = 1.1
)

// matcher is a compiled rule. It selects events and extracts their keys.
type matcher struct {
	Rule
	revision   uint64
	when, then *condition.Condition
	pattern    *regexp.Regexp
	groups     []string
	parts      []part // those of By, followed by that of Distinct if set
	message    []piece
	costly     bool // it may be slow, so it is timed
}

// Revision returns a hash of all the fields that affect findings.
func (r *Rule) Revision() uint64 {
	sum := fnv.New64a()
	fmt.Fprintf(sum, "%q %q %q %d %q %d %q %q %g %d %q", r.When, r.Pattern, r.By, r.Count, r.Distinct, r.Window, r.Then, r.Unless, r.Usual, r.Severity, r.Message)
	return sum.Sum64()
}

// Check validates a rule.
func (r Rule) Check() error {
	_, err := r.compile()
	return err
}

func (r Rule) compile() (*matcher, error) {
	m := &matcher{Rule: r, revision: r.Revision()}
	if err := r.checkNumbers(); err != nil {
		return nil, err
	}
	var err error
	if m.when, err = condition.Parse(r.When); err != nil {
		return nil, err
	}
	if m.then, err = condition.Optional(r.Then + r.Unless); err != nil {
		return nil, err
	}
	if err := m.readPattern(); err != nil {
		return nil, err
	}
	if err := m.readParts(); err != nil {
		return nil, err
	}
	m.costly = m.pattern != nil || m.when.Costly() || m.then.Costly()
	m.message, err = m.readMessage()
	return m, err
}

func (m *matcher) readParts() error {
	names := m.By
	if m.Distinct != "" {
		names = append(slices.Clone(names), m.Distinct)
	}
	for _, name := range names {
		p, err := m.partNamed(name)
		if err != nil {
			return err
		}
		if IsAbout(p.name) || slices.ContainsFunc(m.parts, func(other part) bool { return other.name == p.name }) {
			return invalid.Input("", "events cannot be grouped by %q: the name is reserved or used twice", p.name)
		}
		m.parts = append(m.parts, p)
	}
	return nil
}

func (r *Rule) checkNumbers() error {
	waitsOrDistinct := r.Then != "" || r.Unless != "" || r.Distinct != ""
	switch {
	case r.Count < 1 || r.Count > MaxCount:
		return invalid.Input("", "a count of %d: 1 to %d are allowed", r.Count, MaxCount)
	case r.Distinct != "" && r.Count > MaxDistinct:
		return invalid.Input("", "a count of %d distinct values: at most %d are allowed", r.Count, MaxDistinct)
	case r.Window < minWindow || r.Window > MaxWindow:
		return invalid.Input("", "a window of %s: %s to %s are allowed", r.Window, minWindow, MaxWindow)
	case len(r.By) > MaxBy:
		return invalid.Input("", "events are grouped by %d attributes, at most %d are allowed", len(r.By), MaxBy)
	case r.Then != "" && r.Unless != "":
		return invalid.Input("", "a rule cannot wait for an event and for its absence: set `then` or `unless`")
	case r.Usual != 0 && waitsOrDistinct:
		return invalid.Input("", "a rule with `usual` cannot have `then`, `unless` or `distinct`")
	case r.Usual != 0 && (r.Usual < minUsualFactor || r.Usual > 1e6):
		return invalid.Input("", "%g times as many as usual: %g to 1000000 are allowed", r.Usual, minUsualFactor)
	case r.Severity < model.SeverityDebug || r.Severity > model.SeverityCritical:
		return invalid.Input("", "the rule has no severity for its findings")
	}
	return nil
}

// readPattern compiles the pattern. Its size is limited, because it runs on every event that
// matches When.
func (m *matcher) readPattern() error {
	if m.Pattern == "" {
		return nil
	}
	if len(m.Pattern) > maxPattern {
		return invalid.Input("", "the pattern has %d bytes, at most %d are allowed", len(m.Pattern), maxPattern)
	}
	parsed, err := syntax.Parse(m.Pattern, syntax.Perl)
	if err != nil {
		return invalid.Input("", "the pattern cannot be read: %w", err)
	}
	if steps, err := syntax.Compile(parsed.Simplify()); err != nil || len(steps.Inst) > maxSteps {
		return invalid.Input("", "the pattern is too long: it repeats too much")
	}
	m.pattern = regexp.MustCompile(m.Pattern)
	m.groups = m.pattern.SubexpNames()
	return nil
}

// part says how to extract one grouping value from an event.
type part struct {
	name      string // as users write it
	group     int    // the pattern's capture group, or 0
	attribute string // the attribute's name in conditions
}

func (m *matcher) partNamed(name string) (part, error) {
	short := strings.TrimPrefix(name, "fields.")
	if group := slices.Index(m.groups, name); name != "" && group > 0 {
		return part{name: name, group: group}, nil
	}
	switch name {
	case "":
		return part{}, invalid.Input("", "a name in `by` or `distinct` is empty")
	case "source", "name", "path", "node", "message":
		return part{name: name, attribute: name}, nil
	}
	if name == "severity" || name == "count" || name == "time" {
		return part{}, &model.Error{Kind: model.KindInvalid, Detail: "events cannot be grouped by their " + name, Remedy: "use source, name, path, node, message, the name of a field, or a group of the pattern"}
	}
	if short == "" || len(short) > model.MaxEventSource {
		return part{}, invalid.Input("", "%.40q is not an attribute or field of an event", name)
	}
	return part{name: short, attribute: "fields." + short}, nil
}
