package opcua

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

const (
	// localNamespace stands for the server's own namespace, which always has index 1. Its URI often
	// has the host name in it, and may change without a change of meaning.
	localNamespace = "local"
	// maxRetired is how many namespaces that the server no longer has are remembered.
	maxRetired = 100
)

// numbering is what a device remembers of the server's namespace indexes, which are valid for one
// session only. It is stored as the device's mark (its checkpoint in the event log), and so survives a
// restart and a failover.
type numbering struct {
	// Order has the URIs as they were first seen. Discovered names that depend on a node ID use these
	// indexes, so that two nodes with one browse name do not swap places.
	Order []string `json:"order"`
	// Pins records which URI the index in each configured node ID meant when it was first used. It lists
	// hashes of the node IDs by URI.
	Pins map[string][]string `json:"pins"`
}

// resolver resolves the configured node IDs for one discovery, and builds the next numbering.
type resolver struct {
	url        string
	namespaces []string          // as the server has them
	meanings   []string          // the same, with localNamespace
	pinned     map[string]string // URIs by hash
	next       numbering
	accepted   bool // accept_namespaces was called, so missing nodes give up their names
}

func newResolver(s *session, url string, known numbering) *resolver {
	r := &resolver{url: url, namespaces: s.namespaces(), pinned: map[string]string{}, next: numbering{Pins: map[string][]string{}}}
	r.meanings = slices.Clone(r.namespaces)
	if len(r.meanings) > 1 && r.meanings[1] == s.applicationURI {
		r.meanings[1] = localNamespace
	}

	for uri, hashes := range known.Pins {
		for _, hash := range hashes {
			r.pinned[hash] = uri
		}
	}

	r.next.Order = slices.Clone(known.Order[:min(len(known.Order), len(r.meanings)+maxRetired)])
	for _, uri := range r.meanings {
		if !slices.Contains(r.next.Order, uri) {
			r.next.Order = append(r.next.Order, uri)
		}
	}
	return r
}

// resolve returns the node of a point or of the setting nodes. It refuses an index whose meaning has
// changed: the user may have meant either namespace, and a guess could write to the wrong machine.
func (r *resolver) resolve(name, text string) (*ua.NodeID, fault) {
	missing := fault{ua.StatusBadNodeIDUnknown, "the server does not have this namespace"}
	node, err := parseNodeID(text, r.namespaces)
	if err != nil {
		return nil, missing
	}
	if !strings.HasPrefix(text, "ns=") {
		return node, fault{}
	}

	var now string
	if int(node.Namespace()) < len(r.meanings) {
		now = r.meanings[node.Namespace()]
	}
	hash := fmt.Sprintf("%.8x", sha256.Sum256([]byte(r.url+"\x00"+name+"\x00"+text)))
	was := cmp.Or(r.pinned[hash], now)
	r.next.Pins[was] = append(r.next.Pins[was], hash)

	switch now {
	case was: // also if the server has never listed the index, as some do not
		return node, fault{}
	case "":
		return nil, missing
	}
	return nil, fault{ua.StatusBadConfigurationError, fmt.Sprintf(
		"namespace %d was %.100s and is now %.100s: write the node ID with nsu=URI, or call accept_namespaces", node.Namespace(), was, now)}
}

// stableID returns a text for a node that stays the same when namespaces are renumbered.
func (r *resolver) stableID(node *ua.NodeID) string {
	index := int(node.Namespace())
	if index == 0 || index >= len(r.meanings) {
		return node.String()
	}
	return inNamespace(node, slices.Index(r.next.Order, r.meanings[index]))
}

// inNamespace returns the text of a node ID with another namespace index.
func inNamespace(node *ua.NodeID, index int) string {
	return fmt.Sprintf("ns=%d;%s", index, strings.TrimPrefix(node.String(), fmt.Sprintf("ns=%d;", node.Namespace())))
}

// loadNumbering reads the stored numbering, unless the device has one.
func (d *device) loadNumbering(ctx context.Context, from devices.Publisher) error {
	if d.numbering.Order != nil {
		return nil
	}

	mark, err := from.Mark(ctx)
	if err != nil && model.KindOf(err) != model.KindUnsupported {
		return err
	}
	d.mark = mark
	if len(mark) == 0 {
		return nil
	}
	return json.Unmarshal(mark, &d.numbering)
}

// storeNumbering stores the numbering if it has changed.
func (d *device) storeNumbering(ctx context.Context, to devices.Publisher) error {
	mark, err := json.Marshal(d.numbering)
	if err != nil || bytes.Equal(mark, d.mark) {
		return err
	}
	if err := to.Record(ctx, nil, mark); err != nil {
		return err
	}
	d.mark = mark
	return nil
}
