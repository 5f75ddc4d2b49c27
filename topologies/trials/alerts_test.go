package trials

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// narrow is a site on a 10 Mbit/s connection with a large backlog of events.
type narrow struct {
	*trial
	lab *lab
}

const lineRate = 10_000_000 / 8 // bytes in a second

func startNarrow(t *testing.T) *narrow {
	t.Helper()
	needs.Root(t)
	needs.Program(t, "ip")
	needs.Program(t, "tc")
	needs.Program(t, "nft")
	n := &narrow{lab: newLab(t, "hq", "berlin")}
	text := fmt.Sprintf(`network: narrow
nodes:
  hq: {listeners: {links: "%[1]s.10:7443", api: "%[1]s.10:8443"}}
  berlin: {listeners: {links: "%[1]s.11:7443", api: "%[1]s.11:8443"}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/berlin, events: none}
`, n.lab.subnet)
	n.trial = start(t, text, n.lab.command)
	return n
}

// backlog puts so many events into the site's log.
func (n *narrow) backlog(count int) {
	n.Helper()
	for at := 0; at < count; at += 5000 {
		q := &apiv1.AppendRequest{Path: "/system"}
		for i := range 5000 {
			q.Events = append(q.Events, &apiv1.Event{Source: fmt.Sprintf("host-%d", i%200), Message: fmt.Sprintf("connection %d from 192.0.2.%d was closed after %d ms", at+i, i%250, i*7919%100_000)})
		}
		if _, err := n.at("berlin").Events.Append(n.Context(), q); err != nil {
			n.Fatal(err)
		}
	}
}

// count is how many events hq has of a severity.
func (n *narrow) count(severity string) int {
	n.Helper()
	count := 0
	_, _ = fmt.Sscan(n.get("hq", "/events:"+severity).GetValue().GetStringValue(), &count)
	return count
}

// TestAlertPassesEvents checks that an entry in a site's alert log reaches HQ within 2 s while a
// backlog of events saturates the slow connection.
func TestAlertPassesEvents(t *testing.T) {
	needs.Time(t)
	n := startNarrow(t)
	all := times(100_000, 1_000_000)
	n.backlog(all)
	n.lab.in("berlin", "tc", "qdisc", "add", "dev", n.lab.prefix+"i1", "root", "tbf", "rate", "10mbit", "burst", "32kb", "latency", "100ms")
	tail, err := n.at("hq").Events.Tail(t.Context(), &apiv1.TailRequest{Log: "alert"})
	if err != nil {
		t.Fatal(err)
	}
	defer tail.Close()
	if !tail.Receive() {
		t.Fatal(tail.Err())
	}
	had := n.count("info")
	if _, err := n.at("hq").Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/mounts/berlin:copy_events", Text: "info"}); err != nil {
		t.Fatal(err)
	}
	sent := func() (bytes int64) { // what the narrow line itself has let through
		_, counts, _ := strings.Cut(n.lab.in("berlin", "tc", "-s", "qdisc", "show", "dev", n.lab.prefix+"i1"), "Sent ")
		if _, err := fmt.Sscan(counts, &bytes); err != nil {
			t.Fatal(err)
		}
		return bytes
	}
	began, before := time.Now(), sent()
	n.until("events arrive", 10*time.Second, func() bool { return n.count("info") > had+1000 })
	var took []time.Duration
	for i := 0; n.count("info") < had+all; i++ {
		text, put := fmt.Sprintf("alert %d", i), time.Now()
		if _, err := n.at("berlin").Events.Append(t.Context(), &apiv1.AppendRequest{Log: "alert", Path: "/system", Events: []*apiv1.Event{{Severity: "critical", Message: text}}}); err != nil {
			t.Fatal(err)
		}
		for found := false; !found; {
			if !tail.Receive() {
				t.Fatal(tail.Err())
			}
			for _, e := range tail.Msg().GetEvents() {
				found = found || e.GetMessage() == text
			}
		}
		if took = append(took, time.Since(put)); time.Since(began) > time.Duration(times(1, 10))*time.Minute {
			t.Fatalf("%d of %d events came", n.count("info")-had, all)
		}
		<-time.After(100 * time.Millisecond)
	}
	share := float64(sent()-before) / time.Since(began).Seconds() / lineRate
	slices.Sort(took)
	t.Logf("%d events of backlog in %s, %.0f %% of the line; %d alerts took %s in the middle, %s at worst",
		all, time.Since(began).Round(100*time.Millisecond), 100*share, len(took), took[len(took)/2].Round(time.Millisecond), took[len(took)-1].Round(time.Millisecond))
	if worst := took[len(took)-1]; worst > 2*time.Second || full() && share < 0.8 {
		t.Errorf("an alert took %s, %.0f %% of the line were used", worst, 100*share)
	}
}
