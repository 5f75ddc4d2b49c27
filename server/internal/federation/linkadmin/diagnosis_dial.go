package linkadmin

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"banyan/internal/doctor"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

const setClock = "set the clock that is wrong, and have chrony, systemd-timesyncd or another NTP client keep it right"

// checkDialling reports each step of dialling each address. If one reaches the peer, failures of
// the others are only warnings.
func (e *linkExplainer) checkDialling() {
	failure := doctor.Failed
	for i := range e.diagnosis.Reach {
		if r := &e.diagnosis.Reach[i]; r.Looked && r.Wrong == nil {
			failure = doctor.Warning
		}
	}
	for i := range e.diagnosis.Reach {
		r := &e.diagnosis.Reach[i]
		if e.checkSteps(r, failure) && r.Looked {
			e.checkResponder(r, failure)
		}
	}
}

// checkSteps reports on DNS, TCP and the proxy, and returns whether a connection was made.
func (e *linkExplainer) checkSteps(r *peering.Reach, failure doctor.State) bool {
	if r.Unresolved != nil {
		what, remedy := e.describeDialError(r, r.Unresolved)
		e.report("name "+r.Name, failure, remedy+e.howToChange(r), "%s", what)
		return false
	}
	if r.Name != "" {
		e.report("name "+r.Name, doctor.OK, "", "it resolves to %s", strings.Join(r.Answers, ", "))
	}
	connected := len(r.Tries) == 0
	for _, t := range r.Tries {
		connected = connected || t.Err == nil
	}
	for _, t := range r.Tries {
		if t.Err == nil {
			e.report("TCP "+t.To, doctor.OK, "", "it is reachable")
			continue
		}

		state, check := failure, "TCP "+t.To
		if connected {
			state = doctor.Warning
		}
		if r.Proxy != "" {
			check = "proxy " + r.Proxy
		}
		what, remedy := e.describeDialError(r, t.Err)
		e.report(check, state, cmp.Or(remedy, "check this machine's network, and the address")+e.howToChange(r), "%s", what)
	}
	if r.Err != nil {
		what, remedy := splitError(r.Err)
		check := "address " + r.Address
		if r.Proxy != "" {
			check = "proxy " + r.Proxy
		}
		e.report(check, failure, remedy, "%s", what)
		return false
	}
	if connected && r.Proxy != "" {
		e.report("proxy "+r.Proxy, doctor.OK, "", "it leads to %s", r.Address)
	}
	return connected
}

// describeDialError returns the cause and the hint of a dial error, reworded for a finding. The
// finding already names the proxy, and uses the peer's name.
func (e *linkExplainer) describeDialError(r *peering.Reach, err error) (what, remedy string) {
	what, remedy = splitError(err)
	if rest, isAboutProxy := strings.CutPrefix(what, "the proxy "+r.Proxy+" "); isAboutProxy && r.Unresolved == nil {
		what = "it " + rest
	}
	return what, strings.ReplaceAll(remedy, "the other node", e.peer)
}

// howToChange returns the end of a hint: the command that changes what was dialled.
func (e *linkExplainer) howToChange(r *peering.Reach) string {
	if r.Proxy != "" {
		return "; `banyan set " + e.link.Path.String() + ":proxy` changes the proxy"
	}
	if r.Unresolved != nil {
		return "; `banyan set " + e.link.Path.String() + ":addresses` changes the name"
	}
	return "; if " + e.peer + " has moved, run `banyan set " + e.link.Path.String() + ":addresses HOST:PORT`"
}

// splitError splits an error into its message and its hint.
func splitError(err error) (what, remedy string) {
	if known, ok := errors.AsType[*model.Error](err); ok {
		bare := *known
		bare.Remedy, bare.Op = "", ""
		return strings.TrimPrefix(bare.Error(), ": "), known.Remedy
	}
	return err.Error(), ""
}

// checkResponder reports which node answers at an address.
func (e *linkExplainer) checkResponder(r *peering.Reach, failure doctor.State) {
	check := "TLS " + r.Address
	if r.Wrong == nil {
		e.report(check, doctor.OK, "", "%s answers and authenticates as node %s, valid until %s%s",
			e.peer, r.Seen.Peer.Node.Short(), Instant(r.Seen.Peer.NotAfter), transportText(r.Transport))
		return
	}
	what, remedy := e.describeDialError(r, r.Wrong)
	reason, refused := pki.RefusalOf(r.Wrong)
	switch {
	case !refused:
		e.report(check, failure, remedy, "%s", what)
	case reason == pki.WrongFingerprint && r.Seen.Peer.Node != e.diagnosis.Config.Peer:
		e.report(check, failure, remedy, "a node other than %s answers: %s%s", e.peer, what, describeCertificate(r.Seen))
	case reason == pki.WrongFingerprint || reason == pki.UnknownNode:
		e.report(check, failure, "check that the address is "+e.peer+"'s; if that node was reinstalled or has a different root CA, renew the trust with `banyan invite --again`", "a node other than %s answers: %s%s", e.peer, what, describeCertificate(r.Seen))
	case reason == pki.ExpiredLeaf || reason == pki.NotYetValid:
		e.explainValidity(check, r, failure)
	default:
		e.report(check, failure, remedy, "%s", what)
	}
}

