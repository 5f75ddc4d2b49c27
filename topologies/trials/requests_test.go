package trials

import (
	"context"
	"database/sql"
	"strconv"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// A poll that HQ asks for is done once, after it was asked for.
func TestPollNowIsOnePoll(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	tr := start(t, threeTiers, nil)
	device := at("berlin", "/devices/slow")
	tr.until("the device was polled", 30*time.Second, func() bool { return quality(tr.get("hq", device+":all_bool")) == "good" })
	polls := func() int {
		n, err := strconv.Atoi(tr.get("hq", device+":polls").GetValue().GetStringValue())
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	before, asked := polls(), time.Now()
	answer, err := tr.at("hq").Tree.Call(tr.Context(), &apiv1.CallRequest{Path: device, Function: "poll_now"})
	if err != nil {
		t.Fatal(err)
	}
	polled := time.Time{}
	for _, r := range answer.GetResults() {
		if r.GetName() == "time" {
			polled, err = time.Parse(time.RFC3339Nano, r.GetValue().GetStringValue())
		}
	}
	if err != nil || polled.Before(asked) {
		t.Errorf("asked at %s, polled at %s, %v", asked, polled, err)
	}
	tr.until("the count shows it", 5*time.Second, func() bool { return polls() != before })
	if after := polls(); after != before+1 {
		t.Errorf("%d polls became %d", before, after)
	}
}

// A device that hangs ends a call at its deadline, names where, and holds up nobody else.
func TestHangingDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	tr := start(t, threeTiers, nil)
	device, other := at("berlin", "/devices/slow"), at("berlin", "/devices/sim")
	tr.until("the devices are there", 30*time.Second, func() bool { return quality(tr.get("hq", other+":updates")) == "good" })
	if _, err := tr.at("hq").Tree.Set(tr.Context(), &apiv1.SetRequest{Address: device + ":hang", Text: "true"}); err != nil {
		t.Fatal(err)
	}
	polls := func() int {
		n, _ := strconv.Atoi(tr.get("hq", other+":polls").GetValue().GetStringValue())
		return n
	}
	before := 0
	tr.until("it is known how often the other device was polled", 10*time.Second, func() bool { before = polls(); return before > 0 })
	const most = 10 * time.Second
	ctx, cancel := context.WithTimeout(tr.Context(), most)
	defer cancel()
	client, ended, began := tr.at("hq"), make(chan error, 1), time.Now()
	go func() {
		_, err := client.Tree.Call(ctx, &apiv1.CallRequest{Path: device, Function: "poll_now"})
		ended <- err
	}()
	tr.until("the other device, which is due every 500 ms, is polled four times", most, func() bool { return polls() >= before+4 })
	if len(ended) > 0 {
		t.Error("the call ended before the other device was polled four times")
	}
	err := <-ended
	if took := time.Since(began); err == nil || took > most+500*time.Millisecond {
		t.Errorf("the call ended after %s with %v", took, err)
	}
}

// A node stops within ten seconds though its peer and its device hang.
func TestStopDoesNotWaitForWhoHangs(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	tr := start(t, threeTiers, nil)
	tr.until("the devices are there", 30*time.Second, func() bool { return quality(tr.get("hq", at("berlin", "/devices/sim:updates"))) == "good" })
	if _, err := tr.at("berlin").Tree.Set(tr.Context(), &apiv1.SetRequest{Address: "/devices/slow:hang", Text: "true"}); err != nil {
		t.Fatal(err)
	}
	north := tr.pid("north")
	tr.signal(north, syscall.SIGSTOP)
	defer tr.signal(north, syscall.SIGCONT)
	pid, client := tr.pid("berlin"), tr.at("berlin")
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
		defer cancel()
		_, _ = client.Tree.Call(ctx, &apiv1.CallRequest{Path: "/devices/slow", Function: "poll_now"})
	}()
	tr.until("the call has begun", 10*time.Second, func() bool { return tr.audited("berlin", "poll_now", "begun") > 0 })
	tr.signal(pid, syscall.SIGTERM)
	took := tr.until("berlin has ended", 10*time.Second, func() bool { return gone(pid) })
	t.Logf("ended after %s", took)
}

// audited counts in the audit log of a node that runs how often something was called with an outcome.
func (t *trial) audited(node, function, outcome string) (count int) {
	t.Helper()
	db, err := sql.Open("sqlite3", "file:"+t.nodeFile(node, "node.db")+"?mode=ro")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.QueryRowContext(t.Context(), "SELECT count(*) FROM audit WHERE name = ? AND outcome = ?", function, outcome).Scan(&count); err != nil {
		t.Fatal(err)
	}
	return count
}
