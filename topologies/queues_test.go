package topologies

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// queueCall calls a function with arguments written NAME=TEXT.
func queueCall(c *Client, path, function string, arguments ...string) (*apiv1.CallResponse, error) {
	q := &apiv1.CallRequest{Path: path, Function: function, Texts: map[string]string{}}
	for _, a := range arguments {
		name, text, _ := strings.Cut(a, "=")
		q.Texts[name] = text
	}
	return callAPI(context.Background(), c, c.Tree.Call, q)
}

// queueColumn is a column of the table that is the first result.
func queueColumn(answer *apiv1.CallResponse, name string) (cells []string) {
	table := answer.GetResults()[0].GetValue().GetStructValue().GetFields()
	for i, column := range table["columns"].GetListValue().GetValues() {
		if column.GetStructValue().GetFields()["name"].GetStringValue() != name {
			continue
		}
		for _, row := range table["rows"].GetListValue().GetValues() {
			cells = append(cells, fmt.Sprint(row.GetListValue().GetValues()[i].AsInterface()))
		}
	}
	return cells
}

func queueReceipts(answer *apiv1.CallResponse) string {
	return "receipt=" + strings.Join(queueColumn(answer, "receipt"), ",")
}

// queueUser uses one queue from one place of an alertNetwork.
type queueUser struct {
	*alertNetwork
	place, path string
}

func (u queueUser) call(function string, arguments ...string) *apiv1.CallResponse {
	u.Helper()
	answer, err := queueCall(u.at(u.place), u.path, function, arguments...)
	u.must(err)
	return answer
}

func (u queueUser) refused(kind model.ErrorKind, text, function string, arguments ...string) {
	u.Helper()
	if _, err := queueCall(u.at(u.place), u.path, function, arguments...); err == nil || model.KindOf(err) != kind || !strings.Contains(err.Error(), text) {
		u.Errorf("%s %.80q: got %v, want %s with %q", function, arguments, err, kind, text)
	}
}

func (u queueUser) returns(want, function string, arguments ...string) *apiv1.CallResponse {
	u.Helper()
	answer := u.call(function, arguments...)
	if got := strings.Join(queueColumn(answer, "body"), " "); got != want {
		u.Fatalf("%s %q: got %.80q, want %.80q", function, arguments, got, want)
	}
	return answer
}

// shows waits for variables, written NAME=VALUE, to arrive.
func (u queueUser) shows(want ...string) {
	u.Helper()
	time.Sleep(1500 * time.Millisecond)
	for _, w := range want {
		name, value, _ := strings.Cut(w, "=")
		if got := fmt.Sprint(u.get(u.place, u.path+":"+name)); got != value {
			u.Errorf("%s is %s, want %s", name, got, value)
		}
	}
}

func TestQueueThroughMounts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", berlinAtHQ+"/queues/jobs", "queue", "max_attempts=2", "reserve_timeout=1m")
		hq, berlin := queueUser{n, "hq", berlinAtHQ + "/queues/jobs"}, queueUser{n, "berlin", "/queues/jobs"}
		hq.call("put", "body=private-a", "dedup_id=a")
		hq.call("put", "messages=body,dedup_id,delay\nprivate-a,a,\nprivate-b,,1h\nprivate-c,,\n")
		hq.shows("depth=3", "ready=2", "delayed=1", "bytes=27", "oldest_age=1", "state=ok")
		first := hq.returns("private-a", "take")
		berlin.call("release", queueReceipts(berlin.returns("private-c", "take")), "dead=true", "reason=private reason")

		// Reservations, delays, dead letters and deduplication IDs outlive a restart.
		n.restart("berlin")
		time.Sleep(10 * time.Second)
		berlin.call("put", "body=private-a", "dedup_id=a")
		hq.shows("ready=0", "delayed=1", "reserved=1", "dead=1", "put_total=3")
		hq.call("extend", queueReceipts(first), "timeout=5s")
		hq.returns("", "take", "wait=2s")
		second := hq.returns("private-a", "take", "wait=8s")
		hq.refused(model.KindConflict, "the reservation has ended for message 1", "ack", queueReceipts(first))
		time.Sleep(2 * time.Minute)
		hq.returns("private-a private-c", "peek", "state=dead")
		hq.call("ack", queueReceipts(second))
		hq.call("redrive")
		hq.call("ack", queueReceipts(hq.returns("private-c", "take", "count=10")))
		hq.shows("depth=1", "dead=0", "acked_total=2", "oldest_age=0")

		// A waiting take gets a message as soon as it is put.
		began, producer := time.Now(), n.at("berlin")
		time.AfterFunc(time.Second, func() { _, _ = queueCall(producer, berlin.path, "put", "body=private-d") })
		hq.returns("private-d", "take", "wait=8s")
		if time.Since(began) > 1100*time.Millisecond {
			t.Errorf("the take returned after %s", time.Since(began))
		}

		// A put waits for a link that is down, and is done once.
		n.Cut("north", "berlin")
		time.Sleep(10 * time.Second)
		_, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: hq.path, Function: "put", Texts: map[string]string{"body": "private-e"}, Until: "1h", Async: true})
		n.must(err)
		n.Heal("north", "berlin")
		time.Sleep(5 * time.Minute)
		hq.returns("private-b private-d private-e", "peek")

		for _, function := range []string{"take", "peek", "purge"} {
			queueUser{n, "viewer@hq", hq.path}.refused(model.KindDenied, "", function)
		}
		hq.call("purge")
		for _, node := range []string{"hq", "north", "berlin"} {
			rows, err := queueCall(n.at(node), "/system", "audit", "limit=1000")
			n.must(err)
			requests, err := n.at(node).Tree.Requests(n.Context(), &apiv1.RequestsRequest{})
			n.must(err)
			text := rows.String()
			if strings.Contains(text+requests.String(), "private") || strings.Contains(text, `"ack"`) || node != "north" && !strings.Contains(text, `"purge"`) {
				t.Errorf("%s should record purge, but no traffic and no bodies: %s %s", node, text, requests)
			}
		}
	})
}

