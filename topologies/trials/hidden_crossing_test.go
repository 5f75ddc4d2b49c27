package trials

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// saids returns the texts in which a teller device uses its word: every sort of name and text that a
// context has.
func saids(word string) []string {
	return []string{
		"/devices/" + word, word + "_kind", word + "-label", word + "_setting", word + "-setting", word + "_text", word + "-unit", word + "_table", word + "_column", word + "-cell",
		word + "-value", word + "_tell", word + "_given", word + "_result", word + "-error", word + "-refusal", "A " + word + " of a kind", "Of " + word,
	}
}

// converse has HQ send the site every sort of link request about visible contexts. The caller's name
// stays in the audit log.
func (h *hiding) converse() {
	h.Helper()
	shown := siteDevices + actedWord + "site"
	function := actedWord + "site_tell"
	for _, until := range []string{"", "1m"} { // a request that is kept is looked for as well
		if _, err := h.at("hq").Tree.Call(h.Context(), &apiv1.CallRequest{Path: shown, Function: function, Until: until}); err == nil || !strings.Contains(err.Error(), "-refusal") {
			h.Errorf("the function of what is shown: %v", err)
		}
	}
	if _, err := h.at("hq").Tree.Call(h.Context(), &apiv1.CallRequest{
		Path: "/system", Function: "explain_right", Texts: map[string]string{"user": "admin", "address": shown + ":" + function},
	}); err != nil {
		h.Error(err)
	}
	if _, err := h.at("hq").Tree.Call(h.Context(), &apiv1.CallRequest{Path: "/links/region", Function: "explain"}); err != nil {
		h.Error(err)
	}
	h.happens("site", "/devices/"+actedWord+"site", "seen above")
	h.until("HQ has copied an event of the site, and the region is known to speak for it", 30*time.Second, func() bool {
		page, err := h.at("hq").Events.Read(h.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Text: "seen above"}})
		return err == nil && len(page.GetEvents()) == 1
	})
	if found, err := h.at("hq").Events.Search(h.Context(), &apiv1.SearchRequest{Newest: true, Limit: 1000}); err != nil || len(found.GetEvents()) == 0 || len(found.GetMissing()) > 0 {
		h.Errorf("a search over all nodes: %v, %v", found, err)
	}
	if counted, err := h.at("hq").Events.Count(h.Context(), &apiv1.CountRequest{By: "fields.state", Every: "1h"}); err != nil || counted.GetTotal() == 0 {
		h.Errorf("a count over all nodes: %v, %v", counted, err)
	}
	if past, err := h.at("hq").History.History(h.Context(), &apiv1.HistoryRequest{Address: shown + ":" + actedWord + "site_text"}); err != nil || len(past.GetSamples()) == 0 {
		h.Errorf("the history of what is shown: %v, %v", past, err)
	}
	for _, address := range []string{"/mounts/region:interval", "/mounts/region:enrol_nodes"} { // what it wants, and whom it lets the region enrol
		if _, err := h.at("hq").Tree.Set(h.Context(), &apiv1.SetRequest{Address: address, Text: map[bool]string{true: "100ms", false: "5"}[strings.HasSuffix(address, "interval")]}); err != nil {
			h.Error(err)
		}
	}
}

// crossed checks that no hidden word crossed a link. All of a visible teller's texts must be found in
// the traffic, which proves that the search works.
func (h *hiding) crossed(shown string) {
	h.Helper()
	all := h.heard.since(nil)
	for _, said := range saids(shown) {
		if !slices.ContainsFunc(all, func(m *told) bool { return m.holds(said) }) {
			h.Errorf("%q crossed a link and is not found: the test cannot find anything", said)
		}
	}
	h.heard.nothingOf(nil, hiddenWord)
	h.Logf("%d messages and headers have crossed links, in %d connections", len(all), len(h.heard.files("-link-*.out")))
}

// uneasy lists the frames that a provider sends only after a change. Samples, heartbeats and hop
// freshness are sent regardless.
var uneasy = []string{"delta", "schema", "bindings", "overlays", "want_bulk", "welcome", "farewell"}

// changeHidden makes changes at the site and the region that are hidden from the tiers above.
func (h *hiding) changeHidden(round int) {
	h.Helper()
	for i := range 20 {
		for _, node := range []string{"site", "region"} {
			word := hiddenWord + node
			path := fmt.Sprintf("/devices/%s-%d-%d", word, round, i)
			h.make(node, path, "folder", word, nil)
			h.make(node, path+"/below", "simulator", word, map[string]string{"poll_interval": "100ms"})
			// Hidden entries of visible contexts change by themselves. Their settings are not set
			// here, because revisions are sent and include changes to hidden entries.
			if _, err := h.at(node).Tree.Set(h.Context(), &apiv1.SetRequest{Address: "/devices/" + word + ":" + word + "_setting", Text: fmt.Sprint(word, i)}); err != nil {
				h.Fatal(err)
			}
			_, _ = h.at(node).Tree.Call(h.Context(), &apiv1.CallRequest{Path: "/devices/" + word, Function: word + "_tell"})
			h.happens(node, path, word+"-happened")
			if i%2 == 0 {
				if _, err := h.at(node).Tree.Remove(h.Context(), &apiv1.RemoveRequest{Path: path, Below: true}); err != nil {
					h.Fatal(err)
				}
			}
		}
	}
	<-time.After(2 * time.Second) // as long as anything could be held back
}

// movesNothing checks that hidden changes cause no frame and no request on any link. Authors are listed
// at growing intervals, so a round that meets a listing is repeated: one must pass without any.
func (h *hiding) movesNothing() {
	h.Helper()
	before := h.heard.now()
	for round, listed := 0, true; listed && round < 8; round++ {
		before, listed = h.heard.now(), false
		h.changeHidden(round)
		for _, m := range h.heard.since(before) {
			listed = listed || strings.Contains(m.sort(), "/Authors ")
		}
	}

	count := map[string]int{}
	for _, m := range h.heard.since(before) {
		count[m.sort()]++
		_, kind, _ := strings.Cut(m.sort(), "/")
		if m.what == "headers" || slices.Contains(uneasy, m.frame) || !strings.HasPrefix(kind, "Follow ") {
			h.Errorf("something crossed a link for what is hidden, %s: %.200s %s", m.sort(), fmt.Sprint(m.body), m.header)
		}
	}
	if len(count) == 0 {
		h.Error("nothing crossed any link: the test cannot find anything")
	}
	h.Logf("beside what is hidden there crossed %v", count)
}

// silent lists, by prefix, the message types that this test does not produce, each with the reason.
var silent = map[string]string{
	"banyan.link.v1.LinkService/Keep":    "backups are sealed: nobody can search them, and how long they are tells how much a node has",
	"banyan.link.v1.Keep":                "the same",
	"banyan.link.v1.JoinService/Recover": "it hands such a backup back",
	"banyan.link.v1.Recover":             "the same",
}

// everySort checks that every link message type has crossed a link, since one that has not was never
// searched.
func (o *overheard) everySort() {
	o.Helper()
	missing := sorts()
	for _, m := range o.since(nil) {
		delete(missing, m.what)
		if m.frame != "" {
			delete(missing, fmt.Sprintf("%s %s", m.body.ProtoReflect().Descriptor().FullName(), m.frame))
		}
	}
	for sort := range missing {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(silent)), func(of string) bool { return strings.HasPrefix(sort, of) }) {
			o.Errorf("%s has not crossed a link: let the trial do what it is for, or say in silent why not", sort)
		}
	}
}
