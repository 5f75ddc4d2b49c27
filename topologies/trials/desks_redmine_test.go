package trials

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/proto/apiv1"
)

// realRedmine is Debian's Redmine, as testdata/redmine.rb sets it up.
type realRedmine struct {
	*testing.T
	url string
}

func redmineKey(login string) string { return login + strings.Repeat("0", 40-len(login)) }

func startRedmine(n deskTrial) realRedmine {
	if _, err := os.Stat("/usr/share/redmine"); err != nil {
		n.Fatal("Redmine is missing: run make peers-long")
	}
	port := porttest.ReservePort(n)
	cmd := exec.CommandContext(n.Context(), "/usr/bin/ruby", "testdata/redmine.rb", n.TempDir(), port)
	cmd.Stderr = n.Output()
	if err := cmd.Start(); err != nil {
		n.Fatal(err)
	}
	n.Cleanup(func() { _ = cmd.Wait() }) // it was killed

	r := realRedmine{n.T, "http://127.0.0.1:" + port}
	n.until("Redmine answers", 5*time.Minute, func() bool {
		response, err := http.Get(r.url)
		return err == nil && response.Body.Close() == nil
	})
	return r
}

// do sends a request as the desk's agent.
func (r realRedmine) do(method, path, body string) string {
	r.Helper()
	request, err := http.NewRequestWithContext(r.Context(), method, r.url+path, strings.NewReader(body))
	if err != nil {
		r.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("X-Redmine-API-Key", redmineKey("agent"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		r.Fatal(err)
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode/100 != 2 {
		r.Fatalf("%s %s: %s %v %.300s", method, path, response.Status, err, answer)
	}
	return string(answer)
}

func (r realRedmine) issue() string { return r.do("GET", "/issues/1.json?include=journals", "") }

func (r realRedmine) edit(fields string) { r.do("PUT", "/issues/1.json", `{"issue": {`+fields+`}}`) }

func TestHeavyRedmineBothWays(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := deskTrial{start(t, "network: redmine\nnodes: {hq: {}}\n", nil)}
	r := startRedmine(n)
	settings := []string{"preset=redmine", "type=Support", "token=" + redmineKey("banyan"), `fields={"custom_field_values": {"1": "Berlin"}}`}
	n.createDesk("hq", r.url, settings[:2]...)
	n.awaitText("hq", "/desks/it:detail", "HTTP 401")
	n.setText("hq", "/desks/it:token", redmineKey("banyan"))
	if _, err := n.at("hq").Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/desks/it", Function: "test"}); err != nil {
		t.Fatal(err)
	}

	id := n.open("hq", "Flooded <b>basement</b>")
	n.await("hq", id, "the required field", ticketHas("Site cannot be blank"))
	n.setText("hq", "/desks/it:fields", strings.TrimPrefix(settings[3], "fields="))
	n.await("hq", id, "the ticket", ticketHas("/issues/1"))

	n.act("hq", id, "acknowledge", "", "pump 2 isolated")
	n.act("hq", id, "severity", "critical", "")
	for _, words := range []string{"Support", "In Progress", "Urgent", "pump 2 isolated"} {
		n.until("Redmine has "+words, alertDeadline, func() bool { return strings.Contains(r.issue(), words) })
	}
	checkRedmineMarkup(n, r, id)

	r.edit(`"notes": "for the desk only", "private_notes": true`)
	r.edit(`"notes": "seal replaced", "assigned_to_id": "me", "status_id": 5`) // Closed
	n.await("hq", id, "resolved", inState("resolved"))
	n.await("hq", id, "the owner", func(in *apiv1.Incident) bool { return in.GetOwner() == "Desk agent" })
	r.edit(`"status_id": 4`) // Feedback
	n.await("hq", id, "reopened", inState("open"))
	n.act("hq", id, "resolve", "", "")
	n.await("hq", id, "the ticket is resolved", ticketHas("Resolved"))
	n.act("hq", id, "reopen", "", "")
	n.await("hq", id, "the ticket is reopened", ticketHas("Feedback"))

	// A desk without its records finds the ticket again.
	if _, err := n.at("hq").Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: "/desks/it"}); err != nil {
		t.Fatal(err)
	}
	n.await("hq", id, "the removal", ticketHas("removed"))
	n.createDesk("hq", r.url, settings...)
	n.await("hq", id, "it works again", func(in *apiv1.Incident) bool { return in.GetTicket().GetProblem() == "" })

	r.edit(`"status_id": 6`) // Rejected
	n.await("hq", id, "the rejection", ticketHas("without a sign of repair"))
	n.await("hq", id, "still open", inState("open"))

	timeline, issue := n.timeline("hq", id), r.issue()
	for words, want := range map[string][2]int{"pump 2 isolated": {1, 1}, "seal replaced": {1, 1}, "for the desk only": {0, 1}} {
		if got := [2]int{strings.Count(timeline, words), strings.Count(issue, words)}; got != want {
			t.Errorf("%q in the timeline and in the ticket: got %v, want %v", words, got, want)
		}
	}
	if all := r.do("GET", "/issues.json?status_id=*", ""); !strings.Contains(all, `"total_count":1,`) {
		t.Errorf("want one ticket: %s", all)
	}

	r.do("DELETE", "/issues/1.json", "")
	n.await("hq", id, "the deletion", ticketHas("deleted"))
}

const markupSample = "</pre></code></notextile> <b>b</b> <script>x</script> &amp; x%x% :redsh#1: <redpre#0>\n~~~\n```\n\n" +
	"h1. big\n\n# big\n> quote\n*bold* _it_ !http://example.com/a.png! ![a](http://example.com/a.png) \"a\":http://example.com\n" +
	"{{macro_list}} {{collapse(a)\nb\n}} #1 @agent user:agent [[Wiki]] <pre><code class=\"ruby\">1 |a|b|"

// checkRedmineMarkup compares what Redmine renders with what was typed.
func checkRedmineMarkup(n deskTrial, r realRedmine, id string) {
	for i, test := range []struct{ markup, formattings string }{
		{"", "textile markdown common_mark"}, {"textile", "textile"}, {"markdown", "markdown common_mark"},
	} {
		if test.markup != "" {
			n.setText("hq", "/desks/it:markup", test.markup)
		}
		edge := fmt.Sprint("EDGE", i)
		n.act("hq", id, "note", "", edge+" "+markupSample+" "+edge)
		n.until("Redmine has the note", alertDeadline, func() bool { return strings.Contains(r.issue(), edge) })

		for formatting := range strings.FieldsSeq(test.formattings) {
			page := r.do("GET", "/issues/1?formatting="+formatting, "")
			rendered := strings.ReplaceAll(regexp.MustCompile("(?s)"+edge+".*"+edge).FindString(page), edge, "")
			seen := strings.Fields(strings.ReplaceAll(html.UnescapeString(rendered), "\u200b", ""))
			hasElements := strings.Contains(rendered, "<") || strings.Contains(page, "<b>basement")
			if hasElements || fmt.Sprint(seen) != fmt.Sprint(strings.Fields(markupSample)) {
				n.Errorf("markup %q is rendered by %s as %s", test.markup, formatting, rendered)
			}
		}
	}
}
