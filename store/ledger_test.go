package store

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"banyan/model"

	"github.com/google/go-cmp/cmp"
)

// TestLedger takes a durable request through its states. Its row keeps its author, and its content is
// encrypted and then erased when the request ends.
func TestLedger(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	id := RequestID{1}
	body, err := n.SealContent(id, "body", []byte("hush hush"))
	if err != nil {
		t.Fatal(err)
	}
	row := Ledger{
		ID: id, Role: RoleMade, Fate: model.FatePending, Who: "alice", Person: "alice", Account: "user 1", Digest: []byte("digest"), Operation: "set", Path: "/a", Name: "password", Made: 1, Until: 9, Since: 1,
		Body: body,
	}
	n.do(row)
	row.Fate, row.Since, row.Attempts, row.Doubt, row.Body = model.FateSent, 2, 1, true, nil
	row.Owner = model.Position{Epoch: model.Epoch{Ordinal: 7, Random: 1 << 63}, Number: 12}
	row.Via, row.Problem = []string{"north", "berlin"}, []byte("problem")
	n.do(row)
	n.do(ForgetLedger{IDs: []RequestID{id}}) // it has not ended, and stays
	n = n.reopen()
	known, err := n.LedgerOpen(t.Context())
	if diff := cmp.Diff([]Ledger{row}, known); diff != "" || err != nil {
		t.Errorf("%v, (-want +got):\n%s", err, diff)
	}
	sealed, _, _, err := n.LedgerContent(t.Context(), id)
	if plain, opened := n.OpenContent(id, "body", sealed); string(plain) != "hush hush" || opened != nil || err != nil {
		t.Errorf("the body is %q, %v, %v", plain, opened, err)
	}
	if _, err = n.OpenContent(RequestID{2}, "body", sealed); err == nil {
		t.Error("the body of one request opens as that of another")
	}
	for name, other := range map[string]Ledger{
		"another role":   {ID: id, Role: RolePassed, Fate: model.FateDone, Person: "alice"},
		"another person": {ID: id, Role: RoleMade, Fate: model.FateDone, Person: "bob"},
		"another link":   {ID: id, Role: RoleMade, Fate: model.FateDone, Person: "alice", Link: "north"},
	} {
		_, errs := n.submit(Commit{Changes: []Change{other}})
		if model.KindOf(errs[0]) != model.KindInvalid {
			t.Errorf("%s: %v", name, errs[0])
		}
	}
	row.Fate = model.FateDone
	n.do(row)
	if sealed, _, known, err := n.LedgerContent(t.Context(), id); len(sealed) != 0 || !known || err != nil {
		t.Errorf("after its end %d bytes of its body are kept, %v, %v", len(sealed), known, err)
	}
	for _, name := range []string{"node.db", "node.db-wal"} {
		if raw, err := os.ReadFile(filepath.Join(n.cfg.Dir, name)); err == nil && bytes.Contains(raw, []byte("hush hush")) {
			t.Errorf("%s has what was asked for in the open", name)
		}
	}
	n.do(ForgetLedger{IDs: []RequestID{id}})
	if known, there, err := n.LedgerOf(t.Context(), id); there || err != nil {
		t.Errorf("after it was forgotten: %v, %v", known, err)
	}
}

// TestLedgerSurplus checks the eviction order: expired requests, then the oldest of a link that has
// too many, then the oldest overall. An unfinished request is never evicted.
func TestLedgerSurplus(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	for i, row := range []Ledger{
		{Fate: model.FateSent, Link: "north"},
		{Fate: model.FateDone},
		{Fate: model.FateDone, Until: 100},
		{Fate: model.FateFailed, Link: "north"},
		{Fate: model.FateUnknown, Link: "north"},
		{Fate: model.FateDone, Link: "south"},
	} {
		row.ID, row.Role, row.Since = RequestID{byte(i + 1)}, RoleOwner, model.Time(i+1)
		n.do(row)
	}
	for bounds, want := range map[LedgerBounds][]byte{
		{Most: 6, MostOfLink: 3}:           nil,
		{Since: 4, Most: 6, MostOfLink: 3}: {2},
		{Since: 4, Most: 5, MostOfLink: 3}: {2},
		{Most: 6, MostOfLink: 2}:           {4},
		{Most: 6, MostOfLink: 1}:           {4, 5},
		{Most: 5, MostOfLink: 2}:           {4},
		{Most: 3, MostOfLink: 2}:           {2, 3, 4},
		{}:                                 {2, 3, 4, 5, 6},
	} {
		gone, err := n.LedgerSurplus(t.Context(), bounds)
		var got []byte
		for _, id := range gone {
			got = append(got, id[0])
		}
		slices.Sort(got)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("within %+v go %v, want %v: %v", bounds, got, want, err)
		}
	}
}

// TestLedgerInOrder goes through more than a page of requests, of which some were made at once.
func TestLedgerInOrder(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	var rows []Change
	for i := range 2*ledgerPage + 1 {
		rows = append(rows, Ledger{ID: RequestID{1, byte(i >> 8), byte(i)}, Role: RoleOwner, Fate: model.FateDone, Made: model.Time(1000 - i/7)})
	}
	n.do(rows...)
	third := rows[2].(Ledger)
	for last, at := range map[*Ledger]int{nil: 0, &third: 3} {
		for row, err := range n.LedgerBehind(t.Context(), last) {
			if err != nil || at == len(rows) || row.ID != rows[at].(Ledger).ID {
				t.Fatalf("request %d is %x: %v", at, row.ID, err)
			}
			at++
		}
		if at != len(rows) {
			t.Errorf("they end at %d of %d", at, len(rows))
		}
	}
	if found, err := n.LedgerBeginning(t.Context(), []byte{1, 1}); len(found) != 256 || err != nil {
		t.Errorf("%d begin alike, want 256: %v", len(found), err)
	}
}
