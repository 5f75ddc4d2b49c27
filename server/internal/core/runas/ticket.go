package runas

import (
	"bytes"
	"context"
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
}

// purpose binds a ticket to the node that was given it.
func (p Provider) purpose() string { return "ticket for " + p.ID.String() }

// Restrict returns the restriction to send to a provider with a principal's request. Its encrypted
// ticket holds the principal as this node would store it, a newline, and the restriction that the
// request arrived with.
func (r *Remote) Restrict(who access.Principal, to Provider) (*linkv1.Restriction, error) {
	rights, err := r.cfg.Decider().Restrict(who, to.Mounts).Encode()
	if err != nil {
		return nil, err
	}

	received := who.Received
	if len(received) == 0 { // a definition of this node acts for its author
		if received, err = protobuf.Marshal(r.All()[keyOf(who)]); err != nil {
			return nil, err
		}
	}

	identity := storedOf(r.cfg.Tree, who).encode()
	ticket := r.cfg.Sealer.Seal(slices.Concat([]byte(identity+"\n"), received), model.ContextID{}, to.purpose())
	return &linkv1.Restriction{Author: r.cfg.Sealer.Name("author " + identity), Ticket: ticket, Rights: rights}, nil
}

// Renew returns the current form of a restriction that a provider has stored. An author who is gone,
// or whose rights cannot be determined, has none.
func (r *Remote) Renew(ctx context.Context, held *linkv1.Restriction, by Provider) *linkv1.Restriction {
	none := &linkv1.Restriction{Author: held.GetAuthor(), Ticket: held.GetTicket()}
	plain, err := r.cfg.Sealer.Open(held.GetTicket(), model.ContextID{}, by.purpose())
	if err != nil {
		return none
	}
	identity, received, _ := bytes.Cut(plain, []byte("\n"))
	a, err := Parse(string(identity))
	if err != nil || accountOf(r.cfg.Tree, a.Principal) != a.account {
		return none
	}

	if err := r.adopt(ctx, a.Principal, received); err != nil {
		r.cfg.Log.Warn("an author's rights cannot be stored, so changes to them do not reach the nodes below", "author", a.Principal.Chain, "error", err)
		return held
	}
	current, err := r.Restrict(a.Principal, by)
	if err != nil {
		return none
	}
	current.Author = held.GetAuthor()
	return current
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
