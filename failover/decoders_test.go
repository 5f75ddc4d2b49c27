package failover

import (
	"bytes"
	"reflect"
	"testing"

	"banyan/model"

	"github.com/hashicorp/raft"
)

func FuzzEntry(f *testing.F) {
	f.Add((&entry{kind: entryEvents, term: 3, log: model.LogAlert, epoch: model.Epoch{Ordinal: 2, Random: 1 << 63}, items: [][]byte{{1}, {}}}).marshal())
	f.Fuzz(func(t *testing.T, raw []byte) {
		e, err := parseEntry(raw)
		if err != nil {
			return
		}
		if again, err := parseEntry(e.marshal()); err != nil || !reflect.DeepEqual(e, again) {
			t.Errorf("%+v became %+v, %v", e, again, err)
		}
	})
}

func FuzzMessages(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x02{}"))
	f.Add([]byte("\xff\xff\xff\xff"))
	f.Add([]byte(TokenPrefix + "e30"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if body, _ := readFrame(bytes.NewReader(raw), maxRequestBytes); len(body) > maxRequestBytes {
			t.Errorf("a frame of %d bytes", len(body))
		}
		if token, err := parseToken(string(raw)); err == nil && len(token.Members) == 0 {
			t.Error("a token without members")
		}
	})
}

// The replicas here have no store, so applying either entry would panic.
func TestEntriesThatAreNotApplied(t *testing.T) {
	r := &replica{failed: make(chan struct{})}
	out, _ := r.Apply(&raft.Log{Index: 5, Term: 3, Data: (&entry{kind: entryCommits, term: 2}).marshal()}).(*outcome)
	if model.KindOf(out.err) != model.KindUnknownFate || r.err() != nil {
		t.Errorf("an entry of an earlier leadership: %v, and the member has %v", out.err, r.err())
	}
	r.Apply(&raft.Log{Index: 6, Term: 3, Data: (&entry{kind: entryRoster + 1, term: 3}).marshal()})
	if model.KindOf(r.err()) != model.KindUnsupported {
		t.Errorf("after an entry of a newer version, the member has %v", r.err())
	}
}
