package access

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
)

// Selection is a compiled export. It determines what a view contains, and is evaluated when a
// context is created or moved or the policy changes, never per sample.
type Selection struct {
	name  string
	right model.Right
	parts []*part // a context must be selected by all parts
	key   string

	subjects Subjects // nil if only paths decide
}

// part is one of the exports whose intersection forms a selection.
type part struct {
	matchers []matcher // sorted by text; none covers another
	rules    ruleList  // the same patterns, with the export's right
	whole    bool      // the patterns match every path
	kinds    map[string]bool
	except   map[string]bool
	without  [model.EntryEvent + 1]bool // indexed by sort; EntryUnknown is set if any other is
	hidden   map[Hidden]bool
	digests  bool // some names in hidden are hashes; see digestOf
	events   model.Severity
	secrets  bool
	people   *area // the area to omit; nil if the export includes users
	key      string
	source   Export // as given, for restrictions
}

// NewSelection compiles an export. areas defines where users and roles are; empty areas mean the
// defaults.
func NewSelection(e Export, areas Areas) (*Selection, error) {
	if err := e.validate(); err != nil {
		return nil, err
	}
	p := &part{kinds: set(e.Kinds), except: set(e.ExceptKinds), hidden: map[Hidden]bool{}, events: e.Events, secrets: e.Secrets}
	for _, sort := range e.Without {
		p.without[sort], p.without[model.EntryUnknown] = true, true
	}
	for _, kinds := range []map[string]bool{p.kinds, p.except} {
		if kinds[KindAlert] { // alerts and incidents go with their definitions
			kinds[KindOpenAlert], kinds[KindIncident] = true, true
		}
		if kinds[KindIncident] {
			kinds[KindIncidents], kinds[KindIncidentEntry] = true, true
		}
	}
	paths := minimal(e.Paths)
	for _, pattern := range paths {
		p.matchers = append(p.matchers, compile(pattern))
		p.rules = append(p.rules, policyRule{matcher: compile(pattern), right: e.Right, number: len(p.rules) + 1, related: e.Related, alerts: e.ViewAlerts, exported: true})
		p.whole = p.whole || covers(pattern, model.Everything)
	}
	for _, h := range e.Hide {
		p.hidden[h] = true
		p.digests = p.digests || strings.HasPrefix(h.Name, digestPrefix)
	}
	people := areas.orDefault().People
	if !e.People {
		compiled := people.compile()
		p.people = &compiled
	}
	p.key, p.source = partKey(e, paths, people), e
	if !p.whole { // older releases selected other contexts, so their consumers must compare
		p.key += " related=" + strconv.FormatBool(e.Related)
	}
	if !p.whole && e.ViewAlerts {
		p.key += " with alerts"
	}
	if e.Withheld&WithheldIncidents != 0 {
		p.key += " without incidents"
	}
	if !p.whole || len(p.kinds)+len(p.except) > 0 { // older ones also sent summaries, and whole records of alerts
		p.key += " masked"
	}
	return &Selection{name: e.Name, right: e.Right, parts: []*part{p}, key: hash(p.key)}, nil
}

// minimal sorts the patterns and drops those that others cover, so that equivalent exports are more
// likely to share a view.
func minimal(patterns []model.Pattern) []model.Pattern {
	sorted := slices.SortedFunc(slices.Values(patterns), func(a, b model.Pattern) int { return strings.Compare(a.String(), b.String()) })
	sorted = slices.CompactFunc(sorted, model.Pattern.Equal)
	var kept []model.Pattern
	for i, p := range sorted {
		covered := false
		for j, other := range sorted {
			// If two patterns cover each other, keep the first.
			if covered || i == j {
				continue
			}
			covered = covers(other, p) && (j < i || !covers(p, other))
		}
		if !covered {
			kept = append(kept, p)
		}
	}
	return kept
}

// partKey returns an export's content as canonical text. If users are omitted, it includes the
// definition of their area.
func partKey(e Export, paths []model.Pattern, people Area) string {
	form := struct {
		Paths, PeoplePaths                    []model.Pattern
		Kinds, ExceptKinds, Hide, PeopleKinds []string
		Without                               []string
		Events                                model.Severity
		Secrets, People                       bool
	}{
		Paths: paths, Kinds: canonical(e.Kinds), ExceptKinds: canonical(e.ExceptKinds), Events: max(e.Events, model.SeverityDebug),
		Secrets: e.Secrets, People: e.People,
	}
	for _, sort := range e.Without {
		form.Without = append(form.Without, sort.String())
		if sort == model.EntryEvent {
			form.Events = 0
		}
	}
	form.Without = canonical(form.Without)
	for _, h := range e.Hide {
		form.Hide = append(form.Hide, h.Kind+":"+h.Name)
	}
	form.Hide = canonical(form.Hide)
	if !e.People {
		form.PeoplePaths = minimal(people.Patterns)
		form.PeopleKinds = canonical(people.Kinds)
	}
	encoded, _ := json.Marshal(form) // patterns, names and booleans always encode
	return string(encoded)
}

