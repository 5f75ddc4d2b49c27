package failover

import (
	"bytes"
	"context"
	"encoding/binary"
)

// The log of a quiet cluster keeps its entries for months. So after a store.Erasure, or a new private key,
// each member drops its log up to there. One that has missed those entries then needs a snapshot.

// eraseKey names the index up to which the log is yet to be dropped; 0 for none.
const eraseKey = "erase"

func (l *raftLog) eraseThrough(index uint64) error {
	l.erasing.Lock()
	defer l.erasing.Unlock()
	return l.failOn(l.file.Put(eraseKey, binary.BigEndian.AppendUint64(nil, index)))
}

// replacesKey reports whether a roster lacks a private key that an earlier one has shared.
func (r *Roster) replacesKey(earlier *Roster) bool {
	for name, content := range earlier.Files {
		if bytes.Contains(content, []byte("PRIVATE KEY")) && !bytes.Equal(content, r.Files[name]) {
			return true
		}
	}
	return false
}

// eraseLog drops the entries up to an index, and their bytes. What fails is left for the next call.
func (g *Group) eraseLog(ctx context.Context, index uint64) error {
	first, last, err := g.raftLog.file.Bounds()
	if err != nil {
		return g.raftLog.failOn(err)
	}
	if first != 0 && first < index {
		return g.dropAllBut(ctx, max(last, index)-index+1)
	}

	done, err := g.raftLog.file.Scrub()
	if err != nil || !done {
		return g.raftLog.failOn(err)
	}
	g.raftLog.erasing.Lock()
	defer g.raftLog.erasing.Unlock()
	if wanted, err := g.raftLog.GetUint64([]byte(eraseKey)); err != nil || wanted != index {
		return err
	}
	return g.raftLog.failOn(g.raftLog.file.Put(eraseKey, nil))
}
