package trials

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/proto/apiv1"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// readings is the ledger of one variable: the values that were acknowledged, and their own times.
type readings struct {
	address string
	began   time.Time
	coarse  bool // distinct readings can have one time

	mu           sync.Mutex
	sent         int
	newest       int64                 // millisecond
	acknowledged map[float64]time.Time // zero for a reading without a time
}

// send hands in one reading: a present one with or without its time, or one from the days before.
func (r *readings) send(to func(message string) error) error {
	r.mu.Lock()
	r.sent++
	n, now := r.sent, time.Now()
	if n%3 == 2 && !r.coarse { // otherwise it would correct the one before
		r.newest = max(r.newest+1, now.UnixMilli())
		now = time.UnixMilli(r.newest)
	}
	r.mu.Unlock()
	var at time.Time
	message := fmt.Sprintf(`{"v":%d}`, n)
	if n%3 != 0 {
		if at = now; n%3 == 1 {
			at = r.began.Add(-time.Duration(1+n*7919%100_003) * time.Second)
		}
		message = fmt.Sprintf(`{"v":%d,"ts":%d}`, n, at.UnixMilli())
	}
	err := to(message)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.acknowledged[float64(n)] = at
	}
	return err
}

func (r *readings) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.acknowledged)
}

func (r *readings) verify(tr *trial) {
	stored := map[float64]time.Time{}
	for from := r.began.Add(-48 * time.Hour).Format(time.RFC3339); from != ""; {
		past, err := tr.at("solo").History.History(tr.Context(), &apiv1.HistoryRequest{Address: r.address, From: from, Until: time.Now().Add(time.Minute).Format(time.RFC3339)})
		if err != nil {
			tr.Fatal(err)
		}
		for _, s := range past.GetSamples() {
			if v := s.GetValue().GetNumberValue(); s.GetQuality() == "good" && stored[v].IsZero() {
				stored[v], _ = time.Parse(time.RFC3339, s.GetTime())
			}
		}
		from = past.GetNext()
	}
	for v, at := range r.acknowledged {
		// Readings of one millisecond are moved apart.
		if got := stored[v]; got.IsZero() || !at.IsZero() && got.Sub(at).Abs() > time.Second {
			tr.Fatalf("%s: the reading %v of %v was acknowledged, and history has it at %v", r.address, v, at, got)
		}
	}
}

// Senders push and publish while the node is killed. What was acknowledged is in history afterwards.
func TestHeavyAcknowledgedReadingsSurviveKills(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	tr := start(t, "network: readings\nnodes: {solo: {}}\n", nil)
	for _, q := range []*apiv1.CreateRequest{
		{Path: "/profiles/pushed", Kind: "device-profile", Texts: map[string]string{"source": "kind: push\noptions: {time: $.ts}\npoints:\n  v: {path: $.v}\n"}},
		{Path: "/profiles/meter", Kind: "device-profile", Texts: map[string]string{"source": "kind: mqtt\noptions: {time: $.ts}\npoints:\n  v: {topic: m, path: $.v}\n"}},
		{Path: "/history/coarse", Kind: "history-policy", Texts: map[string]string{"paths": "/devices/broker/**", "same_time": "keep"}},
		{Path: "/devices/pushed", Kind: "push", Texts: map[string]string{"profile": "pushed"}},
		{Path: "/devices/broker", Kind: "mqtt-broker", Texts: map[string]string{"listen": "127.0.0.1:0", "profiles": "meter", "anonymous_user": "admin"}},
	} {
		if _, err := tr.at("solo").Tree.Create(t.Context(), q); err != nil {
			t.Fatal(err)
		}
	}
	pushed := &readings{address: "/devices/pushed:v", began: time.Now(), acknowledged: map[float64]time.Time{}}
	published := &readings{address: "/devices/broker/profiles/meter:v", coarse: true, began: time.Now(), acknowledged: map[float64]time.Time{}}
	for range times(3, 100) {
		ctx, cancel := context.WithCancel(t.Context())
		client, broker, pid := tr.at("solo"), connectToBroker(tr), tr.pid("solo")
		var senders sync.WaitGroup
		t.Cleanup(func() { cancel(); senders.Wait() })
		for r, to := range map[*readings]func(string) error{
			pushed: func(message string) error { return client.Push(ctx, "/devices/pushed", message) },
			published: func(message string) error {
				_, err := broker.Publish(ctx, &paho.Publish{Topic: "m", QoS: 1, Payload: []byte(message)})
				return err
			},
		} {
			for range 4 {
				senders.Go(func() {
					for ctx.Err() == nil {
						if r.send(to) != nil {
							time.Sleep(10 * time.Millisecond) // the device is starting, or the node is gone
						}
					}
				})
			}
		}
		more := 20 + seedtest.Rand(t).IntN(100)
		enoughPushed, enoughPublished := pushed.count()+more, published.count()+more
		tr.until("readings are acknowledged", 2*time.Minute, func() bool { return pushed.count() >= enoughPushed && published.count() >= enoughPublished })
		tr.kill(pid)
		cancel()
		senders.Wait()
		tr.restart("solo")
		pushed.verify(tr)
		published.verify(tr)
	}
	t.Logf("%d pushed and %d published readings were acknowledged", pushed.count(), published.count())
}

func connectToBroker(tr *trial) *paho.Client {
	var address string
	tr.until("the broker listens", 2*time.Minute, func() bool {
		r := tr.get("solo", "/devices/broker:addresses")
		address = strings.TrimPrefix(r.GetValue().GetStringValue(), "mqtt://")
		return r.GetQuality() == "good"
	})
	conn, err := net.Dial("tcp", address)
	if err != nil {
		tr.Fatal(err)
	}
	tr.Cleanup(func() { _ = conn.Close() })
	client := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: time.Minute})
	if _, err := client.Connect(tr.Context(), &paho.Connect{ClientID: "meter", CleanStart: true, KeepAlive: 600}); err != nil {
		tr.Fatal(err)
	}
	return client
}
