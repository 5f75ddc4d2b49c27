package access

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// CodeChannel is the error code for denying changes to a notification channel over a link. If the
// insufficient export belongs to the refusing node, the error's subject is the export's name followed
// by the settings that it lacks, separated by spaces.
const CodeChannel model.ErrorCode = "no-channels"

const settingSecrets = "secrets"

// Custody says who controls a channel whose destination a request over a link would change. The zero
// value is for all other entities, on which a link grants at most configure.
type Custody uint8

// The possible controllers of a channel.
const (
	ChannelOfNode   Custody = iota + 1 // created locally at its node, or over another link
	ChannelOfCaller                    // new, or created over the caller's link
	ChannelMounted                     // mounted from another node, which makes the decision
)

// ChannelLack is the set of requirements that a caller misses for changing a channel's destination.
type ChannelLack uint8

const (
	channelLacksSupport ChannelLack = 1 << iota
	channelLacksSecrets
	channelLacksAdminister
	channelLacksRules // a node on the route does not forward restrictions
	channelLacksCustody
)

// redirectsChannel reports whether the question is about changing a channel's destination over a link.
func (q *Question) redirectsChannel() bool {
	return q.Entity.Channel != 0 && q.Principal.Link != "" && q.Need == model.RightAdminister
}

// decideChannel applies the rules for channels to a caller whose exports grant configure. Every node
// on the route does this. The owner also checks the earlier nodes' exports, which are in the
// restriction.
func (d *Decider) decideChannel(q *Question, out *Decision) {
	e, who := &q.Entity, &q.Principal
	lack, restricted := ChannelLack(0), false
	grant := d.grantOf(who)
	lackOf := func(s *Selection) ChannelLack { return channelLackOf([]Filter{{selection: s}}, e) }
	closest := slices.MinFunc(grant.Exports, func(a, b *Selection) int { return int(lackOf(a)) - int(lackOf(b)) })

	switch {
	case e.Channel == ChannelOfNode:
		lack = channelLacksCustody
	case lackOf(closest) != 0:
		lack = lackOf(closest)
		out.Export = closest.name
	case !d.KnowsRules(*who):
		lack = channelLacksRules
	default:
		lack, restricted = channelLacksRules, true
		for _, filters := range d.alternativesOf(who) {
			lack = min(lack, channelLackOf(filters, e))
		}
	}

	if lack != 0 {
		out.Allowed, out.Cause = false, CauseChannel
		out.ChannelLacks, out.Restricted = lack, restricted
	}
}

// channelLackOf returns the requirements for changing a channel that a list of filters misses.
func channelLackOf(filters []Filter, e *Entity) (lack ChannelLack) {
	for i := range filters {
		f := &filters[i]
		s := f.selection
		switch {
		case s == nil && e.Channel == ChannelMounted: // only the owner knows where its tree begins
		case s == nil && f.guaranteed(model.Everything) < model.RightAdminister:
			lack |= channelLacksAdminister
		case s == nil:
		case s.rightOn(e) < model.RightConfigure:
			lack |= channelLacksAdminister
		default:
			lack |= s.channelLack()
		}
	}
	return lack
}

func (s *Selection) channelLack() (lack ChannelLack) {
	if !s.allowsSupport() {
		lack |= channelLacksSupport
	}
	if !forAll(s.parts, func(p *part) bool { return p.secrets }) {
		lack |= channelLacksSecrets
	}
	return lack
}

// settings returns the export settings that would have to be set to true.
func (l ChannelLack) settings() (names []string) {
	if l&channelLacksSupport != 0 {
		names = append(names, SettingSupport)
	}
	if l&channelLacksSecrets != 0 {
		names = append(names, settingSecrets)
	}
	return names
}

// channelReason is Decision.reason for CauseChannel.
func (d Decision) channelReason() string {
	const needs = "a channel over a link needs "
	lacking := strings.Join(d.ChannelLacks.settings(), " and ")
	switch {
	case d.ChannelLacks == channelLacksCustody:
		return ": the channel was not created over this link, so only its own node can change where it sends"
	case d.ChannelLacks == channelLacksRules:
		return ": a node on the way is too old to pass on the user's rights"
	case d.ChannelLacks&channelLacksAdminister != 0:
		return fmt.Sprintf(": %sadminister on the whole site, which %s does not have", needs, d.Person)
	case d.Restricted:
		return fmt.Sprintf(": %s%s, which an export of %s or of a node before it lacks", needs, lacking, d.Neighbour)
	}
	return fmt.Sprintf(", export %s: %s%s, which it lacks", d.Export, needs, lacking)
}

// channelCode is Decision.Code for CauseChannel.
func (d Decision) channelCode() (code model.ErrorCode, subject string) {
	switch {
	case d.ChannelLacks == channelLacksCustody:
		return model.CodeLocalOnly, ""
	case d.Restricted, d.ChannelLacks >= channelLacksAdminister:
		return CodeChannel, ""
	}
	return CodeChannel, d.Export + " " + strings.Join(d.ChannelLacks.settings(), " ")
}

// ChannelHint tells the user how a node can allow channels over a link. subject comes from a denial
// with CodeChannel.
func ChannelHint(node, subject string) string {
	export, settings, _ := strings.Cut(subject, " ")
	var commands []string
	for _, setting := range []string{SettingSupport, settingSecrets} {
		if strings.Contains(settings, setting) {
			commands = append(commands, fmt.Sprintf("banyan set /exports/%s:%s true", export, setting))
		}
	}
	if commands == nil {
		return "it needs a user with administer on the whole site, and allow_support and secrets on each export on the way"
	}
	return fmt.Sprintf("an administrator of %s can allow it there: %s", node, strings.Join(commands, " && "))
}

// ForChannel decides whether a channel that a principal has created over a link may still send. If so,
// it returns an authorizer in which that principal sees only what the exports that allow the channel
// include. Other exports of the same links add nothing.
func (d *Decider) ForChannel(who Principal, path model.Path, kind string) (*Decider, Decision) {
	e := Entity{Path: path, Kind: kind, Channel: ChannelOfCaller}
	decision := d.Decide(Question{Principal: who, Entity: e, Need: model.RightAdminister})
	if !decision.Allowed {
		return nil, decision
	}

	grant := *d.grantOf(&who)
	grant.Exports = slices.DeleteFunc(slices.Clone(grant.Exports), func(s *Selection) bool { return channelLackOf([]Filter{{selection: s}}, &e) != 0 })
	restriction := *d.restrictionOf(&who)
	restriction.Ways = slices.DeleteFunc(slices.Clone(restriction.Ways), func(w Way) bool { return channelLackOf(w.Filters, &e) != 0 })

	narrowed := *d
	narrowed.grants = map[string]*Grant{who.Link: &grant}
	narrowed.authors = map[AuthorKey]*Restriction{{Link: who.Link, Author: who.Author}: &restriction}
	return &narrowed, decision
}
