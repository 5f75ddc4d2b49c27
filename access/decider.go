package access

import (
	"cmp"
	"maps"
	"slices"

	"banyan/model"
)

// Grant lists the exports that this node grants to the peer of one link.
type Grant struct {
	Node    string       // this node's name for the peer
	ID      model.NodeID // the peer's ID, verified by its certificate
	Exports []*Selection // at most MaxExports; an empty list grants nothing
}

// MaxExports is the maximum number of exports in one grant.
const MaxExports = 64

// Config holds all the input to access decisions. New copies the maps.
type Config struct {
	Node    string             // this node's name, shown in refusals
	People  map[string]*Policy // local users, by name
	Foreign map[Person]*Policy // restrictions on users of other nodes; unlisted users get the peer's full grant
	Grants  map[string]*Grant  // by link name
	Areas   Areas              // protected regardless of rules; an empty area means the default

	Unlisted *Policy // if set, it restricts the users of other nodes who are not in Foreign
	// FromLink has the local users whose password, rules or roles were set over a link.
	FromLink map[string]bool

	Authors  map[AuthorKey]*Restriction // for stored principals; an unlisted one has no rights
	Subjects Subjects                   // nil if only paths decide
}

func (c *Config) validate() error {
	if err := model.CheckName(c.Node); err != nil {
		return model.Errorf(model.KindInvalid, "the authorizer's node name: %w", err)
	}
	for name, policy := range c.People {
		if model.CheckName(name) != nil || policy == nil {
			return model.Errorf(model.KindInvalid, "user %s has no name or no policy", safeName(name))
		}
	}
	for person, policy := range c.Foreign {
		if !person.valid() || policy == nil {
			return model.Errorf(model.KindInvalid, "foreign user %s has no name or no policy", person)
		}
	}
	for link, grant := range c.Grants {
		complete := grant != nil && model.CheckName(grant.Node) == nil && !slices.Contains(grant.Exports, nil)
		if link == "" || !complete {
			return model.Errorf(model.KindInvalid, "the grant of link %s is incomplete", safeName(link))
		}
		if n := len(grant.Exports); n > MaxExports {
			return model.Errorf(model.KindInvalid, "link %s has %d exports, at most %d are allowed", safeName(link), n, MaxExports)
		}
	}
	return nil
}

// Decider is the authorizer of one node. It is immutable.
type Decider struct {
	node                  string
	people                map[string]*Policy
	foreign               map[Person]*Policy
	unlisted              *Policy
	fromLink              map[string]bool
	grants                map[string]*Grant
	authors               map[AuthorKey]*Restriction
	links, users, ownNode area
	subjects              Subjects
	tenures               Tenures
}

// New validates cfg and returns an authorizer.
func New(cfg Config) (*Decider, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	areas := cfg.Areas.orDefault()
	return &Decider{
		node: cfg.Node, people: maps.Clone(cfg.People), foreign: maps.Clone(cfg.Foreign), grants: maps.Clone(cfg.Grants),
		links: areas.Links.compile(), users: areas.People.compile(), ownNode: areas.Node.compile(), authors: maps.Clone(cfg.Authors),
		subjects: cfg.Subjects, unlisted: cfg.Unlisted, fromLink: maps.Clone(cfg.FromLink),
	}, nil
}

// Entity is the target of an access check: a context, or one of its settings, variables, functions
// or events.
type Entity struct {
	Path   model.Path      // in this node's tree
	Kind   string          // the context's kind, or the requested kind for a creation; empty if there is no context
	Name   string          // empty for the context itself
	Sort   model.EntrySort // whether Name is a setting, variable, function or event
	Secret bool            // the schema marks it as secret
	Local  bool            // the schema marks it as usable only on the node itself
	// Subject is what the context is about. Leave it nil for a context that is in the tree.
	Subject *Subject
	// Severity is that of one event, or 0. An export may leave out minor events.
	Severity model.Severity
	// Cosmetic means that the action changes only the context's label or position.
	Cosmetic bool
	// Channel is set if a request over a link would change a notification channel's destination.
	Channel Custody

	summaryOf *model.Schema // the declaration of its kind, if it is a summary
	kinds     Subjects      // those of its tree; the selections of a grant know no kinds
}

// isHealthCheck reports whether the entity is a node's function doctor. It changes nothing, so peers
// may call it.
func (e *Entity) isHealthCheck() bool {
	return e.Sort == model.EntryFunction && e.Kind == "node" && e.Name == "doctor"
}

