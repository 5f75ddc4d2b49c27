package runas

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	protobuf "google.golang.org/protobuf/proto"
)

// Heir is the worker that takes over a tenant, and with it the authors of its definitions and of its probes.
type Heir struct {
	Key  []byte `json:"key"`  // its pki.Sealer.EnvelopeKey
	Link string `json:"link"` // its link with the front node
}

// Relink returns the setting principal for the heir, which may have another name for the link.
func (h Heir) Relink(principal string) string {
	var s stored
	if json.Unmarshal([]byte(principal), &s) != nil || s.Link == "" || s.Link == h.Link {
		return principal
	}
	s.Link = h.Link
	return s.encode()
}

// PassOn returns a provider's restrictions with tickets that the heir can open. It leaves out those
// that this node cannot open, which it may have passed on before.
func (r *Remote) PassOn(held []*linkv1.Restriction, by Provider, to Heir) (passedOn []*linkv1.Restriction, err error) {
	for _, restriction := range held[:min(len(held), MaxPerLink)] {
		plain, err := r.openTicket(restriction, by)
		if err != nil {
			continue
		}
		identity, received, _ := bytes.Cut(plain, []byte("\n"))
		next := protobuf.CloneOf(restriction)
		if next.Ticket, err = pki.SealEnvelope(to.Key, slices.Concat([]byte(to.Relink(string(identity))+"\n"), received), by.purpose()); err != nil {
			return nil, err
		}
		passedOn = append(passedOn, next)
	}
	return passedOn, nil
}

// openTicket decrypts a ticket that this node has issued to the provider or to one of its predecessors, or
// that it has inherited.
func (r *Remote) openTicket(held *linkv1.Restriction, by Provider) ([]byte, error) {
	for _, id := range append([]model.NodeID{by.ID}, by.Predecessors...) {
		if plain, err := r.cfg.Sealer.Open(held.GetTicket(), model.ContextID{}, Provider{ID: id}.purpose()); err == nil {
			return plain, nil
		}
	}
	return r.cfg.Sealer.OpenEnvelope(held.GetTicket(), by.purpose())
}

// IsOutdated reports whether a provider needs the result of Renew in place of what it holds.
func (r *Remote) IsOutdated(held, current *linkv1.Restriction, by Provider) bool {
	_, err := r.cfg.Sealer.Open(held.GetTicket(), model.ContextID{}, by.purpose())
	isInherited := err != nil && !bytes.Equal(held.GetTicket(), current.GetTicket())
	return isInherited || !SameRights(held, current)
}

// RecordOf returns the stored restriction of the author in a setting principal, if there is one.
func (r *Remote) RecordOf(principal string) (record store.PutRecord, found bool) {
	a, err := Parse(principal)
	if err != nil || r.All()[keyOf(a.Principal)] == nil {
		return record, false
	}
	value, err := protobuf.Marshal(r.All()[keyOf(a.Principal)])
	return store.PutRecord{Space: space, Key: a.Principal.Link + "/" + a.Principal.Author, Value: value}, err == nil
}

// Inherit adapts a result of another node's RecordOf to this node. It reports false if this node has that
// author already. Other records are left as they are.
func (r *Remote) Inherit(record *store.PutRecord, as Heir) (wanted bool) {
	if record.Space != space {
		return true
	}
	_, author, _ := strings.Cut(record.Key, "/")
	record.Key = as.Link + "/" + author
	return r.All()[access.AuthorKey{Link: as.Link, Author: author}] == nil
}

// Rehop returns the changes with which the definitions that were saved over a link stay valid when another node
// takes the place of its consumer.
func Rehop(t controller.View, link string, consumer access.Hop) (changes []store.Change) {
	t.Walk(model.Root, nil, func(c *tree.Context) bool {
		var s stored
		if !controller.Own(c) || json.Unmarshal([]byte(c.SettingNamed(SettingPrincipal).Text()), &s) != nil {
			return true
		}
		if hops := s.Chain.Hops; cmp.Or(s.Link, s.Confined) == link && len(hops) > 0 {
			hops[len(hops)-1] = consumer
			changes = append(changes, store.Set{
				Target: controller.Target(c), Expected: c.Version, Settings: []store.Setting{{Name: SettingPrincipal, Value: model.String(s.encode())}},
			})
		}
		return true
	})
	return changes
}
