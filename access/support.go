package access

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// SettingSupport is the setting of an export that gives Export.Support.
const SettingSupport = "allow_support"

// The functions of a node that are support. They need administer on all of that node's tree, and
// over a link also Export.Support and configure of every export on the way.
const (
	FunctionReadLog       = "read_log"
	FunctionRaiseLogLevel = "raise_log_level"
	FunctionSupportBundle = "support_bundle"
	FunctionRestart       = "restart"
	FunctionCheckNetwork  = "check_network"
)

// CodeSupport is the code of a denial of support. Its subject is the export that lacks the grant, if
// that is of the node that refuses.
const CodeSupport model.ErrorCode = "no-support"

// IsSupport reports whether a function of a kind of context is support.
func IsSupport(kind, function string) bool {
	switch function {
	case FunctionReadLog, FunctionRaiseLogLevel, FunctionSupportBundle, FunctionRestart, FunctionCheckNetwork:
		return kind == "node"
	}
	return false
}

func (e *Entity) isSupport() bool { return e.Sort == model.EntryFunction && IsSupport(e.Kind, e.Name) }

// Lack is what a caller lacks for support.
type Lack uint8

// In the order in which a user would mend them.
const (
	lacksNothing    Lack = iota
	lacksGrant           // an export has no Support
	lacksWholeTree       // an export leaves out a part of the node, which its log would name
	lacksAdminister      // the user is confined
)

// decideSupport applies the rules for support to a function that its caller may otherwise call. Each
// node on the way does so, and the owner also sees the exports of those before it in the restriction.
func (d *Decider) decideSupport(q *Question, out *Decision) {
	site, err := model.ParsePattern(strings.TrimSuffix(q.Entity.Path.Parent().String(), "/") + "/**")
	if err != nil {
		out.Allowed = false
		out.Cause = CauseSupport
		out.Lacks = lacksAdminister
		return
	}

	// The alternative that comes nearest is the one to mend.
	furthest := lacksGrant
	for _, filters := range d.waysOf(&q.Principal) {
		first := lacksNothing
		for i := range filters {
			if lack := filters[i].lackFor(&q.Entity, site); lack != lacksNothing && (first == lacksNothing || lack < first) {
				first = lack
			}
		}
		if first == lacksNothing {
			return
		}
		furthest = max(furthest, first)
	}

	out.Allowed = false
	out.Cause = CauseSupport
	out.Lacks = furthest
	if grant := d.grantOf(&q.Principal); grant != nil && furthest != lacksAdminister {
		suffices := func(s *Selection) bool { return (&Filter{selection: s}).lackFor(&q.Entity, site) == lacksNothing }
		out.Restricted = slices.ContainsFunc(grant.Exports, suffices)
	}
}

func (f *Filter) lackFor(e *Entity, site model.Pattern) Lack {
	s := f.selection
	namesAll := e.Name == FunctionReadLog || e.Name == FunctionSupportBundle
	switch {
	case s == nil && f.least(site) < model.RightAdminister:
		return lacksAdminister
	case s == nil:
		return lacksNothing
	case s.rightOn(e) < model.RightConfigure, !s.allowsSupport():
		return lacksGrant
	case namesAll && !s.showsAll(site):
		return lacksWholeTree
	}
	return lacksNothing
}

func (s *Selection) allowsSupport() bool {
	return forAll(s.parts, func(p *part) bool { return p.source.Support })
}

// supportReason is Decision.reason for CauseSupport.
func (d Decision) supportReason() string {
	export := ", export " + d.Export + ": it"
	if d.Restricted {
		export = ": an export of " + d.Neighbour + " or of a node before it"
	}
	switch d.Lacks {
	case lacksGrant:
		return export + " does not allow support"
	case lacksWholeTree:
		return export + " does not include the site's whole tree, which its log tells of"
	}
	return fmt.Sprintf(": support needs administer on the whole site, which %s does not have", d.Person)
}

// SupportHint says how a node would grant support. export is the subject of a denial with CodeSupport.
func SupportHint(node, export string) string {
	if export == "" {
		return "support needs a user with administer on the whole site, and exports of all of it that allow support"
	}
	return fmt.Sprintf("an administrator of %s can allow it there: banyan set /exports/%s:%s true", node, export, SettingSupport)
}