// labelsNode reports whether the action only changes a node's label or map position. Tags are
// excluded, since they select routes and fleet assignments.
func (e *Entity) labelsNode() bool { return e.Cosmetic && e.Kind == "node" && e.Name == "" }

// upgradesNode reports whether the entity is one of the functions that upgrade a node. They install
// only releases signed by a key from the node's own configuration file.
func (e *Entity) upgradesNode() bool {
	switch e.Name {
	case "check_release", "receive_release", "forward_release", "install_release":
		return e.Sort == model.EntryFunction && e.Kind == "node"
	}
	return false
}

// The functions of /links that a peer may call if it is granted administer. They concern only new
// links on which this node is the consumer, and such a link grants nothing.
const (
	FunctionInviteProbe   = "invite_probe"
	FunctionWithdrawProbe = "withdraw_probe"
)

func (e *Entity) enrolsProbe() bool {
	managesProbes := e.Name == FunctionInviteProbe || e.Name == FunctionWithdrawProbe
	return e.Sort == model.EntryFunction && e.Kind == "links" && managesProbes
}

// Question asks whether a principal may do something to one entity. An operation on many contexts,
// such as a recursive removal or a move, needs one Question for each.
type Question struct {
	Principal Principal
	Entity    Entity
	Need      model.Right // view for reading; for an action, the right that the schema declares
	Acting    bool        // a set, call, creation or removal; implied if Need is operate or higher
}

// Decide answers a question for this node only. Every node on a forwarded request's route runs its
// own check, and the first refusal is returned to the caller.
func (d *Decider) Decide(q Question) Decision {
	q.Acting = q.Acting || q.Need > model.RightView
	q.Entity.resolve(d.subjects)
	out := Decision{Node: d.node, Person: q.Principal.Chain.Person, Need: q.Need}
	if q.Principal.Link != "" {
		d.decideLink(&q, &out)
	} else {
		d.decideLocal(&q, &out)
	}
	hasRight := out.Has >= out.Need && declared(q.Need)
	out.Allowed = out.Cause <= CauseGrant && out.Visible && hasRight
	if out.Visible && !declared(q.Need) {
		out.Cause = CauseUndeclared
	}
	if out.Allowed && q.Acting && q.Entity.isSupport() {
		d.decideSupport(&q, &out)
	}
	if out.Allowed && q.redirectsChannel() {
		d.decideChannel(&q, &out)
	}
	return out
}

// DecidesByName reports whether the right to view may differ between the variables of one context.
// Apart from summaries (see model.Traits), only exports and scopes that hide addresses can hide single
// variables. For any other principal, a listing needs only one check per context.
func (*Decider) DecidesByName(who Principal) bool {
	return who.Link != "" || who.Scope.HidesAddresses()
}

// declared reports whether need is a valid right. A schema entry that declares no right is denied
// to everyone.
func declared(need model.Right) bool { return need >= model.RightView && need <= model.RightAdminister }

// decideLocal decides for a user who is signed in to this node, using their rules and scope.
func (d *Decider) decideLocal(q *Question, out *Decision) {
	policy := d.policyOf(&q.Principal)
	if policy == nil {
		out.Cause = CauseUnknown
		return
	}
	out.Person.Node = "" // local users are shown without a node
	out.Has, out.Rule = policy.MatchEntity(&q.Entity)
	if scoped, rule := q.Principal.Scope.MatchEntity(&q.Entity); scoped < out.Has {
		out.Has = scoped
		out.Rule = rule
		out.Scope = q.Principal.Scope.Name
	}
	out.Visible = out.Has >= model.RightView
	usesLocalOnly := q.Entity.Local && q.Need > model.RightView && out.Has >= q.Need
	if usesLocalOnly && d.IsFromLink(q.Principal) && !d.users.contains(q.Entity.Path, q.Entity.Kind) { // their controller decides
		out.Cause = CauseFromLink
	}
	if q.Need != model.RightConfigure {
		return
	}
	if d.links.contains(q.Entity.Path, q.Entity.Kind) || d.users.contains(q.Entity.Path, q.Entity.Kind) {
		out.Need = model.RightAdminister
	}
}

// IsFromLink reports whether a principal is kept from what is local-only: it came over a link, or is a
// local user in Config.FromLink. No link can give administer on everything, so that right lifts it.
func (d *Decider) IsFromLink(who Principal) bool {
	name := who.Chain.Person.Name
	if who.Link != "" || !d.fromLink[name] {
		return who.Link != ""
	}
	return d.people[name] == nil || d.people[name].guaranteed(model.Everything) < model.RightAdminister
}

