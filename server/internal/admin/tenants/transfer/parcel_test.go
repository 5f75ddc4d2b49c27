package transfer

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/admin/tenants/erasure"
	"banyan/store"
)

func idOf(node byte, number uint64) model.ContextID {
	return model.ContextID{Node: model.NodeID{node}, Epoch: model.Epoch{Ordinal: 1, Random: 7}, Number: number}
}

func TestRecordBelongsToTheOwnerThatItNamesFirst(t *testing.T) {
	own, other := idOf(1, 12).String(), idOf(1, 120).String()
	for _, c := range []struct {
		key, value string
		want       bool
	}{
		{"t/" + own + "/alert", "", true},
		{"t/" + other + "/alert", `{"definition":"/tenants/acme/alerts/hot"}`, false}, // the provider's route
		{other + " " + own, "", false},
		{"/tenants/acme/rotas/day", "", true},
		{"/tenants/acme2/rotas/day", "", false},
		{"/sites/x/tenants/acme/rotas/day", "", false},
		{"c//tenants/acme/channels/mail  ", "", true},
		{"q/01", `{"channel":"/tenants/acme/channels/mail"}`, true},
		{"q/02", `{"channel":"/channels/noc","definition":"/tenants/acme/alerts/hot"}`, false},
		{"digest", `{"scope":"/tenants/acme"}`, true},
		{"digest", `{"scope":"/tenants/acme-2"}`, false},
		{"digest", `{"path":"/tenants/acme/devices/pump","definition":"/alerts/warm"}`, false},
	} {
		r := store.PutRecord{Space: "any", Key: c.key, Value: []byte(c.value)}
		if got := erasure.Belongs(&r, model.MustPath("/tenants/acme"), map[string]bool{own: true}); got != c.want {
			t.Errorf("%s %s: got %v", c.key, c.value, got)
		}
	}
}

func TestTranslatorReplacesOnlyTheIDsOfTheSource(t *testing.T) {
	old, renewed, probe, unknown := idOf(1, 12), idOf(2, 3), idOf(9, 12), idOf(1, 120)
	tr := translator{source: old.Node, target: renewed.Node, known: map[model.ContextID]model.ContextID{old: renewed}}
	got := tr.text(strings.Join([]string{old.String(), probe.String(), old.Node.String()}, ","))
	if want := strings.Join([]string{renewed.String(), probe.String(), renewed.Node.String()}, ","); got != want || len(tr.missing) > 0 {
		t.Errorf("got %s, missing %v", got, tr.missing)
	}
	_ = tr.text(unknown.String())
	if len(tr.missing) != 1 || tr.missing[0] != unknown {
		t.Errorf("missing %v", tr.missing)
	}
}

func TestSplitCommitsFitAndEachErases(t *testing.T) {
	changes := []store.Change{store.Erasure}
	for range 40 {
		changes = append(changes, store.PutRecord{Space: "any", Key: "k", Value: make([]byte, store.MaxRecordBytes)})
	}
	for range 2 * store.MaxChanges {
		changes = append(changes, store.DeleteRecord{Space: "any", Key: "k"})
	}
	count := 0
	for _, commit := range split(changes) {
		if _, err := commit.Validate(); err != nil || !commit.Erases() {
			t.Fatalf("erases: %v, %v", commit.Erases(), err)
		}
		count += len(commit.Changes) - 1
	}
	if count != len(changes)-1 {
		t.Errorf("%d of %d changes", count, len(changes)-1)
	}
}
