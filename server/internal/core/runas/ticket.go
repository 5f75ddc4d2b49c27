package runas

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"

	protobuf "google.golang.org/protobuf/proto"
)

// Provider is the next node on a request's way.
type Provider struct {
	ID     model.NodeID
	Mounts []access.Mount
	// Predecessors are the providers whose tickets this one may have taken over, with a tenant.
	Predecessors []model.NodeID
}

// purpose binds a ticket to the node that was given it.
func (p Provider) purpose() string { return "ticket for " + p.ID.String() }

// Restrict returns the restriction to send to a provider with a principal's request. Its encrypted
// ticket holds the principal as this node would store it, a newline, and the restriction that the
// request arrived with.
func (r *Remote) Restrict(who access.Principal, to Provider) (*linkv1.Restriction, error) {
	decider := r.cfg.Decider()
	return r.restrict(decider, who, signed(r.cfg.Tree, decider, who), to)
}

// restrict returns the rights of who, under the identity of author.
func (r *Remote) restrict(decider *access.Decider, who, author access.Principal, to Provider) (*linkv1.Restriction, error) {
	rights, err := decider.Restrict(who, to.Mounts).Encode()
	if err != nil {
		return nil, err
	}

	received := who.Received
	if len(received) == 0 { // a definition of this node acts for its author
		if received, err = protobuf.Marshal(r.All()[keyOf(who)]); err != nil {
			return nil, err
		}
	}

	identity := storedOf(author).encode()
	tenure, _ := json.Marshal(author.Tenure) // it always encodes
	ticket := r.cfg.Sealer.Seal(slices.Concat([]byte(identity+"\n"), received), model.ContextID{}, to.purpose())
	return &linkv1.Restriction{Author: r.nameOf(author), Ticket: ticket, Rights: rights, Tenure: tenure}, nil
}

// nameOf returns the opaque name of an author. It leaves out what the rest implies, so that a caller
// has the name under which they saved definitions before tenures were recorded.
func (r *Remote) nameOf(author access.Principal) string {
	s := storedOf(author)
	if s.Link != "" {
		s.Tenure = access.Tenure{Unkept: s.Tenure.Unkept}
	} else if s.Scope == "token "+s.Tenure.Token {
		s.Tenure.Token = ""
	}
	return r.cfg.Sealer.Name("author " + s.encode())
}

// Renew returns the current form of a restriction that a provider has stored. An author who is gone has
// only kept rights, and one whose rights cannot be determined has none.
func (r *Remote) Renew(ctx context.Context, held *linkv1.Restriction, by Provider) *linkv1.Restriction {
	none := &linkv1.Restriction{Author: held.GetAuthor(), Ticket: held.GetTicket()}
	plain, err := r.openTicket(held, by)
	if err != nil {
		return none
	}
	identity, received, _ := bytes.Cut(plain, []byte("\n"))
	a, err := Parse(string(identity))
	if err != nil {
		return none
	}

	if err := r.adopt(ctx, a.Principal, received); err != nil {
		r.cfg.Log.Warn("an author's rights cannot be stored, so changes to them do not reach the nodes below", "author", a.Principal.Chain, "error", err)
		return held
	}

	decider := r.cfg.Decider()
	current, err := r.restrict(decider, a.Principal, a.Principal, by)
	if err != nil || !a.isKnown(r.cfg.Tree) {
		current = none
	}
	if watcher := a.Principal; decider.Keeps(watcher) {
		watcher.Watches = true
		if current.Kept, err = decider.Restrict(watcher, by.Mounts).Encode(); err != nil {
			return none
		}
	}
	current.Author = held.GetAuthor()
	return current
}

// SameRights reports whether two restrictions give the same present and kept rights.
func SameRights(a, b *linkv1.Restriction) bool {
	return bytes.Equal(a.GetRights(), b.GetRights()) && bytes.Equal(a.GetKept(), b.GetKept())
}

// adopt stores the restriction of a request that this node has relayed, unless it has one for that
// author. Its own consumer then keeps it current.
func (r *Remote) adopt(ctx context.Context, who access.Principal, received []byte) error {
	r.mu.Lock()
	_, stored := r.used[keyOf(who)]
	if stored {
		r.used[keyOf(who)] = time.Now()
	}
	r.mu.Unlock()

	if stored {
		return nil
	}
	who.Received = received
	return r.Keep(ctx, who)
}
