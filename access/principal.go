package access

import (
	"strconv"
	"strings"

	"banyan/model"
)

// Person identifies a user by name and by the node where they signed in.
type Person struct {
	Name string
	Node string
}

// ParsePerson parses "alice@hq".
func ParsePerson(text string) (Person, error) {
	name, node, _ := strings.Cut(text, "@")
	p := Person{Name: name, Node: node}
	if !p.valid() {
		return Person{}, model.Errorf(model.KindInvalid, "%s does not name a user of another node: use the form alice@hq", safeName(text))
	}
	return p, nil
}

// String returns "alice@hq", or "alice" if there is no node. Invalid names, which a peer could
// send, are escaped.
func (p Person) String() string {
	if p.Node == "" {
		return safeName(p.Name)
	}
	return safeName(p.Name) + "@" + safeName(p.Node)
}

func (p Person) valid() bool { return model.CheckName(p.Name) == nil && model.CheckName(p.Node) == nil }

// safeName escapes and truncates an untrusted name for use in messages, logs and terminals.
func safeName(name string) string {
	if model.CheckName(name) == nil {
		return name
	}
	const limit = 64
	return strconv.QuoteToASCII(name[:min(len(name), limit)])
}

// Hop is a node that forwarded a request.
type Hop struct {
	Node string // its name
	ID   model.NodeID
}

// MaxHops is the maximum number of nodes that a request can pass through.
const MaxHops = 16

// Chain travels with a request and identifies its caller: the user, and the nodes that forwarded
// it, starting with the one where the user signed in. Only the last hop is verified, by the
// connection's certificate. The rest is that peer's unverified claim.
type Chain struct {
	Person Person
	Hops   []Hop
}

// String names the caller for the audit log: "alice" on the node where she signed in, and
// "alice@hq, as told by north" on other nodes.
func (c Chain) String() string {
	if len(c.Hops) == 0 {
		return safeName(c.Person.Name)
	}
	return c.who() + ", as told by " + safeName(c.Hops[len(c.Hops)-1].Node)
}

func (c Chain) who() string {
	if c.Person == (Person{}) {
		return "nobody"
	}
	return c.Person.String()
}

// Principal is the caller of a request, as this node knows it.
type Principal struct {
	Chain Chain
	// Scope restricts the principal further; nil means no restriction.
	Scope *Scope
	// Link names the link on which the request arrived, and is empty for a local user. It is set
	// from the verified connection, never from a message.
	Link string

	// Restriction came with the request over the link, and Received is its encoded message. A peer of
	// an older release sends none.
	Restriction *Restriction
	Received    []byte
	// Author is the peer's opaque name for the caller. A stored principal has only this, and gets the
	// current restriction from Config.Authors.
	Author string

	// Tenure is set for the author of a definition, and for a caller of another node. A local caller has
	// only its Token.
	Tenure Tenure
	// Watches marks the author of a definition that only watches, to which kept rights apply.
	Watches bool
}

// AuthorKey identifies a stored principal that came over a link.
type AuthorKey struct {
	Link, Author string
	Kept         bool // the rights that are kept for what only watches, and not the present ones
}
