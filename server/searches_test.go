package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/server/internal/serving/api"
)

// asks returns the context for a query by a local user.
func (n *linkedNode) asks(name string) context.Context {
	return auth.WithCaller(n.t.Context(), auth.Caller{Principal: auth.Principal(name, n.cfg.Name)})
}

// messages are those that a search finds, in order.
func (n *linkedNode) messages(who string, q *apiv1.SearchRequest) string {
	n.t.Helper()
	found, err := n.api.Search(n.asks(who), q)
	if err != nil {
		return err.Error()
	}
	var all []string
	for _, e := range found.GetEvents() {
		all = append(all, e.GetMessage())
	}
	return strings.Join(all, ", ")
}

func searchRequest(name string, settings ...model.Argument) router.Request {
	return router.Request{Op: controller.OpCreate, Path: model.MustPath("/searches/" + name), Kind: search.KindSearch, Arguments: settings}
}

// TestSavedSearch checks that saved parameters act as defaults, that callers find only what they may
// see, and that a hidden search looks nonexistent.
func TestSavedSearch(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "berlin")
	for _, name := range []string{"hall", "yard"} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/" + name), Kind: controller.KindFolder})
		n.tells("/devices/"+name, "pump "+name+" stops", "pump "+name+" runs", "gate "+name+" opens")
	}
	for name, rules := range map[string][]access.Rule{
		"bob": {rule("/searches/pumps", model.RightView), rule("/devices/yard", model.RightView)},
		"eve": {rule("/devices/**", model.RightView)},
	} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: []model.Argument{
			textArgument(auth.SettingPassword, "correct horse"), {Name: auth.SettingRules, Value: auth.RulesValue(rules)},
		}})
	}
	n.must(searchRequest("pumps", textArgument(controller.SettingPath, "/devices"), textArgument(search.SettingSource, "pump"), textArgument(search.SettingWhere, `message.endsWith("stops")`)))
	n.must(searchRequest("later", textArgument(search.SettingSource, "gate"), model.Argument{Name: search.SettingSince, Value: model.Duration(time.Nanosecond)}))
	n.must(searchRequest("loud", textArgument(search.SettingSeverity, "critical"), textArgument(search.SettingLog, "alert")))
	hidden, absent := n.messages("eve", &apiv1.SearchRequest{Saved: "pumps"}), n.messages("eve", &apiv1.SearchRequest{Saved: "pumpz"})
	if !strings.Contains(hidden, "/searches/pumps") || strings.ReplaceAll(hidden, "pumps", "pumpz") != absent {
		t.Errorf("a hidden search is told of as %q, and one that is not there as %q", hidden, absent)
	}
	for _, c := range []struct {
		who  string
		q    *apiv1.SearchRequest
		want string
	}{
		{AdminName, &apiv1.SearchRequest{Saved: "pumps"}, "pump hall stops, pump yard stops"},
		{AdminName, &apiv1.SearchRequest{Saved: "pumps", Newest: true, Limit: 1}, "pump yard stops"},
		{AdminName, &apiv1.SearchRequest{Saved: "pumps", Filter: &apiv1.EventFilter{Path: "/devices/hall"}}, "pump hall stops"},
		{AdminName, &apiv1.SearchRequest{Saved: "pumps", Filter: &apiv1.EventFilter{Where: "true", Text: "yard"}}, "pump yard stops, pump yard runs"},
		{AdminName, &apiv1.SearchRequest{Saved: "later"}, ""},
		{AdminName, &apiv1.SearchRequest{Saved: "later", From: "2026-01-02T03:04:05Z"}, "gate hall opens, gate yard opens"},
		{AdminName, &apiv1.SearchRequest{Saved: "loud", Filter: &apiv1.EventFilter{Severity: "debug"}}, ""},
		{"bob", &apiv1.SearchRequest{Saved: "pumps"}, "pump yard stops"},
	} {
		if got := n.messages(c.who, c.q); got != c.want {
			t.Errorf("%s asks %v and gets %q, not %q", c.who, c.q, got, c.want)
		}
	}
	counted, err := n.api.Count(n.asks("bob"), &apiv1.CountRequest{Saved: "pumps"})
	if err != nil || counted.GetTotal() != 1 {
		t.Errorf("counted are %v, %v", counted, err)
	}
}

// TestSavedSearchIsChecked checks that a saved search is validated on creation and on change.
func TestSavedSearchIsChecked(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(searchRequest("good"))
	for _, c := range []struct {
		set  model.Argument
		want string
	}{
		{textArgument(search.SettingWhere, "severty >= warning"), "undeclared reference to 'severty'"},
		{textArgument(search.SettingSeverity, "loud"), "loud"},
		{textArgument(controller.SettingPath, "devices"), "devices"},
		{textArgument(search.SettingLog, "diary"), "diary"},
		{textArgument(search.SettingText, "*"), "*"},
		{model.Argument{Name: search.SettingSince, Value: model.Duration(-time.Hour)}, "in the future"},
	} {
		_, made := n.execute(searchRequest("wrong", c.set))
		_, changed := n.execute(setRequest("/searches/good", c.set.Name, c.set.Value))
		for _, err := range []error{made, changed} {
			if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v: %v", c.set, err)
			}
		}
	}
	if _, err := n.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/x"), Kind: search.KindSearch}); model.KindOf(err) != model.KindInvalid {
		t.Errorf("elsewhere: %v", err)
	}
}

// TestPagesBeginAtOneTime checks that a relative time range resolves to the same times on all pages
// of a search.
func TestPagesBeginAtOneTime(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.tells("/devices/hall", "one", "two")
	n.must(searchRequest("today", model.Argument{Name: search.SettingSince, Value: model.Duration(24 * time.Hour)}))
	first, err := n.api.Search(n.asks(AdminName), &apiv1.SearchRequest{Saved: "today", Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	cursor, err := api.ParseSearchCursor(first.GetCursor())
	if err != nil || cursor.From == 0 {
		t.Fatal(first, err)
	}
	if next, _, _, err := n.api.NewSearch(n.asks(AdminName), &apiv1.SearchRequest{Saved: "today", After: first.GetCursor()}); err != nil || next.From != cursor.From {
		t.Errorf("the next page begins at %s, and not at %s: %v", next.From, cursor.From, err)
	}
}
