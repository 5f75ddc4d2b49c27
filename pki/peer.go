package pki

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"banyan/model"
)

// ALPN protocols. They state the dialler's role, so that the listener knows which end is the gRPC
// client.
const (
	ProtocolConsumer = "banyan-link-consumer/1" // the dialler consumes: it is the gRPC client
	ProtocolProvider = "banyan-link-provider/1" // the dialler provides: it serves gRPC on the connection that it dialled
	ProtocolJoin     = "banyan-join/1"          // the dialler is enrolling: its root is not pinned yet
	ProtocolMember   = "banyan-member/1"        // between the members of one cluster
)

func classOf(protocol string) Class {
	switch protocol {
	case ProtocolConsumer, ProtocolProvider, ProtocolJoin:
		return ClassLink
	case ProtocolMember:
		return ClassMember
	}
	return ClassNone
}

// Role is a node's role in a link.
type Role uint8

// Roles in a link.
const (
	RoleNone     Role = 0
	RoleConsumer Role = 1 // sees what the other node exports
	RoleProvider Role = 2 // exports
)

// String returns the role's name.
func (r Role) String() string {
	switch r {
	case RoleConsumer:
		return "consumer"
	case RoleProvider:
		return "provider"
	}
	return "none"
}

// Other returns the role of the other end.
func (r Role) Other() Role {
	switch r {
	case RoleConsumer:
		return RoleProvider
	case RoleProvider:
		return RoleConsumer
	}
	return RoleNone
}

// Pins looks up pinned root certificates.
type Pins interface {
	// Roots returns the roots pinned for a node, or none if the node is unknown. It is called
	// during every handshake.
	Roots(node model.NodeID) ([]*x509.Certificate, error)
}

// Peer is the other end of a connection, as identified by its certificate. If Pinned is true, it is
// verified to be Node. Otherwise it is a node that wants to join, and all that is known is that it
// holds the key of the root whose fingerprint is Node.
type Peer struct {
	Node     model.NodeID
	Class    Class
	Member   int               // a cluster member's number, otherwise 0
	Pinned   bool              // Root is pinned for Node, or is the successor of a pinned root
	Dialler  bool              // the peer dialled
	Protocol string            // ALPN
	Root     *x509.Certificate // the root that signed its certificate
	Succeeds *x509.Certificate // the pinned root that Root must replace before the connection is used; nil if Root is already pinned
	Serial   string            // of its certificate, hexadecimal
	NotAfter time.Time         // of its certificate
	Address  string            // remote address; not authenticated
}

// Role returns the peer's role in the link, derived from the protocol and from which end dialled.
func (p Peer) Role() Role {
	var diallers Role
	switch p.Protocol {
	case ProtocolConsumer:
		diallers = RoleConsumer
	case ProtocolProvider:
		diallers = RoleProvider
	}
	if p.Dialler {
		return diallers
	}
	return diallers.Other()
}

// String describes the peer for messages and logs.
func (p Peer) String() string {
	return fmt.Sprintf("node %s (%s, %s)", p.Node.Short(), p.Class, p.Protocol)
}

// identify verifies the other end's certificate and returns the peer. known reports whether the
// certificate was signed by a root that is pinned for the claimed ID or named by a token. Only
// known peers are told why they are refused.
func (c *Config) identify(state tls.ConnectionState) (peer Peer, known bool, err error) {
	peer.Protocol = state.NegotiatedProtocol
	if !slices.Contains(c.Protocols, peer.Protocol) {
		return peer, false, Refuse(WrongProtocol, fmt.Sprintf("the other end speaks the protocol %s, and this one %q", quoted(peer.Protocol), c.Protocols))
	}
	if len(state.PeerCertificates) == 0 {
		return peer, false, Refuse(NoCertificate, "the other end showed no certificate")
	}
	leaf := state.PeerCertificates[0]
	claimed := identityOf(leaf)
	peer.Node = claimed.Node
	peer.Class = claimed.Class
	peer.Member = claimed.Member
	peer.Serial = leaf.SerialNumber.Text(16)
	peer.NotAfter = leaf.NotAfter
	wanted := classOf(peer.Protocol)
	if claimed.Node.IsZero() { // class api or a foreign certificate: there is no node ID to look up roots for
		return peer, false, Refuse(WrongClass, fmt.Sprintf("the other end showed a certificate of the class %s (%s), and %s needs %s",
			claimed.Class, quoted(leaf.Subject.CommonName), peer.Protocol, wanted))
	}
	if !c.Node.IsZero() && claimed.Node != c.Node {
		other := Refuse(WrongFingerprint, fmt.Sprintf("the node that answers is %s, but %s was expected", claimed.Node, c.Node))
		other.Remedy = "if the expected node has moved, correct the link's addresses; if it was reinstalled, remove the link and invite it again"
		return peer, false, other
	}
	if peer.Protocol == ProtocolJoin {
		if c.Invited != nil {
			if err := c.Invited(); err != nil {
				return peer, false, err
			}
		}
		peer.Root, err = candidateRoot(claimed.Node, state.PeerCertificates)
	} else {
		peer.Root, peer.Succeeds, err = c.trustedRoot(claimed.Node, state.PeerCertificates)
		peer.Pinned = err == nil
	}
	if err != nil {
		return peer, false, err
	}
	known = peer.Pinned || !c.Node.IsZero() // a dialled ID comes from a pin or a token
	if claimed.Class != wanted {
		return peer, known, Refuse(WrongClass, fmt.Sprintf("node %s showed a certificate of the class %s, and %s needs %s",
			claimed.Node.Short(), claimed.Class, peer.Protocol, wanted))
	}
	root := peer.Root
	if peer.Succeeds == nil {
		// Ignore the root's NotBefore. The root is trusted by its pin or its fingerprint, so it can
		// only seem not yet valid if a clock is wrong: ours now, or the peer's when it first booted.
		backdated := *root
		backdated.NotBefore = time.Unix(0, 0)
		root = &backdated
	}
	return peer, known, checkTime(leaf, root, claimed.Node, c.Clock())
}

