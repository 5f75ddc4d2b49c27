package policy

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/workflows/incidents/timeline"
)

const (
	byCause   = "cause"
	tagPrefix = "tags."
)

var (
	groupFields = []string{byCause, "site", "definition"}
	titleFields = []string{"message", "label", "site"}
	placeholder = regexp.MustCompile(`\{([^{}]*)\}`)
)

// Facts holds what a policy needs to know of an alert.
type Facts struct {
	*timeline.Alert
	Cause      string     // the ID of its root cause, if it has one
	Device     model.Path // the device of its root cause, or else its own
	Definition model.Path // as its owner has it, so that it is equal at all sites
	SiteName   string
	Tags       model.Tags
}

// Group returns what alerts must share to be one incident of this policy.
func (p *Policy) Group(f *Facts) string {
	key := []any{p.Path}
	for _, field := range p.groupBy {
		switch tag := f.Tags[strings.TrimPrefix(field, tagPrefix)]; {
		case field == "site":
			key = append(key, f.Site)
		case field == "definition":
			key = append(key, f.Definition)
		case field == byCause, tag == "": // alerts that lack the tag are not grouped by that
			key = append(key, f.Device)
		default:
			key = append(key, field, tag)
		}
	}
	return timeline.Digest(key...)
}

// Title returns the title of an incident that begins with this alert.
func (p *Policy) Title(f *Facts) string {
	values := map[string]string{"message": f.withoutHint(), "label": cmp.Or(f.Label, f.Quote.Subject.Base()), "site": f.SiteName}
	title := placeholder.ReplaceAllStringFunc(cmp.Or(p.title, "{message}"), func(match string) string {
		name := strings.Trim(match, "{}")
		if tag, isTag := strings.CutPrefix(name, tagPrefix); isTag {
			return f.Tags[tag]
		}
		return values[name]
	})

	words := strings.FieldsFunc(title, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return lifecycle.Shorten(cmp.Or(strings.Join(words, " "), f.Quote.Subject.String()), timeline.MaxTitleBytes)
}

// withoutHint returns the message without the guess at a remedy that ends an error, such as that the
// community may be wrong. The timeline still has it.
func (f *Facts) withoutHint() string {
	return message.WithoutHint(&message.Alert{Definition: f.Definition.String(), Label: f.Label, Message: f.Message})
}

// Fit is how well an alert belongs to an incident. It joins the one with the highest.
type Fit int

// Fits, from the worst.
const (
	Unrelated Fit = iota
	Reopens       // it was in this incident, which was resolved a short while ago
	SameGroup
	SameOutage
	Recurs // it was in this incident, which is not resolved
	Caused // its root cause is in this incident
)

// Fit rates how well an alert of a group fits an incident.
func (p *Policy) Fit(in *timeline.Incident, f *Facts, group string, now model.Time) Fit {
	recent := func(t model.Time) bool { return time.Duration(now-t) <= p.Within }
	resolved := in.State == timeline.Resolved
	if in.IsFull() || resolved && !recent(in.ResolvedAt) {
		return Unrelated
	}

	switch recurs := slices.ContainsFunc(in.Members, func(m *timeline.Member) bool { return m.Quote.Path == f.Quote.Path }); {
	case resolved && recurs:
		return Reopens
	case resolved:
		return Unrelated
	case in.Member(f.Cause) != nil:
		return Caused
	case recurs:
		return Recurs
	case p.sharesOutage(in, f, now):
		return SameOutage
	case in.Group == group && len(in.Members) > 0 && recent(in.Members[len(in.Members)-1].Added.Arrived):
		return SameGroup
	}
	return Unrelated
}

// Resolves reports whether it is time to resolve an incident of this policy. A withdrawn alert does
// not count as recovered. An incident that a user has reopened or merged is left to users to resolve.
func (p *Policy) Resolves(in *timeline.Incident, now model.Time) bool {
	if p.ResolveAfter == 0 || in.State == timeline.Resolved || len(in.Includes) > 0 {
		return false
	}

	var cleared model.Time
	for _, m := range in.Members {
		if m.End == nil || m.End.Value != lifecycle.Cleared {
			return false
		}
		cleared = max(cleared, m.End.Arrived)
	}

	reopened := in.Last(func(e *timeline.Entry) bool {
		return e.Kind == timeline.KindState && e.Value == timeline.Open && e.By != ""
	})
	return reopened == nil && time.Duration(now-cleared) >= p.ResolveAfter
}