func TestQueueLimits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/queues/jobs", "queue", "max_messages=1500")
		n.create("berlin", "/queues/other", "queue")
		time.Sleep(time.Second)
		q, other := queueUser{n, "hq", berlinAtHQ + "/queues/jobs"}, queueUser{n, "berlin", "/queues/other"}
		large, batch := strings.Repeat("x", 256<<10), "messages=body\n"+strings.Repeat("x\n", 750)
		for _, bad := range [][]string{
			{"either body or messages", "put"}, {"either body or messages", "put", "body=a", batch}, {"delay must be", "put", "body=a", "delay=-1s"},
			{"column text", "put", "messages=text\na"}, {"message 2 of the batch", "put", "messages=body,delay\na,1s\nb,soon"},
			{"not 1500", "put", batch + strings.Repeat("x\n", 750)}, {"dedup_id is at most", "put", "body=a", "dedup_id=" + large},
			{"count must be", "take", "count=0"}, {"wait must be", "take", "wait=1m"}, {"timeout must be", "take", "timeout=0s"},
			{"not a receipt", "ack", "receipt=1"}, {"no state", "purge", "state=buried"}, {"at least 1", "purge", "id=0"},
		} {
			q.refused(model.KindInvalid, bad[0], bad[1], bad[2:]...)
		}
		for _, bad := range []string{"max_messages=0", "reserve_timeout=13h", "push_url=example.com", "push_url=http://a:b@127.0.0.1", "push_headers=no header", "push_ca=x"} {
			name, text, _ := strings.Cut(bad, "=")
			c := n.at("berlin")
			if _, err := callAPI(n.Context(), c, c.Tree.Set, &apiv1.SetRequest{Address: "/queues/jobs:" + name, Text: text}); model.KindOf(err) != model.KindInvalid {
				t.Errorf("%s: %v", bad, err)
			}
		}
		q.refused(model.KindExhausted, "the limit is 262144", "put", "body=x"+large)
		for range 4 {
			q.call("put", "body="+large)
		}
		taken := q.returns(strings.Join(slices.Repeat([]string{large}, 3), " "), "take", "count=10")
		other.refused(model.KindInvalid, "not a receipt of this queue", "ack", queueReceipts(taken))
		q.call("purge")
		q.call("put", batch)
		q.call("put", batch)
		q.refused(model.KindExhausted, "max_messages", "put", "body=a")
		if got := queueColumn(q.call("peek", "after=1502"), "id"); !slices.Equal(got, []string{"1503", "1504"}) {
			t.Errorf("the last page is %v", got)
		}
		q.call("purge", "state=ready")
		q.shows("depth=0")

		// A new queue at the same path is empty, and others are untouched.
		q.call("put", batch)
		q.call("put", batch)
		other.call("put", "body=stays")
		n.must(n.at("berlin").remove(n.Context(), model.MustPath("/queues/jobs")))
		n.create("berlin", "/queues/jobs", "queue")
		time.Sleep(time.Second)
		q.returns("", "peek")
		other.returns("stays", "peek")
	})
}
