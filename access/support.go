package access

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// SettingSupport is the export setting that turns on Export.Support.
const SettingSupport = "allow_support"

// The remote support functions of a node. They need administer on all of that node's tree. Over a
// link, every export on the route must also have Export.Support and grant configure.
const (
	FunctionReadLog       = "read_log"
	FunctionRaiseLogLevel = "raise_log_level"
	FunctionSupportBundle = "support_bundle"
	FunctionRestart       = "restart"
	FunctionCheckNetwork  = "check_network"
)

// CodeSupport is the error code for denying a support function. Its subject is the export that does
// not allow support, if that belongs to the refusing node.
const CodeSupport model.ErrorCode = "no-support"

// IsSupport reports whether a function of a kind of context is a remote support function.
func IsSupport(kind, function string) bool {
	switch function {
	case FunctionReadLog, FunctionRaiseLogLevel, FunctionSupportBundle, FunctionRestart, FunctionCheckNetwork:
		return kind == "node"
	}
	return false
}

func (e *Entity) isSupport() bool { return e.Sort == model.EntryFunction && IsSupport(e.Kind, e.Name) }

// Lack is the requirement that a caller misses for a support function.
type Lack uint8

// The requirements, in the order in which a user would fix them.
const (
	lacksNothing    Lack = iota
	lacksGrant           // an export has no Support
	lacksWholeTree       // an export leaves out a part of the node, which its log would name
	lacksAdminister      // the user does not administer the whole node
)

// decideSupport applies the rules for support to a function that its caller may otherwise call.
// Every node on the route does this. The owner also checks the earlier nodes' exports, which are in
// the restriction.
func (d *Decider) decideSupport(q *Question, out *Decision) {
	site, err := model.ParsePattern(strings.TrimSuffix(q.Entity.Path.Parent().String(), "/") + "/**")
	if err != nil {
		out.Allowed = false
		out.Cause = CauseSupport
		out.Lacks = lacksAdminister
		return
	}

	// Report the alternative that comes closest to being allowed.
	closest := lacksGrant
	for _, filters := range d.alternativesOf(&q.Principal) {
		first := lacksNothing
		for i := range filters {
			if lack := filters[i].lackFor(&q.Entity, site); lack != lacksNothing && (first == lacksNothing || lack < first) {
				first = lack
			}
		}
		if first == lacksNothing {
			return
		}
		closest = max(closest, first)
	}

	out.Allowed = false
	out.Cause = CauseSupport
	out.Lacks = closest
	if grant := d.grantOf(&q.Principal); grant != nil && closest != lacksAdminister {
		suffices := func(s *Selection) bool { return (&Filter{selection: s}).lackFor(&q.Entity, site) == lacksNothing }
		out.Restricted = slices.ContainsFunc(grant.Exports, suffices)
	}
}

// lackFor returns the first requirement for a support function that the filter misses.
func (f *Filter) lackFor(e *Entity, site model.Pattern) Lack {
	s := f.selection
	namesAll := e.Name == FunctionReadLog || e.Name == FunctionSupportBundle
	switch {
	case s == nil && f.guaranteed(site) < model.RightAdminister:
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
