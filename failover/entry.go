package failover

import (
	"encoding/binary"
	"time"

	"banyan/model"
	"banyan/store/eventlog"
)

// entryKind says what an entry of the replicated log holds.
type entryKind uint8

// The kinds. Their numbers are stored.
const (
	entryCommits entryKind = 1 // a group of commits, applied in one transaction; an empty one asks for a digest
	entryEvents  entryKind = 2 // a group of recordings for one log
	entryRoster  entryKind = 3 // the whole roster, in JSON
)

// entry is a command of the replicated log.
type entry struct {
	kind entryKind
	// term is the Raft term in which the proposer became leader. An entry that was appended in another
	// term is based on outdated state, and every member skips it.
	term uint64

	firstChange uint64 // for entryCommits: the first change number that they may use

	log       model.Log // this and the next two fields are for entryEvents
	epoch     model.Epoch
	retention eventlog.Retention

	items [][]byte
}

func (e *entry) marshal() []byte {
	size := 8 * binary.MaxVarintLen64
	for _, item := range e.items {
		size += binary.MaxVarintLen32 + len(item)
	}
	raw := make([]byte, 0, size)
	for _, n := range []uint64{
		uint64(e.kind), e.term, e.firstChange, uint64(e.log), e.epoch.Ordinal, e.epoch.Random, uint64(e.retention.Age), uint64(e.retention.Bytes),
	} {
		raw = binary.AppendUvarint(raw, n)
	}
	for _, item := range e.items {
		raw = append(binary.AppendUvarint(raw, uint64(len(item))), item...)
	}
	return raw
}

var errBadEntry = model.Errorf(model.KindCorrupt, "an entry of the replicated log cannot be decoded")

func parseEntry(raw []byte) (*entry, error) {
	var head [8]uint64
	for i := range head {
		n, size := binary.Uvarint(raw)
		if size <= 0 {
			return nil, errBadEntry
		}
		head[i], raw = n, raw[size:]
	}
	if head[0] < uint64(entryCommits) || head[0] > uint64(entryRoster) || head[3] >= uint64(model.Logs) {
		return nil, errTooOld
	}

	e := &entry{
		kind: entryKind(head[0]), term: head[1], firstChange: head[2], log: model.Log(head[3]),
		epoch: model.Epoch{Ordinal: head[4], Random: head[5]}, retention: eventlog.Retention{Age: time.Duration(head[6]), Bytes: int64(head[7])},
	}
	for len(raw) > 0 {
		n, size := binary.Uvarint(raw)
		if size <= 0 || n > uint64(len(raw)-size) {
			return nil, errBadEntry
		}
		e.items = append(e.items, raw[size:size+int(n)])
		raw = raw[size+int(n):]
	}
	return e, nil
}