// trustedRoot finds the root that signed the peer's leaf. A root is trusted only for its own node's
// ID, so only the roots pinned for the claimed ID are tried. An unpinned root is accepted if
// rotation documents in the leaf lead to it from a pinned one.
func (c *Config) trustedRoot(node model.NodeID, chain []*x509.Certificate) (root, succeeds *x509.Certificate, err error) {
	pool, err := c.Pins.Roots(node)
	if err != nil {
		return nil, nil, model.Errorf(model.KindInternal, "cannot look up the roots of node %s: %w", node.Short(), err)
	}
	if len(pool) == 0 {
		return nil, nil, Refuse(UnknownNode, fmt.Sprintf("node %s is not known here", node))
	}
	for _, root := range pool {
		if checkRoot(root) == nil && chain[0].CheckSignatureFrom(root) == nil {
			return root, nil, nil
		}
	}
	if root, succeeds := successor(chain[0], node, pool, c.Clock()); root != nil {
		return root, succeeds, nil
	}
	refused := refuseRoot(node, chain)
	if now := c.Clock(); len(chain) > 1 && !validAt(chain[1], now) {
		refused.Detail += "; it is " + validity(chain[1], now)
	}
	return nil, nil, refused
}

// candidateRoot finds the root of a node that has no pins yet. A root sent after the leaf is
// accepted if its fingerprint is the ID, or if rotation documents in the leaf lead to it from such
// a root. The joining node got the ID from the token (Config.Node). The inviting node knows nothing
// about the candidate except this ID.
func candidateRoot(node model.NodeID, chain []*x509.Certificate) (*x509.Certificate, error) {
	shown := chain[1:min(len(chain), 4)]
	i := slices.IndexFunc(shown, func(c *x509.Certificate) bool { return Fingerprint(c) == node })
	if i < 0 || checkRoot(shown[i]) != nil {
		return nil, refuseRoot(node, chain)
	}
	if chain[0].CheckSignatureFrom(shown[i]) == nil {
		return shown[i], nil
	}
	if root := descendant(chain[0], node, shown[i]); root != nil {
		return root, nil
	}
	return nil, refuseRoot(node, chain)
}

func refuseRoot(node model.NodeID, chain []*x509.Certificate) *model.Error {
	shown := "no root"
	if len(chain) > 1 {
		shown = "the root " + Fingerprint(chain[1]).String()
	}
	return Refuse(WrongFingerprint, fmt.Sprintf("the other end claims to be node %s and presents %s, which is not trusted for that node", node, shown))
}

// checkTime refuses a leaf or root that has expired or is not yet valid, with an error that gives
// the dates and the local time. It then verifies the whole chain again with the standard library.
func checkTime(leaf, root *x509.Certificate, node model.NodeID, now time.Time) error {
	for _, c := range []*x509.Certificate{leaf, root} {
		what := "certificate"
		if c == root {
			what = "root"
		}
		detail := fmt.Sprintf("the %s of node %s is %s", what, node.Short(), validity(c, now))
		if now.After(c.NotAfter) {
			return Refuse(ExpiredLeaf, detail)
		}
		if now.Before(c.NotBefore) {
			return Refuse(NotYetValid, detail)
		}
	}
	pool := x509.NewCertPool()
	pool.AddCert(root)
	options := x509.VerifyOptions{Roots: pool, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if _, err := leaf.Verify(options); err != nil {
		return Refuse(WrongFingerprint, fmt.Sprintf("the certificate of node %s cannot be verified: %s", node.Short(), quoted(err.Error())))
	}
	return nil
}
