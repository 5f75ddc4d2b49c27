package bacnet

import (
	"hash/maphash"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// repeatWithin is how long a device repeats a notification whose confirmation is lost.
const repeatWithin = time.Minute

// recentHashes remembers the last maxRecent hashes. The zero value is ready.
type recentHashes struct {
	ring []timedHash
	next int
}

type timedHash struct {
	hash uint64
	unix int64
}

const maxRecent = 256

var seed = maphash.MakeSeed()

// fingerprint is the same for a notification and its repetitions.
func fingerprint(n *client.Notice) uint64 {
	return maphash.Bytes(seed, append(wire.Encode(n.Body...), n.Invoke))
}

// repeats reports whether a hash was added within a time, and adds it otherwise.
func (r *recentHashes) repeats(hash uint64, within time.Duration) bool {
	for _, s := range r.ring {
		if s.hash == hash && time.Since(time.Unix(s.unix, 0)) < within {
			return true
		}
	}

	if len(r.ring) < maxRecent {
		r.ring = append(r.ring, timedHash{})
	}
	r.ring[r.next] = timedHash{hash, time.Now().Unix()}
	r.next = (r.next + 1) % maxRecent
	return false
}
