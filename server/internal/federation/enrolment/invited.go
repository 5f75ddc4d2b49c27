package enrolment

import (
	"context"
	"sync"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// invitedHashes caches the hashes of invitation secrets. Every join attempt checks them all, and
// reading a thousand rows per unauthenticated client would invite denial of service.
type invitedHashes struct {
	mu    sync.Mutex // guards known
	known map[model.ContextID]invitedHash
}

// invitedHash is valid for one version of a link.
type invitedHash struct {
	version model.Version // the link's version when the hash was read
	hash    pki.SecretHash
	valid   bool // false if the link has no invitation secret
}

// invited finds the link that an invitation secret belongs to.
func (l *Enrolment) invited(ctx context.Context, presented []byte) (tree.Context, error) {
	rows := controller.DirectlyBelow(l.Tree, controller.LinksPath)
	l.hashes.mu.Lock()
	defer l.hashes.mu.Unlock()
	if l.hashes.known == nil || len(l.hashes.known) > 2*len(rows) { // most entries are for removed links
		l.hashes.known = make(map[model.ContextID]invitedHash)
	}
	for i := range rows {
		c := &rows[i]
		if c.SettingNamed(links.SettingInvitedTill).Time() == 0 {
			continue
		}
		known, exists := l.hashes.known[c.ID]
		if !exists || known.version != c.Version {
			stored, err := l.Store.Secret(ctx, c.ID, links.SettingInvitation)
			if err != nil {
				return tree.Context{}, err
			}
			known = invitedHash{version: c.Version}
			known.valid = copy(known.hash[:], stored.Bytes()) == len(known.hash)
			l.hashes.known[c.ID] = known
		}
		if known.valid && known.hash.Matches(presented) {
			return *c, nil
		}
	}
	return tree.Context{}, pki.Refuse(pki.InvitationForeign, "the invitation was not made here, or was withdrawn")
}
