package runas

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"banyan/access"
	"banyan/model"
)

const (
	// maxTerms limits the terms of one account. Beyond it, the last one follows the user's rights.
	maxTerms = 64
	// maxTokens limits the tokens that an account remembers. Beyond it, those that expired first count as
	// revoked.
	maxTokens = 1000
)

// account is the stored past of a user, which outlasts the user. It is replaced, never changed.
type account struct {
	Name  string     `json:"name"`
	Since model.Time `json:"since"` // when it was first recorded
	Terms []term     `json:"terms,omitempty"`
	// Tokens has the expiry of each token that exists, or was removed only after it had expired.
	Tokens        map[string]model.Time `json:"tokens,omitempty"`
	StoppedTokens []string              `json:"stopped_tokens,omitempty"`
}

// term is a period in which a user has held at least some roles.
type term struct {
	Rules []access.Rule `json:"rules,omitempty"` // the last that applied; none if they are not known
	Roles []string      `json:"roles,omitempty"`
	// Ended lasts until the user is enabled and has the roles again, and Stopped for ever.
	Ended   bool `json:"ended,omitempty"`
	Stopped bool `json:"stopped,omitempty"`
}

// user is the present state of an account. The zero value is that of a removed one.
type user struct {
	exists bool
	active bool // it is enabled, and has some right
	rules  []access.Rule
	roles  []string
	tokens map[string]model.Time
	covers func([]access.Rule) bool // reports whether the user has all that the rules give
}

// continues reports whether a term lasts. Exchanging a role for one that includes it does not end it.
func (u *user) continues(t *term) bool {
	if !u.active || t.Stopped {
		return false
	}
	lostRole := slices.ContainsFunc(t.Roles, func(role string) bool { return !slices.Contains(u.roles, role) })
	return !lostRole || slices.EqualFunc(t.Rules, u.rules, sameRule) || u.covers(t.Rules)
}

func sameRule(a, b access.Rule) bool {
	return a.Pattern.Equal(b.Pattern) && a.Right == b.Right && a.Related == b.Related
}

func sameTerm(a, b term) bool {
	sameRights := slices.EqualFunc(a.Rules, b.Rules, sameRule) && slices.Equal(a.Roles, b.Roles)
	return sameRights && a.Ended == b.Ended && a.Stopped == b.Stopped
}

// following returns the account as the user's present state leaves it, and whether that differs.
func (a account) following(u *user, now model.Time) (account, bool) {
	next := a
	next.Terms = slices.Clone(a.Terms)
	present := term{Rules: u.rules, Roles: u.roles}
	for i := range next.Terms {
		if u.continues(&next.Terms[i]) {
			next.Terms[i] = present
		} else {
			next.Terms[i].Ended = true
		}
	}

	switch last := len(next.Terms) - 1; {
	case !u.active, next.presentTerm() >= 0:
	case len(next.Terms) < maxTerms, next.Terms[last].Stopped:
		next.Terms = append(next.Terms, present)
	default:
		next.Terms[last] = present
	}

	if u.exists {
		next.Tokens = unrevoked(a.Tokens, u.tokens, now)
	}
	return next, !slices.EqualFunc(a.Terms, next.Terms, sameTerm) || !maps.Equal(a.Tokens, next.Tokens)
}

// presentTerm returns the first term that lasts, or -1.
func (a account) presentTerm() int {
	return slices.IndexFunc(a.Terms, func(t term) bool { return !t.Ended })
}

// unrevoked returns the existing tokens, and the known ones that have expired.
func unrevoked(known, existing map[string]model.Time, now model.Time) map[string]model.Time {
	var expired []string
	for name, expires := range known {
		if _, exists := existing[name]; !exists && expires <= now {
			expired = append(expired, name)
		}
	}
	if len(expired) == 0 {
		return existing
	}

	all := map[string]model.Time{}
	maps.Copy(all, existing)
	slices.SortFunc(expired, func(a, b string) int { return cmp.Or(cmp.Compare(known[b], known[a]), cmp.Compare(a, b)) })
	for _, name := range expired[:min(len(expired), maxTokens)] {
		all[name] = known[name]
	}
	return all
}

// Ending says why a tenure has ended.
type Ending string

// The endings. That of a tenure which lasts is empty.
const (
	Left         Ending = "left"
	LostRole     Ending = "lost a role"
	TokenRevoked Ending = "token revoked"
	Stopped      Ending = "stopped"
)

// standing is an account with its compiled rules.
type standing struct {
	account
	kept []func() *access.Policy // by term
}

func standingOf(a account) *standing {
	s := &standing{account: a}
	for _, t := range a.Terms {
		s.kept = append(s.kept, sync.OnceValue(func() *access.Policy {
			if len(t.Rules) == 0 {
				return nil
			}
			policy, _ := access.NewPolicy(t.Rules) // nil if they are damaged
			return policy
		}))
	}
	return s
}

// standings has the accounts at one moment. It is immutable.
type standings map[model.ContextID]*standing

var (
	_          access.Tenures = standings{}
	nothing, _                = access.NewPolicy(nil)
)

// Term implements access.Tenures.
func (all standings) Term(id model.ContextID) int {
	if s := all[id]; s != nil {
		return max(s.presentTerm(), 0)
	}
	return 0
}

// Ended implements access.Tenures.
func (all standings) Ended(t access.Tenure) (remains access.Remains, ended bool) {
	ending := all.ending(t)
	switch s := all[t.Account]; {
	case ending == "":
		return remains, false
	case ending == Stopped:
		remains.Kept = nothing
	case s != nil && s.knows(t.Term):
		remains.Kept = s.kept[t.Term]()
	}
	remains.Acts = ending == LostRole
	return remains, true
}

func (all standings) ending(t access.Tenure) Ending {
	s := all[t.Account]
	if s == nil {
		return Left
	}

	_, hasToken := s.Tokens[t.Token]
	switch known := s.knows(t.Term); {
	case known && s.Terms[t.Term].Stopped, slices.Contains(s.StoppedTokens, t.Token):
		return Stopped
	case s.presentTerm() < 0:
		return Left
	case t.Token != "" && !hasToken:
		return TokenRevoked
	case known && s.Terms[t.Term].Ended:
		return LostRole
	}
	return ""
}

// knows reports whether a term is recorded. A site may name one that a restore of this node has lost.
func (s *standing) knows(term int) bool { return term >= 0 && term < len(s.Terms) }

// EndingOf returns why the tenure of a user of this node has ended, or "".
func EndingOf(d *access.Decider, t access.Tenure) Ending {
	all, _ := d.Tenures().(standings)
	return all.ending(t)
}
