package linkadmin

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"banyan/doctor"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

const setClock = "set the clock that is wrong, and have chrony, systemd-timesyncd or another NTP client keep it right"

// reached reports each step of dialling each address. If one reaches the peer, failures of the
// others are only warnings.
func (e *linkExplainer) reached() {
	broken := doctor.Failed
	for i := range e.d.Reach {
		if r := &e.d.Reach[i]; r.Looked && r.Wrong == nil {
			broken = doctor.Warning
		}
	}
	for i := range e.d.Reach {
		r := &e.d.Reach[i]
		if e.stepsTo(r, broken) && r.Looked {
			e.whoAnswers(r, broken)
		}
	}
}

// stepsTo reports on DNS, TCP and the proxy, and returns whether a connection was made.
func (e *linkExplainer) stepsTo(r *peering.Reach, broken doctor.State) bool {
	if r.Unresolved != nil {
		what, remedy := e.explained(r, r.Unresolved)
		e.say("name "+r.Name, broken, remedy+e.howToChange(r), "%s", what)
		return false
	}
	if r.Name != "" {
		e.say("name "+r.Name, doctor.OK, "", "it resolves to %s", strings.Join(r.Answers, ", "))
	}
	connected := len(r.Tries) == 0
	for _, t := range r.Tries {
		connected = connected || t.Err == nil
	}
	for _, t := range r.Tries {
		if t.Err == nil {
			e.say("TCP "+t.To, doctor.OK, "", "it is reachable")
			continue
		}

		state, check := broken, "TCP "+t.To
		if connected {
			state = doctor.Warning
		}
		if r.Proxy != "" {
			check = "proxy " + r.Proxy
		}
		what, remedy := e.explained(r, t.Err)
		e.say(check, state, cmp.Or(remedy, "check this machine's network, and the address")+e.howToChange(r), "%s", what)
	}
	if r.Err != nil {
		what, remedy := unfold(r.Err)
		check := "address " + r.Address
		if r.Proxy != "" {
			check = "proxy " + r.Proxy
		}
		e.say(check, broken, remedy, "%s", what)
		return false
	}
	if connected && r.Proxy != "" {
		e.say("proxy "+r.Proxy, doctor.OK, "", "it leads to %s", r.Address)
	}
	return connected
}

// explained returns the cause and the remedy that dialling gives, in the words of a finding: that
// already names the proxy, and knows the name of the other node.
func (e *linkExplainer) explained(r *peering.Reach, err error) (what, remedy string) {
	what, remedy = unfold(err)
	if rest, isAboutProxy := strings.CutPrefix(what, "the proxy "+r.Proxy+" "); isAboutProxy && r.Unresolved == nil {
		what = "it " + rest
	}
	return what, strings.ReplaceAll(remedy, "the other node", e.peer)
}

// howToChange returns the end of a hint: the command that changes what was dialled.
func (e *linkExplainer) howToChange(r *peering.Reach) string {
	if r.Proxy != "" {
		return "; `banyan set " + e.c.Path.String() + ":proxy` changes the proxy"
	}
	if r.Unresolved != nil {
		return "; `banyan set " + e.c.Path.String() + ":addresses` changes the name"
	}
	return "; if " + e.peer + " has moved, run `banyan set " + e.c.Path.String() + ":addresses HOST:PORT`"
}

// unfold splits an error into its message and its hint.
func unfold(err error) (what, remedy string) {
	var known *model.Error
	if errors.As(err, &known) {
		bare := *known
		bare.Remedy, bare.Op = "", ""
		return strings.TrimPrefix(bare.Error(), ": "), known.Remedy
	}
	return err.Error(), ""
}

// whoAnswers reports who answers at an address.
func (e *linkExplainer) whoAnswers(r *peering.Reach, broken doctor.State) {
	check := "TLS " + r.Address
	if r.Wrong == nil {
		e.say(check, doctor.OK, "", "%s answers and authenticates as node %s, valid until %s%s",
			e.peer, r.Seen.Peer.Node.Short(), Instant(r.Seen.Peer.NotAfter), transportText(r.Transport))
		return
	}
	what, remedy := e.explained(r, r.Wrong)
	reason, refused := pki.RefusalOf(r.Wrong)
	switch {
	case !refused:
		e.say(check, broken, remedy, "%s", what)
	case reason == pki.WrongFingerprint && r.Seen.Peer.Node != e.d.Config.Peer:
		e.say(check, broken, remedy, "a node other than %s answers: %s%s", e.peer, what, shownBy(r.Seen))
	case reason == pki.WrongFingerprint || reason == pki.UnknownNode:
		e.say(check, broken, "check that the address is "+e.peer+"'s; if that node was reinstalled or has a different root CA, renew the trust with `banyan invite --again`", "a node other than %s answers: %s%s", e.peer, what, shownBy(r.Seen))
	case reason == pki.ExpiredLeaf || reason == pki.NotYetValid:
		e.dates(check, r, broken)
	default:
		e.say(check, broken, remedy, "%s", what)
	}
}

