package server

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"
	"banyan/store"
)

// TestPagesOfRequests checks that paging through the open requests returns every request that stays
// open, even if the last one of a page ends before the next page is read.
func TestPagesOfRequests(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	asks, as := n.Node.api, auth.WithCaller(t.Context(), auth.Caller{Principal: n.admin()})
	put := func(number byte, fate model.Fate) {
		q := router.Request{Op: controller.OpCall, ID: store.RequestID{number}, Path: model.MustPath("/devices/none"), Name: "reset", Until: model.TimeOf(time.Now().Add(time.Hour))}
		row := n.router.Ledger.RowOf(n.admin(), &q, store.RolePassed, fate)
		row.Made = 1000 - model.Time(number/2) // pairs share a creation time
		if err := n.router.Ledger.Put(t.Context(), row); err != nil {
			t.Fatal(err)
		}
	}
	for number := range byte(7) {
		put(number+1, model.FatePending)
	}
	var seen []string
	for after, more := "", true; more; {
		page, err := asks.Requests(as, &apiv1.RequestsRequest{After: after, Limit: 2})
		if err != nil {
			t.Fatal(err)
		}
		for _, info := range page.GetRequests() {
			after = info.GetId()
			seen = append(seen, after[:2])
		}
		id, _ := api.ParseID(after)
		put(id[0], model.FateDone)
		more = page.GetMore()
	}
	if got := strings.Join(seen, " "); got != "01 02 03 04 05 06 07" {
		t.Errorf("the pages have %s", got)
	}
	_, err := asks.Requests(as, &apiv1.RequestsRequest{After: strings.Repeat("ab", 16)})
	if model.KindOf(err) != model.KindInvalid {
		t.Errorf("behind a request that there is not: %v", err)
	}
}