// describeCertificate names the subject and issuer of the certificate that was presented.
func describeCertificate(seen pki.Seen) string {
	if len(seen.Certificates) == 0 {
		return ""
	}
	c := seen.Certificates[0]
	return fmt.Sprintf(" (its certificate is for %s, signed by %s)", controller.Clip(pki.Printable(c.Subject.String(), 100), 100), controller.Clip(pki.Printable(c.Issuer.String(), 100), 100))
}

// explainValidity explains why the peer's certificate is not valid now. A running node renews its
// certificate in time by its own clock, so either its root CA has expired or a clock is wrong.
func (e *linkExplainer) explainValidity(check string, r *peering.Reach, failure doctor.State) {
	leaf := r.Seen.Certificates[0]
	if root := r.Seen.Peer.Root; root != nil && e.now.After(root.NotAfter) {
		e.report(check, failure, "set the clock of this machine if it is wrong; else run `banyan identity rotate` at "+e.peer+" and, since its old root CA has expired, renew the trust with `banyan invite --again`",
			"the root CA of %s expired at %s, and this node's clock says %s", e.peer, Instant(root.NotAfter), Instant(e.now))
		return
	}
	apart := e.now.Sub(leaf.NotAfter)
	if e.now.Before(leaf.NotBefore) {
		apart = leaf.NotBefore.Sub(e.now)
	}
	e.report(check, failure, setClock,
		"the clocks of this node and %s are apart by more than %s: its certificate is valid from %s to %s, but this node's clock says %s",
		e.peer, apart.Round(time.Second), Instant(leaf.NotBefore), Instant(leaf.NotAfter), Instant(e.now))
}

// checkRefusal reports a refusal, by the peer or by this node.
func (e *linkExplainer) checkRefusal() {
	reason, refused := pki.RefusalOf(e.diagnosis.Failed)
	if e.diagnosis.Peer != nil || !refused || e.diagnosis.Status.State != peering.StateRefused {
		return
	}
	what, remedy := splitError(e.diagnosis.Failed)
	switch reason {
	case pki.Plaintext, pki.WrongProtocol, pki.WrongClass, pki.NoCertificate, pki.WrongFingerprint:
		if e.diagnosis.Config.Dials {
			return // already reported for the address
		}
	case pki.Cloned:
		if !e.Config.Variable(e.link.Path, links.VariableMachines).IsNone() {
			remedy = e.cloneRemedy()
		}
	case pki.ExpiredLeaf, pki.NotYetValid:
		remedy = "set the clock that is wrong, at this node or at " + e.peer + ", and have an NTP client keep it right"
	}
	e.report("refusal", doctor.Failed, remedy, "%s", what)
}

// checkListening reports on a peer that should dial this node and is not connected.
func (e *linkExplainer) checkListening() {
	listens := e.Config.Doors.Address(config.DoorLinks)
	host, port, _ := net.SplitHostPort(listens)
	httpsHint := ""
	if e.AcceptsOnAPI() {
		api := e.Config.Doors.Address(config.DoorAPI)
		if apiHost, _, _ := net.SplitHostPort(api); net.ParseIP(host).IsLoopback() {
			host = apiHost // it may be the only way in
		}
		if api != listens {
			listens += " and " + api
		}
		port += ", or the HTTPS address,"
	} else {
		httpsHint = "; if it dials the HTTPS address, run `banyan set /links:accept_on_api true` here"
	}

	if net.ParseIP(host).IsLoopback() {
		e.report("listener", doctor.Warning, "if "+e.peer+" is on another machine, set listeners.links in this node's configuration file to an address that it can reach", "this node listens on %s, which only this machine reaches", listens)
	} else {
		e.report("listener", doctor.OK, "", "this node listens on %s", listens)
	}
	if e.diagnosis.Status.State == peering.StateRefused {
		return // it did connect; the refusal is reported next
	}
	since := ""
	if e.diagnosis.Status.Heard != 0 {
		since = fmt.Sprintf(" since %s", Instant(e.diagnosis.Status.Heard.Std()))
	}
	e.report("connection", doctor.Failed, "run `banyan explain link` at "+e.peer+", which dials; allow it through any firewalls to TCP port "+port+" of this machine"+httpsHint+
		". If this node has moved, redeem a token from `banyan invite --again "+e.name+"` there. If neither node dials, set dials true on one",
		"%s should dial this node, but has not connected%s", e.peer, since)
}

// lastProblem reports the most recent problem, even if it is over.
func (e *linkExplainer) lastProblem() {
	if e.diagnosis.Status.Failed == 0 {
		return
	}
	e.report("last problem", doctor.OK, "", "%s, at %s", pki.Printable(e.diagnosis.Status.Problem, 600), Instant(e.diagnosis.Status.Failed.Std()))
}