// shownBy names the subject and issuer of the certificate that was presented.
func shownBy(seen pki.Seen) string {
	if len(seen.Certificates) == 0 {
		return ""
	}
	c := seen.Certificates[0]
	return fmt.Sprintf(" (its certificate is for %s, signed by %s)", controller.Clip(pki.Printable(c.Subject.String(), 100), 100), controller.Clip(pki.Printable(c.Issuer.String(), 100), 100))
}

// dates explains why the peer's certificate is not valid now. A running node renews its certificate
// in time by its own clock, so either its root CA has expired or one of the clocks is wrong.
func (e *linkExplainer) dates(check string, r *peering.Reach, broken doctor.State) {
	leaf := r.Seen.Certificates[0]
	if root := r.Seen.Peer.Root; root != nil && e.now.After(root.NotAfter) {
		e.say(check, broken, "set the clock of this machine if it is wrong; else run `banyan identity rotate` at "+e.peer+" and, since its old root CA has expired, renew the trust with `banyan invite --again`",
			"the root CA of %s expired at %s, and this node's clock says %s", e.peer, Instant(root.NotAfter), Instant(e.now))
		return
	}
	apart := e.now.Sub(leaf.NotAfter)
	if e.now.Before(leaf.NotBefore) {
		apart = leaf.NotBefore.Sub(e.now)
	}
	e.say(check, broken, setClock,
		"the clocks of this node and %s are apart by more than %s: its certificate is valid from %s to %s, but this node's clock says %s",
		e.peer, apart.Round(time.Second), Instant(leaf.NotBefore), Instant(leaf.NotAfter), Instant(e.now))
}

// answered reports a refusal, by the peer or by this node.
func (e *linkExplainer) answered() {
	reason, refused := pki.RefusalOf(e.d.Failed)
	if e.d.Peer != nil || !refused || e.d.Status.State != peering.StateRefused {
		return
	}
	what, remedy := unfold(e.d.Failed)
	switch reason {
	case pki.Plaintext, pki.WrongProtocol, pki.WrongClass, pki.NoCertificate, pki.WrongFingerprint:
		if e.d.Config.Dials {
			return // already reported for the address
		}
	case pki.Cloned:
		if !e.Config.Variable(e.c.Path, links.VariableMachines).IsNone() {
			remedy = e.cloneRemedy()
		}
	case pki.ExpiredLeaf, pki.NotYetValid:
		remedy = "set the clock that is wrong, at this node or at " + e.peer + ", and have an NTP client keep it right"
	}
	e.say("refusal", doctor.Failed, remedy, "%s", what)
}

// awaited reports on a peer that should dial this node and is not connected.
func (e *linkExplainer) awaited() {
	listens := e.Config.Doors.Address(config.DoorLinks)
	host, port, _ := net.SplitHostPort(listens)
	closed := ""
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
		closed = "; if it dials the HTTPS address, run `banyan set /links:accept_on_api true` here"
	}

	if net.ParseIP(host).IsLoopback() {
		e.say("listener", doctor.Warning, "if "+e.peer+" is on another machine, set listeners.links in this node's configuration file to an address that it can reach", "this node listens on %s, which only this machine reaches", listens)
	} else {
		e.say("listener", doctor.OK, "", "this node listens on %s", listens)
	}
	if e.d.Status.State == peering.StateRefused {
		return // it did connect; the refusal is reported next
	}
	since := ""
	if e.d.Status.Heard != 0 {
		since = fmt.Sprintf(" since %s", Instant(e.d.Status.Heard.Std()))
	}
	e.say("connection", doctor.Failed, "run `banyan explain link` at "+e.peer+", which dials; allow it through any firewalls to TCP port "+port+" of this machine"+closed+
		"; check its clock, since releases up to "+lastWithStrictClock+" do not identify themselves if that is days off. "+
		"If this node has moved, redeem a token from `banyan invite --again "+e.name+"` there. If neither node dials, set dials true on one",
		"%s should dial this node, but has not connected%s", e.peer, since)
}

// lastProblem reports the most recent problem, even if it is over.
func (e *linkExplainer) lastProblem() {
	if e.d.Status.Failed == 0 {
		return
	}
	e.say("last problem", doctor.OK, "", "%s, at %s", pki.Printable(e.d.Status.Problem, 600), Instant(e.d.Status.Failed.Std()))
}
