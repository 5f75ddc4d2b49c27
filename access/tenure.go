package access

import "banyan/model"

// Tenure identifies how a user was signed in when they saved a definition. Only the user's own node
// interprets it.
type Tenure struct {
	// Account tells the user from a later one of the same name. It is zero for a local caller.
	Account model.ContextID `json:"account,omitzero"`
	// Term numbers the periods of an account. A new one begins when the user loses a role.
	Term int `json:"term,omitempty"`
	// Token is the name of the API token, if one was used.
	Token string `json:"token,omitempty"`
	// Unkept means that the definition was saved after the tenure had ended, by a task or an assignment.
	// It never gets the kept rights.
	Unkept bool `json:"unkept,omitempty"`
}

// Tenures knows which tenures of this node's users have ended. It must be immutable.
type Tenures interface {
	// Term returns the term in which an account saves definitions now.
	Term(account model.ContextID) int
	// Ended reports whether a tenure has ended, and if so, what is left of it.
	Ended(t Tenure) (Remains, bool)
}

// Remains are the rights of a tenure that has ended.
type Remains struct {
	// Acts means that the user's present rights still apply to what does more than watch.
	Acts bool
	// Kept applies to the definitions that only watch. It is nil if the last rights are not known.
	Kept *Policy
}

// WithTenures returns an authorizer that applies t to the authors of definitions.
func (d *Decider) WithTenures(t Tenures) *Decider {
	with := *d
	with.tenures = t
	return &with
}

// Tenures returns what was given to WithTenures, or nil.
func (d *Decider) Tenures() Tenures { return d.tenures }

// RulesOf returns the rules and the names of the roles of a local user who has not been disabled.
// The caller must not change the rules.
func (d *Decider) RulesOf(name string) (rules []Rule, roles []string, enabled bool) {
	policy := d.people[name]
	if policy == nil {
		return nil, nil, false
	}
	for _, span := range policy.roles {
		if span.name != "" {
			roles = append(roles, span.name)
		}
	}
	return policy.source, roles, true
}

// Keeps reports whether an author's definitions that only watch have kept rights in place of the
// present ones. After a dismissal, those allow nothing.
func (d *Decider) Keeps(who Principal) bool {
	if who.Link != "" {
		return d.keptRestriction(&who) != nil
	}
	remains, ended := d.remainsOf(&who)
	return ended && remains.Kept != nil && !who.Tenure.Unkept
}

func (d *Decider) remainsOf(who *Principal) (Remains, bool) {
	if d.tenures == nil || who.Tenure.Account.IsZero() {
		return Remains{}, false
	}
	return d.tenures.Ended(who.Tenure)
}

// localPolicy returns the policy of a local user, or of a definition that one has saved.
func (d *Decider) localPolicy(who *Principal) *Policy {
	switch remains, ended := d.remainsOf(who); {
	case ended && who.Watches && !who.Tenure.Unkept:
		return remains.Kept
	case ended && !remains.Acts:
		return nil
	}
	return d.people[who.Chain.Person.Name]
}

func (d *Decider) keptRestriction(who *Principal) *Restriction {
	if who.Restriction != nil || who.Tenure.Unkept {
		return nil
	}
	return d.authors[AuthorKey{Link: who.Link, Author: who.Author, Kept: true}]
}

// Snapshot returns a principal's present rights on this node's tree, in a form that depends on no
// user, link or export. Read the stored form with ParseSnapshot.
func (d *Decider) Snapshot(who Principal) *Restriction {
	return d.Restrict(who, []Mount{{Path: model.Root}})
}

// ParseSnapshot reads an encoded Snapshot.
func ParseSnapshot(encoded []byte) (*Restriction, error) {
	return ParseRestriction(encoded, func(export string) (string, model.Path, bool) { return export, model.Root, true })
}

// RightOn returns the right that a result of ParseSnapshot gives on an entity.
func (r *Restriction) RightOn(e Entity) model.Right {
	if r.All {
		return model.RightAdminister
	}

	highest := model.RightNone
	for _, way := range r.Ways {
		right := model.RightAdminister
		for i := range way.Filters {
			right = min(right, way.Filters[i].rightOn(&e))
		}
		highest = max(highest, right)
	}
	return highest
}