// decideLink decides a request that arrived over a link, using the peer's grant. For operate and
// higher rights it also applies the rules for the user that the peer names.
func (d *Decider) decideLink(q *Question, out *Decision) {
	e, grant := &q.Entity, d.grantOf(&q.Principal)
	if grant == nil {
		out.Cause = CauseUnknown
		return
	}
	out.Cause, out.Neighbour = CauseGrant, grant.Node
	for _, s := range grant.Exports {
		if right := s.rightOn(e); right > out.Has {
			out.Has = right
			out.Export = s.name
			out.Withheld = s.withheldAction(e)
		}
	}
	if left, rule := q.Principal.Scope.MatchEntity(e); left < out.Has {
		out.Cause = CauseRule
		out.Has = left
		out.Rule = rule
		out.Scope = q.Principal.Scope.Name
	}
	if left := d.restrictionOf(&q.Principal).rightOn(grant, e); left < out.Has {
		out.Has, out.Restricted = left, true
	}
	out.Visible = out.Has >= model.RightView
	if !q.Acting || !out.Visible {
		return
	}
	// Actions have further limits, which depend on their target.
	switch {
	case e.Local:
		out.Cause = CauseLocal
		return
	case e.isHealthCheck(), e.labelsNode(), e.upgradesNode(), e.isSupport():
		out.Need = model.RightConfigure // the highest right that a link gives on ordinary contexts
	case e.enrolsProbe():
		out.Need = model.RightAdminister
	case d.links.contains(e.Path, e.Kind) || d.ownNode.contains(e.Path, e.Kind):
		out.Cause = CauseProtected
		return
	case d.users.contains(e.Path, e.Kind):
		out.Need = model.RightAdminister
	case q.redirectsChannel():
		out.Need = model.RightConfigure
	case out.Need == model.RightAdminister: // over a link, it applies only to the cases above
		out.Has, out.Cause = min(out.Has, model.RightConfigure), CauseLocal
		return
	default:
		out.Has = min(out.Has, model.RightConfigure)
	}
	if out.Need < model.RightOperate || out.Has < out.Need {
		return
	}
	d.applyForeignRules(e, out)
}

// foreignPolicy returns what restricts a user of another node, or nil.
func (d *Decider) foreignPolicy(person Person) *Policy { return cmp.Or(d.foreign[person], d.unlisted) }

// applyForeignRules applies a foreign user's rules to what the grant allows. The rules can remove
// the right to act, but never the right to view.
func (d *Decider) applyForeignRules(e *Entity, out *Decision) {
	if !out.Person.valid() {
		out.Cause = CauseNobody
		return
	}
	policy := d.foreignPolicy(out.Person)
	if policy == nil {
		return
	}
	right, rule := policy.MatchEntity(e)
	out.Cause = CauseRule
	out.Rule = rule
	out.Restricted = false
	out.Has = max(min(out.Has, right), model.RightView)
}

// policyOf returns the policy of a local user, or nil for any other principal.
func (d *Decider) policyOf(who *Principal) *Policy {
	person := &who.Chain.Person
	forwarded := who.Link != "" || len(who.Chain.Hops) > 0
	foreign := person.Node != "" && person.Node != d.node
	if forwarded || foreign {
		return nil
	}
	return d.localPolicy(who)
}

// grantOf returns the grant of the peer that forwarded a request, or nil if the chain's last hop is
// not that peer.
func (d *Decider) grantOf(who *Principal) *Grant {
	hops, grant := who.Chain.Hops, d.grants[who.Link]
	validLength := len(hops) > 0 && len(hops) <= MaxHops
	if grant == nil || !validLength || hops[len(hops)-1].ID != grant.ID {
		return nil
	}
	return grant
}

// MayMatchBelow reports whether the principal might see anything at or below path. If not, a tree
// walk can skip the subtree.
func (d *Decider) MayMatchBelow(who Principal, path model.Path) bool {
	if policy := d.policyOf(&who); policy != nil {
		return policy.MayMatchBelow(path, model.RightView) && who.Scope.mayMatchBelow(path)
	}
	grant := d.grantOf(&who)
	return grant != nil && who.Scope.mayMatchBelow(path) && slices.ContainsFunc(grant.Exports, func(s *Selection) bool { return s.MayMatchBelow(path) })
}
