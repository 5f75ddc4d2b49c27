package mqtt

import (
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestHeavyLateReadingsAtTheBroker(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s, now := at(t, simulate(t, "network: one\nnodes: {plant: {}}"), "plant"), time.Now()
	s.create("/profiles/meter", "device-profile", "source=kind: mqtt\noptions: {time: $.ts}\npoints:\n  v: {topic: m, path: $.v, expire: 1h}\n")
	s.create("/history/day", "history-policy", "retention=24h", "rollup_retention=24h")
	s.addBroker("profiles=meter")
	reading := func(ago int) string {
		return fmt.Sprintf(`{"ts":%d,"v":%d}`, now.Add(-time.Duration(ago)*time.Minute).UnixMilli(), ago)
	}
	token := s.user("meter", "/devices/** operate")
	c := s.connect(token)
	for _, ago := range []int{1, 200, 30, 200} {
		c.publish("m", reading(ago))
	}
	contains(t, c.refusal("m", reading(25*60)), "beyond retention")
	const address = "/devices/broker/profiles/meter:v"
	s.await(address, "1", "good")
	past, err := s.History.History(t.Context(), &apiv1.HistoryRequest{Address: address, From: now.Add(-48 * time.Hour).Format(time.RFC3339)})
	check(t, err)
	var got []any
	for _, sample := range past.GetSamples() {
		at, _ := time.Parse(time.RFC3339, sample.GetTime())
		got = append(got, fmt.Sprint(now.Sub(at).Round(time.Minute), "=", sample.GetValue().AsInterface()))
	}
	if want := "[3h20m0s=200 2h20m0s=<nil> 30m0s=30 1m0s=1]"; fmt.Sprint(got) != want {
		t.Errorf("history has %v, want %s", got, want)
	}

	contains(t, c.refusal("m", reading(-60)), "in the future")
	// MQTT 3 cannot refuse a message, and would send it again for ever.
	if out, err := s.mosquitto("pub", "mqtt", "-V", "311", "-u", "meter", "-P", token, "-q", "1", "-t", "m", "-m", reading(-90)); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	s.await("/devices/broker:unreadable", "3", "good")
}

// duplicating is a connection that can set the DUP flag of the messages at QoS 1.
type duplicating struct {
	net.Conn
	dup atomic.Bool
}

func (d *duplicating) Write(p []byte) (int, error) {
	if len(p) > 0 && p[0] == 0x32 && d.dup.Swap(false) {
		p = append([]byte{0x3a}, p[1:]...)
	}
	return d.Conn.Write(p)
}

func TestRedeliveryDoesNotUndoACorrection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := at(t, simulate(t, "network: one\nnodes: {plant: {}}"), "plant")
	s.create("/profiles/meter", "device-profile", "source=kind: mqtt\noptions: {time: $.ts}\npoints:\n  v: {topic: m, path: $.v, expire: 1h}\n")
	s.create("/history/totals", "history-policy", "expect_corrections=true")
	s.addBroker("profiles=meter")
	plain, err := net.Dial("tcp", s.addresses["mqtt"])
	check(t, err)
	conn := &duplicating{Conn: plain}
	c, _, err := s.connectOver(conn, s.user("meter", "/devices/** operate"))
	check(t, err)

	const address = "/devices/broker/profiles/meter:v"
	ts := time.Now().UnixMilli()
	for _, step := range []struct {
		dup        bool
		sent, want string
	}{{false, "10", "10"}, {false, "11", "11"}, {true, "10", "11"}, {true, "12", "12"}, {false, "10", "10"}} {
		conn.dup.Store(step.dup)
		c.publish("m", fmt.Sprintf(`{"ts":%d,"v":%s}`, ts, step.sent))
		s.await(address, step.want, "good")
		past, err := s.History.History(t.Context(), &apiv1.HistoryRequest{Address: address})
		check(t, err)
		if all := past.GetSamples(); len(all) != 1 || fmt.Sprint(all[0].GetValue().AsInterface()) != step.want {
			t.Errorf("after %+v, history has %v", step, all)
		}
	}
}
