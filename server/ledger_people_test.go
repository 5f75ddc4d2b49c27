package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"
	"banyan/store"
)

// TestRequestsAreNotInherited removes a user and creates another with the same name and no rights.
// The new user must not own the first one's pending or finished requests, at this node or elsewhere.
func TestRequestsAreNotInherited(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeTiers(t)
	alice := func(r model.Right, pattern string) router.Request {
		return router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/alice"), Kind: controller.KindUser, Arguments: []model.Argument{
			{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule(pattern, r)})},
		}}
	}
	as := auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal("alice", "hq")})
	n.hq.must(alice(model.RightAdminister, "/**"))
	local := router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "doctor", Until: model.TimeOf(time.Now().Add(time.Minute))}
	ids := []string{}
	for _, q := range []router.Request{farSet("step", model.Float64(3), time.Minute), local} {
		made, err := n.hq.Router().Execute(as, auth.Principal("alice", "hq"), q)
		if err != nil {
			t.Fatal(err)
		}
		n.hq.fate(made.Kept, model.FateDone)
		ids = append(ids, router.IDText(made.Kept))
	}
	n.berlin.stop()
	n.hq.waits(farDevice+":all_bool", is("true uncertain/stale"))
	waits, err := n.hq.Router().Execute(as, auth.Principal("alice", "hq"), farSet("step", model.Float64(4), time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	ids = append(ids, router.IDText(waits.Kept))
	asks := n.hq.Node.api
	if list, err := asks.Requests(as, &apiv1.RequestsRequest{Ended: true}); err != nil || len(list.GetRequests()) != len(ids) {
		t.Fatalf("alice sees %v, %v", list, err)
	}
	n.hq.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/alice"), Below: true})
	n.hq.must(alice(model.RightView, "/elsewhere/**"))
	if list, err := asks.Requests(as, &apiv1.RequestsRequest{Ended: true}); err != nil || len(list.GetRequests()) != 0 {
		t.Errorf("another alice sees %v, %v", list, err)
	}
	for _, id := range ids {
		if _, err := asks.Requests(as, &apiv1.RequestsRequest{Id: id}); model.KindOf(err) != model.KindNotFound {
			t.Errorf("another alice asks for %s: %v", id, err)
		}
		if _, err := asks.CancelRequest(as, &apiv1.CancelRequestRequest{Id: id}); model.KindOf(err) != model.KindNotFound {
			t.Errorf("another alice cancels %s: %v", id, err)
		}
	}
}

// A prefix of a request ID is enough if it is unique among the requests that the caller may see.
// Hidden requests never make it ambiguous.
func TestRequestsByTheirFirstDigits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	asks := n.Node.api
	as := func(name string) context.Context {
		if _, there := n.tree.Lookup(model.MustPath("/users/" + name)); !there {
			n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: []model.Argument{
				{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/system/**", model.RightOperate)})},
			}})
		}
		return auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(name, "hq")})
	}
	put := func(name, id string) {
		raw, err := api.ParseID(id)
		if err != nil {
			t.Fatal(err)
		}
		q := router.Request{Op: controller.OpCall, ID: raw, Path: model.MustPath("/devices/none"), Name: "reset", Until: model.TimeOf(time.Now().Add(time.Minute))}
		row := n.router.Ledger.RowOf(auth.Principal(name, "hq"), &q, store.RoleMade, model.FatePending)
		user, _ := n.tree.Lookup(model.MustPath("/users/" + name))
		row.Account = user.ID.String()
		if err := n.router.Ledger.Put(t.Context(), row); err != nil {
			t.Fatal(err)
		}
	}
	alice := as("alice")
	put("alice", "abcd1000000000000000000000000001")
	put("alice", "abce1000000000000000000000000001")
	put("alice", "abce2000000000000000000000000001")
	as("bob")
	put("bob", "abcd2000000000000000000000000001")
	for text, want := range map[string]string{
		"abcd": "abcd1000000000000000000000000001", "ABCE1": "abce1000000000000000000000000001", "abce2000000000000000000000000001": "abce2000000000000000000000000001",
	} {
		if list, err := asks.Requests(alice, &apiv1.RequestsRequest{Id: text}); err != nil || list.GetRequests()[0].GetId() != want {
			t.Errorf("%s: %v, %v", text, list, err)
		}
	}
	for text, want := range map[string]model.ErrorKind{
		"abce": model.KindInvalid, "abcd2": model.KindNotFound, "abc": model.KindInvalid, "abcg": model.KindInvalid, "1234": model.KindNotFound,
	} {
		if _, err := asks.Requests(alice, &apiv1.RequestsRequest{Id: text}); model.KindOf(err) != want {
			t.Errorf("show %s: %v", text, err)
		}
		if _, err := asks.CancelRequest(alice, &apiv1.CancelRequestRequest{Id: text}); model.KindOf(err) != want {
			t.Errorf("cancel %s: %v", text, err)
		}
	}
}

// TestRequestOutlivesATokenNotRead stops a node that has just started and has not loaded its tokens
// yet. A request made with a token is not refused for that reason, but is refused once the token is
// removed.
func TestRequestOutlivesATokenNotRead(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	made := n.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/users/admin"), Name: auth.FunctionCreateToken, Arguments: []model.Argument{textArgument("name", "x")}})
	caller, _ := n.auth.Tokens.Caller(t.Context(), sha256.Sum256([]byte(made.Results[0].Value.Text())), "127.0.0.1:1")
	q := router.Request{Op: controller.OpCall, ID: store.RequestID{1}, Path: model.MustPath("/devices/none"), Name: "reset", Until: model.TimeOf(time.Now().Add(time.Minute))}
	row := n.router.Ledger.RowOf(caller.Principal, &q, store.RoleMade, model.FatePending)
	var err error
	if row.Account, err = n.router.Ledger.AccountOf(auth.WithCaller(t.Context(), caller), caller.Principal); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(n.router.Ledger.Put(t.Context(), row), n.stop()); err != nil {
		t.Fatal(err)
	}
	again, err := New(t.Context(), testConfig(n.dir))
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	commits, ctx := controller.NewTasks(t.Context())
	commits.Start(ctx, "commits", again.committer.Run)
	defer func() { commits.Cancel(); <-commits.Ended() }()
	stopped, stop := context.WithCancel(t.Context())
	stop()
	again.router.Ledger.Try(stopped, q.ID)
	if k, _ := again.router.Ledger.OpenRow(q.ID); k.Fate != model.FatePending {
		t.Errorf("it is %s: %v", k.Fate, router.ProblemOfRow(&k.Ledger))
	}
	judged := func(ctx context.Context, want string) {
		t.Helper()
		got := "good"
		if _, err := again.router.Ledger.PrincipalOf(ctx, &row); err != nil {
			got = model.KindOf(err).String()
		}
		if got != want {
			t.Errorf("the token is %s, not %s", got, want)
		}
	}
	judged(stopped, "unavailable")
	judged(t.Context(), "good")
	if _, err := again.Router().Execute(t.Context(), n.admin(), router.Request{Op: controller.OpRemove, Path: caller.Token.Path}); err != nil {
		t.Fatal(err)
	}
	judged(t.Context(), "denied")
}
