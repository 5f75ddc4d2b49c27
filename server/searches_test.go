package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
)

// asks is the context of a question by somebody of this node.
func (n *linkedNode) asks(name string) context.Context {
	return withCaller(n.t.Context(), Caller{Principal: principal(name, n.cfg.Name)})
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

func searchRequest(name string, settings ...model.Argument) Request {
	return Request{Op: OpCreate, Path: model.MustPath("/searches/" + name), Kind: KindSearch, Arguments: settings}
}

// TestSavedSearch: what is kept holds where nothing is given, whoever asks finds what they may see, and to who may not see the search it is not there.
func TestSavedSearch(t *testing.T) {
	n := makeNode(t, "berlin")
	for _, name := range []string{"hall", "yard"} {
		n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/" + name), Kind: KindFolder})
		n.tells("/devices/"+name, "pump "+name+" stops", "pump "+name+" runs", "gate "+name+" opens")
	}
	for name, rules := range map[string][]access.Rule{
		"bob": {rule("/searches/pumps", model.RightView), rule("/devices/yard", model.RightView)},
		"eve": {rule("/devices/**", model.RightView)},
	} {
		n.must(Request{Op: OpCreate, Path: model.MustPath("/users/" + name), Kind: KindUser, Arguments: []model.Argument{
			textArgument(settingPassword, "correct horse"), {Name: settingRules, Value: RulesValue(rules)},
		}})
	}
	n.must(searchRequest("pumps", textArgument(settingPath, "/devices"), textArgument(settingSource, "pump"), textArgument(settingWhere, `message.endsWith("stops")`)))
	n.must(searchRequest("later", textArgument(settingSource, "gate"), model.Argument{Name: settingSince, Value: model.Duration(time.Nanosecond)}))
	n.must(searchRequest("loud", textArgument(settingSeverity, "critical"), textArgument(settingLog, "alert")))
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

// TestSavedSearchIsChecked when it is made, and when it is changed.
func TestSavedSearchIsChecked(t *testing.T) {
	n := makeNode(t, "berlin")
	n.must(searchRequest("good"))
	for _, c := range []struct {
		set  model.Argument
		want string
	}{
		{textArgument(settingWhere, "severty >= warning"), "undeclared reference to 'severty'"},
		{textArgument(settingSeverity, "loud"), "loud"},
		{textArgument(settingPath, "devices"), "devices"},
		{textArgument(settingLog, "diary"), "diary"},
		{textArgument(settingText, "*"), "*"},
		{model.Argument{Name: settingSince, Value: model.Duration(-time.Hour)}, "not come yet"},
	} {
		_, made := n.execute(searchRequest("wrong", c.set))
		_, changed := n.execute(setRequest("/searches/good", c.set.Name, c.set.Value))
		for _, err := range []error{made, changed} {
			if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v: %v", c.set, err)
			}
		}
	}
	if _, err := n.execute(Request{Op: OpCreate, Path: model.MustPath("/devices/x"), Kind: KindSearch}); model.KindOf(err) != model.KindInvalid {
		t.Errorf("elsewhere: %v", err)
	}
}

// TestPagesBeginAtOneTime: what a search of the last so long means is the same for all of its pages.
func TestPagesBeginAtOneTime(t *testing.T) {
	n := makeNode(t, "berlin")
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/hall"), Kind: KindFolder})
	n.tells("/devices/hall", "one", "two")
	n.must(searchRequest("today", model.Argument{Name: settingSince, Value: model.Duration(24 * time.Hour)}))
	first, err := n.api.Search(n.asks(AdminName), &apiv1.SearchRequest{Saved: "today", Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	cursor, err := parseSearchCursor(first.GetCursor())
	if err != nil || cursor.from == 0 {
		t.Fatal(first, err)
	}
	if next, _, _, err := n.api.search(n.asks(AdminName), &apiv1.SearchRequest{Saved: "today", After: first.GetCursor()}); err != nil || next.From != cursor.from {
		t.Errorf("the next page begins at %s, and not at %s: %v", next.From, cursor.from, err)
	}
}
