package linkadmin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/internal/doctor"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

// checkExports reports on a provider's exports.
func (e *linkExplainer) checkExports() {
	if e.diagnosis.Config.Role != pki.RoleProvider {
		return
	}
	exports := links.ExportsOf(e.Tree, e.name)
	if len(exports) == 0 {
		e.report("exports", doctor.Failed, "add the link to an export: banyan set /exports/NAME:links "+e.name+", or banyan create /exports/NAME export links="+e.name,
			"nothing is exported over this link: it has no export")
		return
	}
	for _, c := range exports {
		export, root, err := links.ReadExport(c.Path.Base(), c.SettingNamed)
		if err != nil {
			what, remedy := splitError(err)
			e.report("export "+c.Path.Base(), doctor.Failed, remedy, "its settings are invalid: %s", what)
			continue
		}
		e.report("export "+c.Path.Base(), doctor.OK, "", "it exports %s and below, with rights up to %s; `banyan exports preview %s` shows the details", root, export.Right, c.Path.Base())
	}
}

// checkMounts reports on a consumer's mounts.
func (e *linkExplainer) checkMounts() {
	if e.diagnosis.Config.Role != pki.RoleConsumer {
		return
	}
	mounts := links.MountsOf(e.Tree, e.name)
	if len(mounts) == 0 {
		e.report("mounts", doctor.Failed, "banyan create /mounts/NAME mount link="+e.name+" path=/PATH", "nothing is mounted over this link")
		return
	}
	for _, c := range mounts {
		check := "mount " + c.Path.Base()
		wanted := c.SettingNamed(links.SettingExport).Text()
		if err := links.CheckMount(e.Tree, c.SettingNamed(controller.SettingPath).Text(), c.Path); err != nil {
			what, _ := splitError(err)
			e.report(check, doctor.Failed, "set another path: banyan set "+c.Path.String()+":path /PATH", "its mount point is taken: %s", what)
			continue
		}
		if e.reportMissingExport(check, wanted) {
			continue
		}
		at := slices.IndexFunc(e.diagnosis.Status.Feeds, func(f peering.FeedStatus) bool { return f.Mount == c.Path.Base() })
		if at < 0 {
			continue
		}
		f := &e.diagnosis.Status.Feeds[at]
		switch {
		case f.Loop != "":
			e.report(check, doctor.Failed, "exclude it from one of the exports on the route, with except_kinds, hide or paths", "a part of it came from this node and is refused: loop: %s", pki.Printable(f.Loop, 600))
		case f.State == peering.StateWithdrawn:
			e.report(check, doctor.Failed, "ask the administrator of "+e.peer+" to export it again, or remove the mount", "%s no longer exports it: %s", e.peer, pki.Printable(f.Detail, 600))
		case e.diagnosis.Peer != nil:
			e.report(check, doctor.OK, "", "%d contexts at %s", f.Contexts, c.SettingNamed(controller.SettingPath).Text())
		default:
			e.report(check, doctor.Skipped, "", "%d contexts at %s, last known state", f.Contexts, c.SettingNamed(controller.SettingPath).Text())
		}
	}
}

// reportMissingExport reports an export that the provider does not offer to this node, and returns
// whether it did.
func (e *linkExplainer) reportMissingExport(check, wanted string) bool {
	if e.diagnosis.Theirs == nil {
		return false
	}
	var names []string
	for _, x := range e.diagnosis.Theirs.Exports {
		if x.Problem != "" && (x.Name == wanted || wanted == "") {
			e.report(check, doctor.Failed, "ask the administrator of "+e.peer+" to run `banyan explain link` there", "%s has the export %s, and cannot use it: %s", e.peer, x.Name, x.Problem)
			return true
		}
		names = append(names, x.Name)
	}
	switch {
	case len(names) == 0:
		e.report(check, doctor.Failed, "ask the administrator of "+e.peer+" for an export with this link in its links", "%s exports nothing over this link: its export was removed, or no longer lists this link", e.peer)
	case wanted != "" && !slices.Contains(names, wanted):
		e.report(check, doctor.Failed, "set the mount's export to one of those, or ask the administrator of "+e.peer+" to export it", "%s has no export called %s for this link; it has %s", e.peer, wanted, strings.Join(names, ", "))
	default:
		return false
	}
	return true
}

// checkFeeds reports the state of each feed.
func (e *linkExplainer) checkFeeds() {
	s := &e.diagnosis.Status
	if e.diagnosis.Peer == nil {
		return
	}
	for i := range s.Feeds {
		f := &s.Feeds[i]
		check := "feed " + f.Mount + f.Export
		if f.Mount != "" && f.Export != "" {
			check = fmt.Sprintf("feed %s of %s", f.Mount, f.Export)
		}
		switch f.State {
		case peering.StateUp:
			e.report(check, doctor.OK, "", "heartbeats work, with a round trip of %s", f.Lag.Round(100*time.Microsecond))
		case peering.StateWithdrawn: // already reported for the mount
		case peering.StateStalled:
			e.report(check, doctor.Warning, "the network is too slow for the exported data, or the other node is busy: export less, or check its load", "it has been stalled since %s%s", Instant(f.Since.Std()), controller.Because(f.Detail))
		default:
			e.report(check, doctor.Warning, "check that the network works in both directions: a firewall may have dropped the connection", "it has been %s since %s%s", f.State, Instant(f.Since.Std()), controller.Because(f.Detail))
		}
	}
	if len(s.Feeds) == 0 && e.diagnosis.Config.Role == pki.RoleProvider && len(links.ExportsOf(e.Tree, e.name)) > 0 {
		e.report("feeds", doctor.Warning, "run `banyan explain link` at "+e.peer+": its mount may be missing", "%s is connected but mounts nothing", e.peer)
	}
}
