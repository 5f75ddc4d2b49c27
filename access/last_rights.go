package access

import (
	"encoding/json"

	"banyan/model"
)

// RightsOf returns a principal's own rights in a form that can be stored: a local user's rules, or the
// restriction of another node's user. It is nil for a user who is removed or disabled. Another node
// reports such a user as one who has no rights at all.
func (d *Decider) RightsOf(who Principal) []byte {
	var rights any
	if policy := d.policyOf(&who); policy != nil {
		rights = policy.source
	} else if r := d.restrictionOf(&who); who.Link != "" && (r.All || len(r.Ways) > 0) {
		rights = r
	} else {
		return nil
	}

	encoded, _ := json.Marshal(rights) // valid rules always encode
	return encoded
}

// WithRights returns an authorizer for one principal, who has the rights that RightsOf once returned.
// Their scope, and what this node now grants their link, still apply.
func (d *Decider) WithRights(who Principal, rights []byte) (*Decider, error) {
	own := *d
	if who.Link != "" {
		r, err := ParseRestriction(rights, func(export string) (string, model.Path, bool) { return export, model.Root, true })
		if err != nil {
			return nil, err
		}
		own.authors = map[AuthorKey]*Restriction{{who.Link, who.Author}: r}
		return &own, nil
	}

	var rules []Rule
	if err := json.Unmarshal(rights, &rules); err != nil {
		return nil, err
	}
	policy, err := NewPolicy(rules)
	if err != nil {
		return nil, err
	}
	own.people = map[string]*Policy{who.Chain.Person.Name: policy}
	return &own, nil
}
