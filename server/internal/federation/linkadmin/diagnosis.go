package linkadmin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/internal/doctor"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const FunctionExplainLink = "explain"

// explainTimeout is the timeout for diagnosing a link.
const explainTimeout = 18 * time.Second

var explainLinkFunction = model.Function{
	Name: FunctionExplainLink, Right: model.RightAdminister, Idempotent: true,
	Description: "Diagnoses the link step by step: settings, clocks, DNS, connections, proxy, certificates, the other node's report, versions, exports and mounts. " +
		"It takes at most 20 s and does not disturb the link.",
	Results: []model.Field{
		{Name: "ok", Type: model.TypeBool, Description: "True if no problem was found."},
		{Name: "verdict", Type: model.TypeString, Description: "What is wrong, and what to do."},
		{Name: "state", Type: model.TypeString, Description: "The state of the link."},
		{Name: "checks", Type: model.TypeTable, Description: "Each check with its result (ok, skipped, unknown, warning or failed) and what to do."},
	},
}

// linkExplainer diagnoses one link. Its findings are in causal order, so the first failure is the
// root cause.
type linkExplainer struct {
	*links.Links
	link      *tree.Context
	name      string // of the link
	peer      string // this node's name for the peer
	now       time.Time
	diagnosis peering.Diagnosis
	findings  []doctor.Finding
}

func (e *linkExplainer) report(check string, state doctor.State, remedy, format string, args ...any) {
	e.findings = append(e.findings, doctor.Found(check, state, remedy, format, args...))
}

// explainLink implements a link's explain function.
func (f *Federation) explainLink(ctx context.Context, at *tree.Context) []model.Argument {
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	e := &linkExplainer{Links: f.Links, link: at, name: at.Path.Base(), peer: at.SettingNamed(links.SettingPeerName).Text(), now: f.Config.Now()}
	if e.peer == "" {
		e.peer = "the other node"
	}
	if e.checkSettings() {
		e.examine(ctx)
	}
	state := string(e.diagnosis.Status.State)
	if state == "" {
		state = "not in use"
	}
	ok, verdict := e.verdict(state)
	return []model.Argument{
		{Name: "ok", Value: model.Bool(ok)}, {Name: "verdict", Value: model.String(verdict)}, {Name: "state", Value: model.String(state)},
		{Name: "checks", Value: controller.FindingsTable(e.findings)},
	}
}

// examine runs all checks for a link that is in use.
func (e *linkExplainer) examine(ctx context.Context) {
	d, exists := e.Hub.Diagnose(ctx, e.name)
	if !exists {
		e.report("link", doctor.Failed, "check this node's log", "it is not running")
		return
	}
	e.diagnosis = d
	e.checkFaultInjection()
	e.checkOwnCertificate()
	switch {
	case d.Peer != nil:
		e.report("connection", doctor.OK, "", "connected to %s%s%s", d.Peer.Address, routeText(d.Status.Route), transportText(d.Status.Transport))
		e.checkPeerCertificate(d.Peer)
	case d.Config.Dials:
		e.checkDialling()
	default:
		e.checkListening()
	}
	e.checkRefusal()
	e.checkClones()
	e.checkPeerReport()
	e.checkExports()
	e.checkMounts()
	e.checkFeeds()
	e.lastProblem()
}

func routeText(route string) string {
	if route == "" {
		return ", which dials"
	}
	return ", dialled as " + route
}

// transportText mentions a way of connecting other than the usual one.
func transportText(transport string) string {
	if transport == "" || transport == peering.TransportDirect {
		return ""
	}
	return " (" + transport + ")"
}

// verdict sums up the problem and the fix in a sentence or two.
func (e *linkExplainer) verdict(state string) (ok bool, text string) {
	warnings := 0
	var warned doctor.Finding
	for _, f := range e.findings {
		if f.State == doctor.Failed {
			return false, sentence(f)
		}
		if f.State == doctor.Warning {
			warnings++
			if warnings == 1 {
				warned = f
			}
		}
	}
	up := e.diagnosis.Status.State == peering.StateUp || e.diagnosis.Status.State == peering.StateIdle
	switch {
	case !up && warnings > 0:
		return false, "The link is " + state + ". " + sentence(warned)
	case !up && e.diagnosis.Status.Failed != 0:
		return false, fmt.Sprintf("The link is %s and keeps retrying. The last attempt failed: %s. Run `banyan explain link` at %s as well.", state,
			strings.TrimSuffix(pki.Printable(e.diagnosis.Status.Problem, 600), "."), e.peer)
	case !up:
		return false, fmt.Sprintf("The link is %s, and no problem was found on this node. Run `banyan explain link` at %s as well.", state, e.peer)
	case warnings > 0:
		return true, "The link is up. " + sentence(warned)
	}
	return true, "The link is up, and nothing is wrong."
}

