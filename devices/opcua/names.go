package opcua

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"banyan/devices/internal/mapping"

	"github.com/gopcua/opcua/ua"
)

// With these limits on a description, a full page stays below model.MaxSchemaBytes.
const (
	maxURIBytes        = 80
	maxIdentifierBytes = 96
)

// The separators that precede a name in an address.
const (
	ofObject   = "/"
	ofVariable = ":"
)

// claim is a discovered node that needs a name in its object. Browse names need not be unique.
type claim struct {
	separator  string
	browseName string
	node       *ua.NodeID
	owner      string // see ownerID
	assign     func(name string)
}

// ownerID returns the node ID that is stored as the description of an object or a variable. It ties the
// name to the node. It is stored in the tree and not in the device's mark because the tree has space for
// every node, changes together with the name, and is in every backup.
func (r *resolver) ownerID(node *ua.NodeID) string {
	namespace, identifier := splitID(node.String())
	index := int(node.Namespace())
	if listed := index > 0 && index < len(r.meanings); listed && r.meanings[index] != localNamespace {
		namespace = "nsu=" + shorten(strings.ReplaceAll(r.meanings[index], ";", "%3B"), maxURIBytes) + ";"
	}
	return namespace + shorten(identifier, maxIdentifierBytes)
}

// splitID splits the text of a node ID after the semicolon. Namespace 0 is empty.
func splitID(text string) (namespace, identifier string) {
	if !strings.HasPrefix(text, "ns") {
		return "", text
	}
	end := strings.IndexByte(text, ';') + 1
	return text[:end], text[end:]
}

// shorten ends a text with its hash if it is too long or not printable.
func shorten(text string, limit int) string {
	if len(text) <= limit && mapping.Clip(text) == text {
		return text
	}
	hash := fmt.Sprintf("...%.8x", sha256.Sum256([]byte(text)))
	return mapping.Clip(text[:min(len(text), limit-len(hash))]) + hash
}

// namer names the children and the variables of one object. A name in the tree stays with its node,
// even while that is missing: history, alerts and access rules depend on it.
type namer struct {
	*resolver
	owners map[string]string // of the names in the tree, by separator and name
	known  map[string]bool   // the values of owners
	taken  map[string]bool   // by separator and name
}

// assignNames gives each claim a name.
func (r *resolver) assignNames(claims []claim, owners map[string]string) {
	n := &namer{resolver: r, owners: owners, known: map[string]bool{}, taken: map[string]bool{}}
	for _, owner := range owners {
		n.known[owner] = true
	}

	for _, choose := range []func(claim) string{n.storedName, n.newName} {
		var unnamed []claim
		for _, c := range claims {
			if name := choose(c); name != "" && !n.taken[c.separator+name] {
				n.taken[c.separator+name] = true
				c.assign(name)
			} else {
				unnamed = append(unnamed, c)
			}
		}
		claims = unnamed
	}
}

// storedName returns the name that a node keeps, if any.
func (n *namer) storedName(c claim) string {
	switch plain := mapping.Name(c.browseName); {
	case c.matches(n.owners[c.separator+plain]):
		return plain
	case n.accepted:
		return ""
	}
	return n.storedHash(c)
}

// newName returns the browse name if that is available, and otherwise one with a hash.
func (n *namer) newName(c claim) string {
	plain := mapping.Name(c.browseName)
	owner, stored := n.owners[c.separator+plain]
	reserved := stored && !n.inherits(c, owner) || strings.HasPrefix(plain, pagePrefix)
	if !reserved && !n.isTaken(plain) {
		return plain
	}
	if name := n.storedHash(c); name != "" && !n.isTaken(name) {
		return name
	}

	for variant := 0; ; variant++ {
		name := n.hashed(c, variant)
		if _, stored := n.owners[c.separator+name]; !stored && !n.isTaken(name) {
			return name
		}
	}
}

func (n *namer) isTaken(name string) bool { return n.taken[ofObject+name] || n.taken[ofVariable+name] }

// hashed returns a name that includes a hash of the node ID. A variant other than 0 is used as the
// namespace index. After a restore without the stored numbering, the tree can have names that were made
// with another index.
func (n *namer) hashed(c claim, variant int) string {
	if variant == 0 {
		return mapping.Name(c.browseName + " " + n.stableID(c.node))
	}
	return mapping.Name(c.browseName + " " + inNamespace(c.node, variant))
}

// storedHash returns the name with a hash that a node has in the tree, if any.
func (n *namer) storedHash(c claim) string {
	for variant := 0; n.known[c.owner] && variant < len(n.next.Order)+maxRetired; variant++ {
		if name := n.hashed(c, variant); n.owners[c.separator+name] == c.owner {
			return name
		}
	}

	name := n.hashed(c, 0)
	if owner, stored := n.owners[c.separator+name]; stored && (owner == "" || c.matches(owner)) {
		return name
	}
	return ""
}

// inherits reports whether a node may take over the name of an owner that is now missing.
func (n *namer) inherits(c claim, owner string) bool {
	was, identifier := splitID(owner)
	now, _ := splitID(c.owner)
	local := was == "ns=1;" && slices.Contains(n.meanings, localNamespace)
	switch {
	case n.accepted:
		return true
	case owner == "", strings.HasPrefix(was, "ns=") && !local: // its URI is unknown
		return true
	}

	// Many servers generate numbers and GUIDs anew at each start or with each program.
	return was == now && !strings.HasPrefix(identifier, "s=")
}
