package blind

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// maxNamed is how many values or devices a message names. It counts the rest.
const maxNamed = 5

// Finding is the state of the alert about one piece of equipment.
type Finding struct {
	Scope, Subject model.Path
	// OfMany marks the root cause for MQTT devices that became blind at once. Subject is their source.
	OfMany bool

	// Text follows the subject's label in the message. It is empty if no limit is blind any more.
	Text      string
	Recovered bool // Text is empty because the values can be judged again
	Worse     bool // a further value is blind

	Limits []lifecycle.Blinded
	Named  []model.Path // the parts that Text and Limits name; empty if that is only the subject
	Local  bool
	Behind model.Path // the outage that explains it, or the root
}

// findings turns the reviews of one source into findings.
func (m *Monitor) findings(source equipmentKey, reviews []*review) (found []Finding) {
	bySubject := map[model.Path][]*review{} // a device can have both pushed and polled values
	for _, r := range reviews {
		bySubject[r.subject] = append(bySubject[r.subject], r)
	}

	many := Finding{Scope: source.scope, Subject: source.subject, OfMany: true}
	var members []*tracker
	var labels []string
	for subject, parts := range bySubject {
		f, blind := m.findingOf(parts)
		many.Recovered = many.Recovered || parts[0].released
		if r := parts[0]; r.inGroupOutage {
			r.inGroupOutage = len(blind) > 0
			many.Recovered = many.Recovered || f.Recovered
		}
		if parts[0].inGroupOutage {
			f.Behind = cmp.Or(f.Behind, source.subject)
			many.Worse = many.Worse || f.Worse
			members = append(members, blind...)
			name, _ := source.subject.Below(subject)
			labels = append(labels, strings.TrimPrefix(strings.TrimPrefix(name.String(), "/topics"), "/"))
		}
		found = append(found, f)
	}

	if len(members) > 0 {
		slices.Sort(labels)
		many.Text = "the limits on " + enumerate(labels) + " cannot be judged; they lost their values at the same time"
		many.describe(members)
		many.Named = []model.Path{access.NameAllBelow(source.subject)}
	}
	if many.Text != "" || many.Recovered {
		found = slices.Insert(found, 0, many) // a root cause is raised before what it explains
	}
	return found
}

// findingOf returns the finding for one subject, and the values that are blind for another reason
// than the subject's outage.
func (m *Monitor) findingOf(parts []*review) (f Finding, blind []*tracker) {
	first := parts[0]
	f = Finding{Scope: first.scope, Subject: first.subject, Behind: first.condition.outage}
	var cutOff []*tracker
	var outage string
	for _, r := range parts {
		blind = append(blind, r.blindValues()...)
		f.Worse = f.Worse || r.worsened
		f.Recovered = f.Recovered || r.recovered
		if r.outage.Told != "" {
			outage = r.outage.Told
			cutOff = append(cutOff, r.watchedThroughOutage()...)
		}
	}

	switch {
	case len(blind) > 0:
		f.Text = m.textOf(first.subject, blind)
		if !slices.ContainsFunc(blind, func(t *tracker) bool { return t.Behind.IsRoot() }) {
			f.Behind = cmp.Or(f.Behind, slices.MinFunc(blind, func(a, b *tracker) int { return a.Behind.Compare(b.Behind) }).Behind)
		}
		f.describe(blind)
	case len(cutOff) > 0:
		f.Text = outage + ", so its limits cannot raise an alert"
		f.Behind = cmp.Or(f.Behind, first.source) // while it starts
		f.describe(cutOff)
	}
	return f, blind
}

func (m *Monitor) textOf(subject model.Path, blind []*tracker) string {
	var texts []string
	for _, t := range blind {
		texts = append(texts, m.nameOf(subject, t)+" "+t.Told)
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)

	if len(texts) == 1 {
		return texts[0] + ", so its limit cannot raise an alert"
	}
	return enumerate(texts) + ", so their limits cannot raise an alert"
}

// nameOf names a value within its equipment.
func (m *Monitor) nameOf(subject model.Path, t *tracker) string {
	at := t.at
	part, _ := m.Tree.Lookup(at.Path)
	label := cmp.Or(part.Label, at.Path.Base())
	switch metric := at.Path.Parent().Base(); {
	case at.Path == subject, label == "values": // where devices without a profile put their fields
		return at.Name
	case part.Label == "" && metric == at.Name: // a received series without labels
		return at.Name
	case label == at.Name: // a scraped one
		label = metric
	case at.Name == "value" && t.group.series:
		return metric + " of " + label
	case at.Name == "value" && subject != t.group.equipment.source: // a topic with a plain payload
		return label
	}
	return at.Name + " of " + label
}

// enumerate joins texts as "a, b and c", naming at most maxNamed. texts must not be empty.
func enumerate(texts []string) string {
	if len(texts) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(texts[:maxNamed], ", "), len(texts)-maxNamed)
	}
	if last := len(texts) - 1; last > 0 {
		return strings.Join(texts[:last], ", ") + " and " + texts[last]
	}
	return texts[0]
}

// describe sets Limits, Named and Local, which decide who gets and sees the alert. With too many
// paths, the limits are listed for the subject instead, and only a user who may see everything
// below it gets the whole text.
func (f *Finding) describe(values []*tracker) {
	f.Local = true
	limits, paths := map[lifecycle.Blinded]bool{}, map[model.Path]bool{}
	for _, t := range values {
		paths[t.at.Path] = true
		f.Local = f.Local && t.group.Local
	}

	tooMany := len(paths) > lifecycle.MaxBlindedPaths
	for _, t := range values {
		limit := t.group.Blinded
		limit.Path = t.at.Path
		if tooMany {
			limit.Path = f.Subject
		}
		if !limits[limit] {
			limits[limit] = true
			f.Limits = append(f.Limits, limit)
		}
	}

	f.Named = slices.SortedFunc(maps.Keys(paths), model.Path.Compare)
	if tooMany {
		f.Named = append(f.Named[:lifecycle.MaxBlindedPaths], access.NameAllBelow(f.Subject))
	} else if len(paths) == 1 && paths[f.Subject] {
		f.Named = nil
	}
	slices.SortFunc(f.Limits, func(a, b lifecycle.Blinded) int {
		return cmp.Or(a.Definition.Compare(b.Definition), a.Path.Compare(b.Path), strings.Compare(a.Check, b.Check))
	})
}
