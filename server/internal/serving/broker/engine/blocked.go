package engine

import (
	"fmt"
	"maps"
	"time"

	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

const (
	blockedAfter       = 3                // connections in a row that ended with a refused message
	forgetBlockedAfter = 5 * time.Minute  // longer than the usual clients wait before they reconnect
	unblockedAfter     = 30 * time.Second // a client that stays connected this long is no longer blocked
	maxBlocked         = 1000             // clients that are tracked; one is enough for the alert
)

// blockages tracks the clients that are disconnected for a refused message, and send it again at
// each connection, so that none of their later messages arrive. Acknowledging the message would
// unblock them, but would falsely confirm a message that is lost.
type blockages map[sessions.Key]*blockage

type blockage struct {
	refusals    int
	code        packet.Code
	last        time.Time
	reconnected time.Time // when the client connected again; zero while it is away
}

func (all blockages) refused(key sessions.Key, code packet.Code) {
	next := &blockage{refusals: 1, code: code, last: time.Now()}
	if before := all[key]; before != nil {
		next.refusals += before.refusals
	} else if len(all) >= maxBlocked {
		return
	}
	all[key] = next
}

// sweep forgets the clients that have stayed connected for unblockedAfter, or have given up.
func (all blockages) sweep(connected map[sessions.Key]*conn) {
	maps.DeleteFunc(all, func(key sessions.Key, b *blockage) bool {
		if connected[key] == nil {
			b.reconnected = time.Time{}
			return time.Since(b.last) > forgetBlockedAfter
		}
		if b.reconnected.IsZero() {
			b.reconnected = time.Now()
		}
		return time.Since(b.reconnected) > unblockedAfter
	})
}

// describe names one blocked client, or returns "". It omits the topic, which readers of the text
// may not be allowed to see.
func (all blockages) describe() (text string) {
	for key, b := range all {
		if b.refusals < blockedAfter {
			continue
		}
		why := "is refused"
		switch b.code {
		case packet.TooLarge:
			why = "is larger than max_packet"
		case packet.NotAuthorized:
			why = "it has no right to publish"
		}
		text = max(text, fmt.Sprintf("client %.64q keeps sending a message that %s", key.ClientID, why))
	}
	return text
}
