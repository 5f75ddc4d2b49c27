package pki

import (
	"errors"
	"strconv"

	"banyan/model"
)

// Refusal is the reason why a connection or invitation was refused. Its name is stable on the wire.
type Refusal uint8

// Reasons for refusal.
const (
	RefusedOtherwise  Refusal = iota // the reason was withheld, or is unknown to this version
	NoCertificate                    // no Banyan certificate was presented
	UnknownNode                      // no root is pinned for the ID that the certificate claims
	WrongFingerprint                 // the ID is known, but the certificate's root is not pinned for it
	WrongClass                       // a certificate of another class
	ExpiredLeaf                      // the certificate has expired
	NotYetValid                      // the certificate is not valid yet
	WrongProtocol                    // no ALPN protocol in common
	Plaintext                        // no TLS at all
	WrongRole                        // the link's roles are the other way round
	Revoked                          // the peer's link was revoked
	Disabled                         // the peer's link is disabled
	InvitationUsed                   // the invitation has already been used
	InvitationExpired                // the invitation has expired
	InvitationForeign                // the invitation was not issued here, or was withdrawn
	Cloned                           // another epoch of this node was accepted, and this one does not descend from it
	Withdrawn                        // the requested export is not, or no longer, granted over the link
	Unapproved                       // the peer joined with a reusable invitation, and waits for approval
)

// AwaitsApproval is the detail of the refusal Unapproved, and so part of a waiting link's own detail.
const AwaitsApproval = "the probe is waiting for approval"

// reinviteHint is the hint for a node whose certificate the other end no longer accepts.
const reinviteHint = "ask for `banyan invite --again LINK` at the other node, and run `banyan join TOKEN` here: the link keeps its settings"

const roleHint = "exactly one node must have /links/NAME:dials true; to change the roles, recreate the link"

// refusals gives each reason its wire name, its error kind and two hints: local for the end that
// refuses, and foreign for the end that is refused.
var refusals = [...]struct {
	name           string
	kind           model.ErrorKind
	local, foreign string
}{
	RefusedOtherwise: {"refused", model.KindUnauthenticated, "", ""},
	NoCertificate: {"no-certificate", model.KindUnauthenticated, "only nodes connect to this port: users connect to the API port",
		"connect with a node's link certificate"},
	UnknownNode: {"unknown-node", model.KindUnauthenticated, "if it should be linked, make an invitation and let it join", ""},
	WrongFingerprint: {"wrong-fingerprint", model.KindUnauthenticated,
		"if this is the link's node, run `banyan invite --again LINK` here and `banyan join TOKEN` there to renew both pinned roots; if it was reinstalled, remove the link and invite it again",
		reinviteHint},
	WrongClass: {"wrong-class", model.KindUnauthenticated, "check which port and which certificate the other end uses",
		"check which port and which certificate this node uses"},
	ExpiredLeaf: {"expired", model.KindUnauthenticated,
		"compare the clocks of both nodes; a node with the right time renews its certificate automatically; if it was offline too long, run `banyan invite --again LINK` here and `banyan join TOKEN` there",
		"compare the clocks of both nodes; if this one is right, " + reinviteHint},
	NotYetValid: {"not-yet-valid", model.KindUnauthenticated, "compare the clocks of both nodes", "compare the clocks of both nodes"},
	WrongProtocol: {"wrong-protocol", model.KindUnsupported, "check which port the other end dials, and the versions of both nodes",
		"check that the address is that of the link listener (port 7443 by default), and the versions of both nodes"},
	Plaintext: {"plaintext", model.KindUnauthenticated, "the other end must use TLS", "check that the address is that of the link listener"},
	WrongRole: {"wrong-role", model.KindDenied, roleHint, roleHint},
	Revoked:   {"revoked", model.KindDenied, "create a new link with a new invitation", "ask the other node's administrator for a new invitation"},
	Disabled:  {"disabled", model.KindDenied, "enable the link", "ask the other node's administrator to enable the link"},
	InvitationUsed: {"invitation-used", model.KindDenied, "if you did not use it, check which node joined; make a new invitation",
		"ask for a new invitation, and say that this one was used already"},
	InvitationExpired: {"invitation-expired", model.KindDenied, "make a new invitation", "ask for a new invitation"},
	InvitationForeign: {"invitation-unknown", model.KindDenied, "make a new invitation", "check that the token comes from the node that you are joining, or ask for a new one"},
	Cloned: {"clone", model.KindDenied, "compare the machines with `banyan links clones NAME`, and keep one with `banyan links choose`",
		"if it is the copy, stop this node and run `banyan identity reset`; if it is the original, ask the administrator of the other end to run `banyan links choose`"},
	Withdrawn: {"withdrawn", model.KindDenied, "", "ask the other node's administrator to export it over this link, or remove the mount"},
	Unapproved: {"awaiting-approval", model.KindDenied, "`banyan probes` lists the probes to approve or reject",
		"ask the other node's administrator to run `banyan probes approve`; the link then comes up by itself"},
}

// String returns the refusal's stable name.
func (r Refusal) String() string {
	if int(r) < len(refusals) {
		return refusals[r].name
	}
	return "refusal-" + strconv.Itoa(int(r))
}

// Refuse returns the error for a refusal, with the hint for the end that refuses.
func Refuse(reason Refusal, detail string) *model.Error {
	if int(reason) >= len(refusals) {
		reason = RefusedOtherwise
	}
	return &model.Error{Kind: refusals[reason].kind, Detail: detail, Remedy: refusals[reason].local, Err: refusalCause{reason}}
}

// RefusedBy is like Refuse, but has the hint for the end that was refused.
func RefusedBy(reason Refusal, detail string) *model.Error {
	err := Refuse(reason, detail)
	err.Remedy = refusals[reason].foreign
	return err
}

// RefusalOf returns the refusal in err's chain, and whether there is one.
func RefusalOf(err error) (Refusal, bool) {
	var cause refusalCause
	ok := errors.As(err, &cause)
	return cause.reason, ok
}

// Told returns the error for a refusal that an authenticated peer reported by its stable name. It
// has the peer's detail, and the hint for the end that was refused.
func Told(name string, cause error) error {
	reason := refusalNamed(name)
	err := &model.Error{Kind: refusals[reason].kind, Remedy: refusals[reason].foreign, Err: refusalCause{reason}, Detail: "refused"}
	var known *model.Error
	if errors.As(cause, &known) && known.Detail != "" {
		err.Detail = Printable(known.Detail, maxDetailBytes)
	}
	return err
}

// refusalCause carries the reason in an error chain without adding to its text.
type refusalCause struct{ reason Refusal }

func (refusalCause) Error() string { return "" }

// refusalNamed returns the refusal with a wire name. Unknown names, as from a newer version, give
// RefusedOtherwise.
func refusalNamed(name string) Refusal {
	for i := range refusals {
		if refusals[i].name == name {
			return Refusal(i)
		}
	}
	return RefusedOtherwise
}
