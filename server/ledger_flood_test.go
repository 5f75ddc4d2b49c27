package server

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// TestLedgerForgetsAFlood queues more refused requests from one link than the durable request queue
// retains. The queue must shrink back to its limit at once and still know the older local requests.
// None of the requests stays in memory.
func TestLedgerForgetsAFlood(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	now := model.TimeOf(time.Now())
	row := func(i int, link string, since model.Time) store.Ledger {
		l := store.Ledger{
			ID: store.RequestID{byte(i), byte(i >> 8), byte(i >> 16), 1}, Role: store.RoleOwner, Fate: model.FateFailed, Who: "x", Link: link,
			Operation: "set", Path: "/system", Made: since, Since: since, Until: now + model.Time(time.Hour),
		}
		if link == "" {
			l.Role, l.Person = store.RoleMade, "admin"
		}
		return l
	}
	mine := row(1<<20, "", now-model.Time(time.Hour))
	if err := n.router.Ledger.Put(t.Context(), mine); err != nil {
		t.Fatal(err)
	}
	var flood []store.Change
	for i := range router.MostLedger + 3000 {
		flood = append(flood, row(i, fmt.Sprint("link", i%8/7), now-model.Time(i)))
	}
	for changes := range slices.Chunk(flood, 1000) {
		if _, err := n.router.Commits.Do(t.Context(), store.Commit{Changes: changes}); err != nil {
			t.Fatal(err)
		}
		n.router.Ledger.Wrote(changes)
	}
	if held := len(n.router.Ledger.OpenBehind(nil)); held > 0 {
		t.Errorf("%d requests that have ended are in memory", held)
	}
	n.router.Ledger.Sweep(t.Context())
	counts := map[string]int{}
	for k, err := range n.router.Ledger.Behind(t.Context(), nil, true) {
		if err != nil {
			t.Fatal(err)
		}
		counts[k.Link]++
	}
	if counts[""] != 1 || counts["link0"] != router.MostLedgerOf || counts["link1"] != (router.MostLedger+3000)/8 {
		t.Errorf("remembered are %v", counts)
	}
}
