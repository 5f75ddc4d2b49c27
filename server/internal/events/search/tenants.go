package search

import (
	"regexp"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/isolation"
)

// A tenant's probe is run by the tenant, who can read the requests that it gets. The terms of a search
// that reaches beyond the tenant may name other tenants, so the probe is asked without them, and its
// events are filtered here.

// neutralTerms matches the terms with which the node itself looks for alert transitions. They are
// safe to send, because they contain only names of transitions and random IDs.
var neutralTerms = regexp.MustCompile(`^(name|source|startsWith|in|alert_[a-z]*|[a-z2-7]{8}[0-7][0-9a-v]{6}|[\s".,()\[\]|&=])*$`)

// isForeignTo reports whether a mount is a tenant's probe, and the search is not that tenant's alone.
func (s *Query) isForeignTo(point model.Path) bool {
	tenant, inside := isolation.Above(s.Node.Tree, point)
	return inside && !tenant.Path.Contains(s.narrowed(s.Below))
}

// withholdTerms removes from a request what the probe must not learn, and reports whether the
// request now matches more.
func (m *Mount) withholdTerms(q *linkv1.SearchRequest) (wider bool) {
	q.Principal = &linkv1.Principal{Person: "search", Node: m.search.Node.Name}
	wider = q.GetText() != ""
	q.Text = ""
	q.Anywhere = false
	q.Called = model.Root.String()
	for _, term := range []*string{&q.Where, &q.Source, &q.Name} {
		if !neutralTerms.MatchString(*term) {
			*term, wider = "", true
		}
	}
	return wider
}
