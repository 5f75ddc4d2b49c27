package topologies

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"

	"banyan/proto/apiv1"

	"connectrpc.com/connect"
)

// Only lisbon is ever restarted, so that a leak shows in a probe, a relay and a central node.
const churnTiers = `
network: churn
nodes:
  hq: {}
  north: {}
  berlin:
    devices:
      /devices/sim: {kind: simulator, points: 20, poll_interval: 5s}
  lisbon:
    devices:
      /devices/sim: {kind: simulator, poll_interval: 1m}
links:
  - {provider: north, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /regions/north, events: info}
  - {provider: berlin, consumer: north, dials: provider, export: *all, mount: /sites/berlin, events: info}
  - {provider: lisbon, consumer: north, dials: consumer, export: *all, mount: /sites/lisbon, events: info}
`

// What one round of churn does.
const (
	churnRound    = 10 * time.Minute
	churnDevices  = 5
	churnRequests = 20
	churnEvents   = 200
)

// churn repeats whatever could leave something behind in a node. Names are new in each round, so
// that a map which is never pruned grows.
type churn struct {
	*alertNetwork
	round int
}

func newChurn(n *alertNetwork, webhook string) *churn {
	n.defineHot("berlin")
	n.create("hq", "/channels/hook", "webhook", "url="+webhook)
	n.create("hq", "/routes/all", "route", "channel=/channels/hook")
	for _, node := range []string{"hq", "north", "berlin"} {
		n.set(node, "/events:max_bytes", "16777216")
		n.set(node, "/events:keep_for", "2h")
	}
	return &churn{alertNetwork: n}
}

// run does one round, and leaves the network as it found it.
func (c *churn) run() {
	end := time.Now().Add(churnRound)
	c.round++

	stop := c.subscribe()
	c.cycleDevices()
	c.request()
	c.appendEvents()
	c.breakLinks()
	stop()
	c.logOut()

	time.Sleep(time.Until(end))
}

func (c *churn) ok(_ any, err error) {
	c.Helper()
	c.must(err)
}

// subscribe opens one stream of each kind.
func (c *churn) subscribe() (stop func()) {
	ctx, cancel := context.WithCancel(c.Context())
	hq := c.at("hq")

	var streams sync.WaitGroup
	streams.Go(func() {
		drainStream(ctx, c, hq.Tree.Watch, &apiv1.WatchRequest{Addresses: []string{berlinAtHQ + setpoint}})
	})
	streams.Go(func() { drainStream(ctx, c, hq.Tree.Follow, &apiv1.FollowRequest{Path: berlinAtHQ}) })
	streams.Go(func() { drainStream(ctx, c, hq.Events.Tail, &apiv1.TailRequest{}) })
	streams.Go(func() { drainStream(ctx, c, hq.Alerts.WatchAlerts, &apiv1.WatchAlertsRequest{}) })
	return func() {
		cancel()
		streams.Wait()
	}
}

func drainStream[Q, S any](ctx context.Context, c *churn, open func(context.Context, *Q) (*connect.ServerStreamForClient[S], error), q *Q) {
	received := 0
	stream, err := open(ctx, q)
	if err == nil {
		defer stream.Close()
		for stream.Receive() {
			received++
		}
		err = stream.Err()
	}
	if received == 0 {
		c.Errorf("round %d: the stream of a %T brought nothing: %v", c.round, q, err)
	}
}

// cycleDevices creates devices, raises, acknowledges and clears an alert on each, and removes them.
func (c *churn) cycleDevices() {
	each := func(do func(path string)) {
		for i := range churnDevices {
			do(fmt.Sprintf("/devices/d%d-%d", c.round, i))
		}
		time.Sleep(45 * time.Second)
	}

	each(func(path string) { c.create("berlin", path, "simulator", "poll_interval=15s") })
	each(func(path string) { c.set("hq", berlinAtHQ+path+":setpoint", "90") })
	if open := len(c.alerts("hq")); open < churnDevices || open > 4*churnDevices {
		c.Fatalf("round %d: %d alerts are open for %d devices", c.round, open, churnDevices)
	}
	c.acknowledgeAll("hq")
	each(func(path string) { c.set("hq", berlinAtHQ+path+":setpoint", "20") })
	each(func(path string) {
		c.ok(c.at("berlin").Tree.Remove(c.Context(), &apiv1.RemoveRequest{Path: path, Below: true}))
	})
}

// request sends queued requests and reads over two links.
func (c *churn) request() {
	ctx, hq := c.Context(), c.at("hq")
	for i := range churnRequests {
		id := fmt.Sprintf("%016x%016x", c.round, i)
		c.ok(hq.Tree.Set(ctx, &apiv1.SetRequest{Address: berlinAtHQ + "/devices/sim:seed", Text: fmt.Sprint(i), Id: id, Until: "1m"}))
	}

	c.ok(hq.History.History(ctx, &apiv1.HistoryRequest{Address: berlinAtHQ + setpoint}))
	c.ok(hq.Queries.Query(ctx, &apiv1.QueryRequest{Query: fmt.Sprint("sum(setpoint) + ", c.round)}))
	c.ok(hq.Events.Search(ctx, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Text: "churn", Where: fmt.Sprintf(`source != "%d"`, c.round)}}))
	c.ok(hq.Metrics(ctx))
}

func (c *churn) appendEvents() {
	q := &apiv1.AppendRequest{Path: "/devices/sim"}
	for i := range churnEvents {
		q.Events = append(q.Events, &apiv1.Event{Source: fmt.Sprintf("host-%d-%d", c.round, i%10), Severity: "info", Message: "churn " + rand.Text()})
	}
	c.ok(c.at("berlin").Events.Append(c.Context(), q))
}

func (c *churn) breakLinks() {
	c.restart("lisbon")
	for _, peer := range []string{"berlin", "hq"} {
		c.Cut(peer, "north")
		time.Sleep(time.Minute)
		c.Heal(peer, "north")
		time.Sleep(time.Minute)
	}
}

// logOut makes the next round log in again. Every other session is abandoned instead of ended.
func (c *churn) logOut() {
	for place, client := range c.clients {
		if c.round%2 == 0 {
			c.ok(client.Session.Logout(c.Context(), &apiv1.LogoutRequest{}))
		}
		client.Close()
		delete(c.clients, place)
	}
}
