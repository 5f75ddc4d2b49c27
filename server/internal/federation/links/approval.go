package links

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// The settings of a link whose probe joined with a reusable invitation.
const (
	SettingApproval     = "approval"
	SettingJoinedWith   = "joined_with"
	SettingJoinedFrom   = "joined_from"
	SettingJoinedAt     = "joined_at"
	SettingPendingMount = "pending_mount"
)

// Values of SettingApproval. Other links have none, since a user created each one's invitation.
const (
	ApprovalWaiting   = "waiting"   // it cannot connect, and has no mount
	ApprovalAutomatic = "automatic" // it is mounted, but gets no secrets
	ApprovalGiven     = "approved"
)

// SecretWithheld is part of the refusal to send a secret to such a probe.
const SecretWithheld = "is a secret, and no person has approved the probe"

// ApprovalSettings declares those settings.
var ApprovalSettings = []model.Setting{
	model.TextOption(SettingApproval, model.Plain, "For a probe that joined with a reusable invitation: waiting, automatic (it gets no secrets) or approved.").AtItsNode(),
	model.TextOption(SettingJoinedWith, model.Plain, "Name of the reusable invitation that the probe used.").AtItsNode(),
	model.TextOption(SettingJoinedFrom, model.Plain, "Network address from which it used that invitation.").AtItsNode(),
	model.EmptyOption(SettingJoinedAt, model.Plain, model.TypeTime, "When it used that invitation.").AtItsNode(),
	model.TextOption(SettingPendingMount, model.Plain, "Where a waiting probe will be mounted once it is approved.").AtItsNode(),
}

// ApprovalOf returns a link's SettingApproval.
func ApprovalOf(link *tree.Context) string { return link.SettingNamed(SettingApproval).Text() }

// CheckApproval refuses changes to what the node records about a probe's approval.
func CheckApproval(p *controller.Proposal) error {
	for _, name := range []string{SettingApproval, SettingJoinedWith, SettingJoinedFrom, SettingJoinedAt} {
		if _, given := p.Given(name); given {
			return &model.Error{Kind: model.KindUnsupported, Detail: name + " is set by the node", Remedy: "use `banyan probes approve` or `banyan probes reject`"}
		}
	}
	return nil
}

// hasLocalName reports whether a link's peer is known by the name that this node gave it. Probes
// made from one image may all claim the same name.
func (l *Links) hasLocalName(link string) bool {
	c, exists := l.LinkNamed(link)
	return exists && ApprovalOf(&c) != ""
}

// withholdSecrets refuses a request that carries a secret to a probe that no user has approved.
// Every request for a provider passes here, including those from the tiers above.
func (l *Links) withholdSecrets(link string, q *router.Request) error {
	if !l.awaitsApproval(link) {
		return nil
	}
	secret := l.secretIn(q)
	if secret == "" {
		return nil
	}
	return l.unapproved(secret+" "+SecretWithheld, link)
}

// CheckApproved refuses a tunnel to a path of a probe that no user has approved.
func (l *Links) CheckApproved(path model.Path) error {
	p, _ := l.PointOf(path)
	if !l.awaitsApproval(p.Link) {
		return nil
	}
	return l.unapproved("no person has approved the probe", p.Link)
}

func (l *Links) awaitsApproval(link string) bool {
	c, exists := l.LinkNamed(link)
	return exists && ApprovalOf(&c) != "" && ApprovalOf(&c) != ApprovalGiven
}

func (l *Links) unapproved(problem, link string) error {
	return &model.Error{
		Kind: model.KindDenied, Node: l.Self.Name, Detail: problem + " " + link,
		Remedy: "check that the probe is yours, then run `banyan probes approve " + link + "` at " + l.Self.Name,
	}
}

// secretIn returns the name of a secret setting or parameter that a request has a value for, or "".
func (l *Links) secretIn(q *router.Request) string {
	function, given := "", q.Arguments
	switch q.Op {
	case controller.OpCall:
		function = q.Name
	case controller.OpSet:
		given = []model.Argument{{Name: q.Name, Value: q.Value}}
	}

	for _, e := range append([]router.Edit{{Path: q.Path, Kind: q.Kind, Settings: given}}, q.Edits...) {
		claimed := &model.Schema{Kind: e.Kind}
		if c, exists := l.Tree.Lookup(e.Path); exists && e.Kind == "" {
			claimed = c.Schema
		}
		for _, a := range e.Settings {
			if !a.Value.IsNone() && l.maybeSecret(claimed, function, a.Name) {
				return a.Name
			}
		}
	}
	return ""
}

// maybeSecret reports whether a setting, or a parameter of a function, counts as a secret. The probe
// declares its own schemas, so only this node's schemas are trusted to say that it is not. If this
// node's kind lacks the name, it counts as a secret if any other kind declares it as one.
func (l *Links) maybeSecret(claimed *model.Schema, function, name string) bool {
	if secret, _ := secrecyOf(claimed, function, name); secret {
		return true
	}

	if own, known := l.Kinds[claimed.Kind]; known {
		if secret, declared := secrecyOf(own.Schema, function, name); declared {
			return secret
		}
	}
	for _, other := range l.Kinds {
		if secret, _ := secrecyOf(other.Schema, function, name); secret {
			return true
		}
	}
	return false
}

// secrecyOf looks up a parameter of a function, or a setting if function is empty.
func secrecyOf(schema *model.Schema, function, name string) (secret, declared bool) {
	if function == "" {
		at := schema.SettingIndex(name)
		return at >= 0 && schema.Settings[at].Secret, at >= 0
	}
	f := schema.FunctionIndex(function)
	if f < 0 {
		return false, false
	}
	parameters := schema.Functions[f].Parameters
	at := slices.IndexFunc(parameters, func(p model.Field) bool { return p.Name == name })
	return at >= 0 && parameters[at].Secret, at >= 0
}