func canonical(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Name returns the export's name. An intersection has the name of its first operand.
func (s *Selection) Name() string { return s.name }

// Right returns the maximum right granted on selected contexts.
func (s *Selection) Right() model.Right { return s.right }

// Key identifies the selected content. Selections with equal keys select and hide the same things,
// so their exports share one view. The name and right are excluded because they affect what may be
// done, not what is sent. Different keys may still select the same content.
func (s *Selection) Key() string { return s.key }

// Selects reports whether the context of this path and kind belongs to the view.
func (s *Selection) Selects(path model.Path, kind string) bool { return s.Omits(path, kind) == "" }

// HidesEntity reports whether a setting, variable, function or event of a selected context is
// omitted from its schema. An entry of unknown sort is omitted if any sort is.
func (s *Selection) HidesEntity(kind string, sort model.EntrySort, name string, secret bool) bool {
	return s.OmitsEntity(kind, sort, name, secret) != ""
}

// ShowsEvent reports whether an event of a selected context is exported. An event without a
// severity is exported only if there is no minimum severity.
func (s *Selection) ShowsEvent(kind, name string, severity model.Severity) bool {
	for _, p := range s.parts {
		if p.events > model.SeverityDebug && severity < p.events {
			return false
		}
	}
	return !s.HidesEntity(kind, model.EntryEvent, name, false)
}

// LeastEvent returns the minimum severity of exported events, or a value above SeverityCritical if
// none are exported.
func (s *Selection) LeastEvent() model.Severity {
	minimum := model.SeverityDebug
	for _, p := range s.parts {
		minimum = max(minimum, p.events)
		if p.without[model.EntryEvent] {
			return model.SeverityCritical + 1
		}
	}
	return minimum
}

// ShowsAllEvents reports whether all events are exported, except possibly those of users, roles and
// withheld incidents. If so, no other export of the same tree adds any.
func (s *Selection) ShowsAllEvents() bool {
	for _, p := range s.parts {
		if len(p.kinds)+len(p.except)+len(p.hidden) > 0 || p.without[model.EntryUnknown] || p.events > model.SeverityDebug {
			return false
		}
		if !slices.ContainsFunc(p.matchers, func(m matcher) bool { return covers(m.pattern, model.Everything) }) {
			return false
		}
	}
	return true
}

// MayMatchBelow reports whether anything at or below path might be selected. If not, a tree walk
// can skip the subtree.
func (s *Selection) MayMatchBelow(path model.Path) bool {
	for _, p := range s.parts {
		if !slices.ContainsFunc(p.rules, func(r policyRule) bool { return r.mayMatchBelow(path) }) {
			return false
		}
	}
	return true
}

// And returns the intersection of two selections, with the lower of their rights. Both must refer
// to the same tree.
func (s *Selection) And(other *Selection) *Selection {
	parts := slices.Concat(s.parts, other.parts)
	slices.SortFunc(parts, func(a, b *part) int { return strings.Compare(a.key, b.key) })
	keys := make([]string, len(parts))
	for i, p := range parts {
		keys[i] = p.key
	}
	return &Selection{name: s.name, right: min(s.right, other.right), parts: parts, key: hash(strings.Join(slices.Compact(keys), "\n")), subjects: s.subjects}
}

// rightOn returns the right granted on an entity, or RightNone if it is not selected.
func (s *Selection) rightOn(e *Entity) model.Right {
	if !s.SelectsEntity(e) || e.Name != "" && s.HidesEntity(e.Kind, e.Sort, e.Name, e.Secret) {
		return model.RightNone
	}
	if e.isSummary() && s.hidesSummaries(e) {
		return model.RightNone
	}
	if e.Severity != 0 && e.Severity < s.LeastEvent() {
		return model.RightNone
	}
	if s.withheldAction(e) != 0 {
		return model.RightView
	}
	if e.Subject == nil {
		return s.right
	}
	right := model.RightAdminister
	for _, p := range s.parts {
		right = min(right, p.rightOn(e))
	}
	return right
}

// guaranteed returns a lower bound on the right over all paths that the pattern matches. It is
// RightNone if the selection hides anything.
func (s *Selection) guaranteed(pattern model.Pattern) model.Right {
	for _, p := range s.parts {
		hidesContexts := len(p.kinds)+len(p.except) > 0 || p.people != nil
		hidesEntries := len(p.hidden) > 0 || p.without[model.EntryUnknown]
		hidesData := p.events > model.SeverityDebug || !p.secrets
		if hidesContexts || hidesEntries || hidesData {
			return model.RightNone
		}
		if !slices.ContainsFunc(p.matchers, func(m matcher) bool { return covers(m.pattern, pattern) }) {
			return model.RightNone
		}
	}
	return s.right
}
