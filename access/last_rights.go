package access

import "encoding/json"

// RightsOf returns a principal's own rights in a form that can be stored: a local user's rules, or
// the restriction of another node's user. It is nil for a user who is removed or disabled, which
// another node reports as a restriction without any rights.
func (d *Decider) RightsOf(who Principal) []byte {
	var rights any
	if policy := d.policyOf(&who); policy != nil {
		rights = policy.source
	} else {
		r := d.restrictionOf(&who)
		isKnown := func() bool { return r.All || len(r.Ways) > 0 || d.Keeps(who) }
		if who.Link == "" || !isKnown() {
			return nil
		}
		rights = r
	}

	encoded, _ := json.Marshal(rights) // valid rules always encode
	return encoded
}

// WithRights returns an authorizer that gives one principal the rights stored from RightsOf. The
// principal's scope, and the current grant of their link, still apply.
func (d *Decider) WithRights(who Principal, rights []byte) (*Decider, error) {
	narrowed := *d
	narrowed.tenures = nil
	if who.Link != "" {
		r, err := ParseSnapshot(rights)
		if err != nil {
			return nil, err
		}
		narrowed.authors = map[AuthorKey]*Restriction{{Link: who.Link, Author: who.Author}: r}
		return &narrowed, nil
	}

	var rules []Rule
	if err := json.Unmarshal(rights, &rules); err != nil {
		return nil, err
	}
	policy, err := NewPolicy(rules)
	if err != nil {
		return nil, err
	}
	narrowed.people = map[string]*Policy{who.Chain.Person.Name: policy}
	return &narrowed, nil
}