func sentence(f doctor.Finding) string {
	text := f.Check + ": " + strings.TrimSuffix(f.Detail, ".") + "."
	if f.Remedy != "" {
		text += " What to do: " + strings.TrimSuffix(f.Remedy, ".") + "."
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// checkSettings checks the link's settings, and returns false if they keep it from running.
func (e *linkExplainer) checkSettings() bool {
	invited := e.link.SettingNamed(links.SettingInvitedTill).Time()
	revokedHint := "revoking is permanent: remove the link, and invite " + e.peer + " again if it should come back"
	switch {
	case e.link.SettingNamed(links.SettingPeer).Text() == "" && invited.Std().Before(e.Config.Reached()):
		e.report("invitation", doctor.Failed, "remove the link with its export or mount, and create a new invitation with `banyan invite`", "nobody has joined, and the invitation expired at %s", invited)
		return false
	case e.link.SettingNamed(links.SettingPeer).Text() == "":
		e.report("invitation", doctor.Failed, "run `banyan join` with the token on the other node before then; a lost token cannot be shown again, so create a new one", "nobody has joined yet; the invitation is valid until %s", invited)
		return false
	case e.link.SettingNamed(links.SettingRevoked).Bool():
		e.report("settings", doctor.Failed, revokedHint, "the link was revoked at this node")
		return false
	case e.link.SettingNamed(links.SettingApproval).Text() == links.ApprovalWaiting:
		e.report("settings", doctor.Failed, "if it is yours, run `banyan probes approve "+e.link.Path.Base()+"`", "the probe is waiting for approval")
		return false
	case !e.link.SettingNamed(auth.SettingEnabled).Bool():
		e.report("settings", doctor.Failed, "banyan set "+e.link.Path.String()+":enabled true", "the link is disabled on this node")
		return false
	case e.link.SettingNamed(links.SettingDials).Bool() && len(controller.SplitList(e.link.SettingNamed(links.SettingAddresses).Text())) == 0:
		e.report("settings", doctor.Failed, "banyan set "+e.link.Path.String()+":addresses HOST:PORT", "this node should dial, but no address is set")
		return false
	}
	dials := e.peer + " dials"
	if e.link.SettingNamed(links.SettingDials).Bool() {
		dials = "this node dials " + e.link.SettingNamed(links.SettingAddresses).Text()
	}
	e.report("settings", doctor.OK, "", "this node is the %s, %s", e.link.SettingNamed(links.SettingRole).Text(), dials)
	return true
}

// cloneGoneAfter is how long without an attempt before a clone counts as stopped. A running one
// retries every few seconds.
const cloneGoneAfter = 5 * time.Minute

// checkClones reports a clone of the peer. The link can be up meanwhile, since the connected node
// stays and the clone is refused.
func (e *linkExplainer) checkClones() {
	r, exists := e.Tree.Read(model.Address{Path: e.link.Path, Name: links.VariableClone})
	what := pki.Printable(strings.TrimPrefix(r.Sample.Value.Text(), "clone: "), 600)
	undecided := e.Config.Variable(e.link.Path, links.VariableCloneProblem).Text()
	switch {
	case undecided != "":
		e.report("copy", doctor.Warning, e.cloneRemedy(), "several machines have the ID of %s: %s", e.peer, undecided)
		return
	case !exists || what == "":
		return
	case e.now.Sub(r.Received.Std()) > cloneGoneAfter:
		e.report("copy", doctor.OK, "", "%s; none has come since", what)
		return
	}
	e.report("copy", doctor.Warning, e.cloneRemedy(), "%s", what)
}

// cloneRemedy returns the hint for a clone. It does not say which machine is the copy, because that
// may be the one that connected first.
func (e *linkExplainer) cloneRemedy() string {
	return "either machine may be the original: compare them with `banyan links clones " + e.name + "`, keep one with `banyan links choose " + e.name +
		" MACHINE`, and turn the other into a new node with `banyan identity reset`"
}

func (e *linkExplainer) checkFaultInjection() {
	if text := e.Rehearsed.Text(e.name); text != "" {
		e.report("rehearsal", doctor.Failed, "it ends by itself; `banyan rehearse "+e.name+" --end` ends it now", "an outage is rehearsed here: %s", text)
	}
}

// checkOwnCertificate checks this node's certificates and clock.
func (e *linkExplainer) checkOwnCertificate() {
	if root := e.Config.Authority.Root(); e.now.Before(root.NotBefore) {
		e.report("own clock", doctor.Warning, setClock, "it says %s, which is before this node's root CA was created, on %s",
			Instant(e.now), Instant(e.Config.Authority.Born()))
		return
	}
	if leaf := e.Leaf.For(e.now).Leaf; e.now.After(leaf.NotAfter) || e.now.Before(leaf.NotBefore) {
		e.report("own certificate", doctor.Failed, "check this machine's clock, and check the log for why it was not renewed",
			"it is valid from %s to %s, but this node's clock says %s", Instant(leaf.NotBefore), Instant(leaf.NotAfter), Instant(e.now))
	} else {
		e.report("own certificate", doctor.OK, "", "it is valid until %s", Instant(leaf.NotAfter))
	}
	const renew = "`banyan identity rotate` creates a new root CA, which peers accept automatically"
	if f := doctor.Certificate("own root", e.Config.Authority.Root(), e.now, config.RootDue, renew); f.State != doctor.OK {
		e.findings = append(e.findings, f)
	}
	for _, f := range doctor.Clock(e.now) {
		f.Check = "own clock"
		if f.State == doctor.Unknown || f.State == doctor.Warning {
			f.State = doctor.Skipped // it matters only if the clocks differ, which is reported separately
			f.Remedy = ""
		}
		e.findings = append(e.findings, f)
	}
}

// Instant formats a time as RFC 3339 in UTC.
func Instant(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// checkPeerCertificate reports on the connected peer's certificate.
func (e *linkExplainer) checkPeerCertificate(who *pki.Peer) {
	e.report("certificate", doctor.OK, "", "%s authenticated as node %s; its certificate is valid until %s", e.peer, who.Node.Short(), Instant(who.NotAfter))
	if who.Root != nil && !e.now.Before(who.Root.NotBefore) { // a clock that is behind is reported as such
		if f := doctor.Certificate("root of "+e.peer, who.Root, e.now, config.RootDue, "run `banyan identity rotate` at "+e.peer+": this node accepts its new root CA automatically"); f.State != doctor.OK {
			e.findings = append(e.findings, f)
		}
	}
}

// checkPeerReport reports what the peer says about itself.
func (e *linkExplainer) checkPeerReport() {
	info := e.diagnosis.Theirs
	switch {
	case e.diagnosis.Peer == nil:
		return
	case info == nil:
		e.report("other end", doctor.Unknown, "", "no report from %s: %v", e.peer, e.diagnosis.Unsaid)
		return
	}
	when := ""
	if e.diagnosis.Config.Role == pki.RoleProvider {
		when = fmt.Sprintf(", as reported at %s when it connected", Instant(info.At.Std()))
	}
	state, hint := doctor.OK, ""
	if e.diagnosis.Status.Release.Outdated {
		state, hint = doctor.Warning, "upgrade "+e.peer+": it is more than one release behind, and takes no requests of restricted users"
	}
	e.report("versions", state, hint, "%s runs release %s (banyan %s), this node banyan %s%s", e.peer, orUnknown(e.diagnosis.Status.Release.String()), orUnknown(info.Software), orUnknown(e.Config.Version), when)
	skew := e.diagnosis.Status.Skew
	if info.Clock != 0 && e.diagnosis.Config.Role == pki.RoleConsumer {
		skew = info.Skew
	}
	if f, off := doctor.Skew(e.peer, skew); off {
		f.Check, f.State = "clocks", doctor.Warning
		e.findings = append(e.findings, f)
	} else {
		e.report("clocks", doctor.OK, "", "they differ by %s", skew.Abs().Round(time.Millisecond))
	}
	if info.Rehearsal != "" {
		e.report("rehearsal", doctor.Failed, "it ends by itself, or is ended there", "an outage is rehearsed at %s: %s", e.peer, info.Rehearsal)
	}
	if info.LastProblem != "" {
		e.report("its last problem", doctor.OK, "", "%s says: %s, at %s", e.peer, info.LastProblem, Instant(model.Time(info.LastProblemAt).Std()))
	}
}

func orUnknown(version string) string {
	if version == "" {
		return "of an unknown version"
	}
	return version
}

// Inspect adds the peer's exports and rights to this node's report on a link.
func (f *Federation) Inspect(link string, info *linkv1.InspectResponse) {
	info.RootUntil = f.Config.Authority.Root().NotAfter.UnixNano()
	info.Rehearsal = f.Rehearsed.Text(link)
	for _, c := range links.ExportsOf(f.Tree, link) {
		export, _, err := links.ReadExport(c.Path.Base(), c.SettingNamed)
		shown := &linkv1.InspectedExport{Name: c.Path.Base(), Right: modelv1.Right(export.Right)}
		if err != nil {
			shown.Problem = "its settings are invalid" // the real error could reveal hidden settings
		}
		info.Exports = append(info.Exports, shown)
	}
	slices.SortFunc(info.Exports, func(a, b *linkv1.InspectedExport) int { return strings.Compare(a.Name, b.Name) })
}
