package peering

import (
	"errors"

	"banyan/model"
	"banyan/pki"
)

// Notice tells a consumer to query again what was withdrawn from it, because the answer may have
// changed although no mirrored context has. Only a change of the value matters; 0 means no notice.
type Notice uint64

const noticeRelayBits = 8

// Relays returns how many nodes have forwarded the notice. It serves as a hop limit in loops.
func (n Notice) Relays() int { return int(n & (1<<noticeRelayBits - 1)) }

// Notify gives a link a new notice, which its consumer gets with the next heartbeat or refusal.
// Calls for one link must not overlap.
func (h *Hub) Notify(link string, relays int) {
	// The time keeps a notice from repeating one of an earlier start.
	serial := max(Notice(h.clock().Std().UnixMilli()), h.noticeOf(link)>>noticeRelayBits+1)
	h.notices.Store(link, serial<<noticeRelayBits|Notice(relays))
}

func (h *Hub) noticeOf(link string) Notice {
	stored, _ := h.notices.Load(link)
	notice, _ := stored.(Notice)
	return notice
}

// Notice returns the provider's latest notice. It is safe for concurrent use.
func (m *Mirror) Notice() Notice { return Notice(m.notice.Load()) }

func (m *Mirror) receiveNotice(notice uint64) {
	if notice != 0 {
		m.notice.Store(notice)
	}
}

// purgedDetail is the detail of the refusal of a link that was revoked and purged. It is part of the
// protocol and must not be reworded: a refused handshake carries nothing else, and to a released
// consumer the reason has to stay pki.Revoked.
const purgedDetail = "the link was revoked, and what it provided was purged"

// revocation is what a provider has said about a link since its last session.
type revocation = uint32

const (
	notRevoked revocation = iota
	revoked
	revokedAndPurged
)

// revocationOf returns what the error that ended a connection says about the link.
func revocationOf(err error) revocation {
	if reason, refused := pki.RefusalOf(err); !refused || reason != pki.Revoked {
		return notRevoked
	}
	for known := (*model.Error)(nil); errors.As(err, &known); err = known.Err {
		if known.Detail == purgedDetail {
			return revokedAndPurged
		}
	}
	return revoked
}
