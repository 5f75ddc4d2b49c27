package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"github.com/eclipse/paho.golang/paho"
)

func TestTwoTiersUpAndDown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	network := simulate(t, `
network: three
nodes: {hq: {}, region: {}, probe: {}}
links:
  - {provider: region, consumer: hq, export: {right: configure}, mount: /north}
  - {provider: probe, consumer: region, export: {right: configure}, mount: /berlin}
`)
	probe, hq := at(t, network, "probe"), at(t, network, "hq")
	probe.addBroker()
	hq.addBroker()
	const oven = "/north/berlin" + topics + "/oven"
	device := probe.connect(probe.user("oven", topics+"/oven/** operate")).subscribe("oven/set")
	app := hq.connect(hq.user("app", "/north/** configure")).subscribe("banyan/values" + oven + "/target")
	watcher := hq.connect(hq.user("watcher", "/north/** view")).subscribe("banyan/events/north/#", "banyan/alerts/north/#")
	outsider := hq.connect(hq.user("outsider", topics+"/own operate")).subscribe("#")
	if outsider.trySubscribe("banyan/values"+oven+"/target") == nil {
		t.Fatal("a client without a right has subscribed")
	}

	device.publish("oven", `{"target": 180}`)
	if got := app.until(`"value":180`); got["quality"] != "good" || fmt.Sprint(got["via"]) != "[region probe]" {
		t.Fatalf("the value arrives as %v", got)
	}
	contains(t, outsider.refusal("banyan/set"+oven+"/target", "1"), "0x87")
	contains(t, watcher.refusal("banyan/set"+oven+"/target", "2"), "0x87", "configure")
	app.publish("banyan/set"+oven+"/target", "220")
	device.expect("oven/set", `{"target":220}`)

	device.publish("banyan/events"+topics+"/oven", `{"severity": "error", "message": "door jammed"}`)
	if got := watcher.until("door jammed"); got["path"] != oven {
		t.Fatalf("the event arrives as %v", got)
	}
	probe.create("/alerts/hot", "alert", "watch="+topics+"/oven:target", "when=value > 200", "message=too hot")
	device.publish("oven", `{"target": 220}`)
	for got := watcher.until("too hot"); got["active"] != true; { // the events of the alert come, too
		got = watcher.until("too hot")
	}
	app.until(`"value":220`)
	check(t, network.Kill("probe"))
	app.expect("banyan/values"+oven+"/target", `"value":220`, `"quality":"uncertain"`, `"reason":"stale"`)

	outsider.publish("own", "1")
	for m := outsider.next(); m.Topic != "banyan/values"+topics+"/own/value" || !strings.Contains(string(m.Payload), `"good"`); m = outsider.next() {
		if !strings.Contains(m.Topic, "own") && m.Topic != "banyan/replies" {
			t.Fatalf("a client without a right got %s", m.Topic)
		}
	}
}

func TestRevocationWhileConnected(t *testing.T) {
	needs.Time(t)
	s := single(t)
	device := s.connect(s.token("admin"))
	device.publish("secret", "1")
	device.publish("open", "1")
	token := s.user("eve", topics+"/** operate")
	values := s.connect(token).subscribe("banyan/values" + topics + "/secret/value")
	values.expect("banyan/values"+topics+"/secret/value", `"value":1`)
	raw := s.connect(token).subscribe("+")
	stored := s.connect(token, persistent).subscribe("+")
	check(t, stored.Disconnect(&paho.Disconnect{}))
	device.publish("secret", "2")
	raw.expect("secret", "2")
	values.until(`"value":2`)

	check(t, s.set("/users/eve:rules", table([]string{topics + "/open operate"})))
	device.publish("secret", "3")
	device.publish("open", "4")
	raw.expect("open", "4")
	values.expect("banyan/values"+topics+"/secret/value", `"value":null`, `"quality":"bad"`)
	s.connect(token, persistent).expect("open", "4")
	contains(t, raw.refusal("secret", "5"), "0x87")
	if _, ack, _ := s.dial(token, withWill("secret", "6")); ack == nil || ack.ReasonCode != 0x87 {
		t.Fatalf("a will on a forbidden topic is answered with %v", ack)
	}

	_, err := s.Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: s.lastToken})
	check(t, err)
	raw.expectEnd(0x87, "no longer valid")
	values.expectEnd(0x87, "no longer valid")
}

func persistent(c *paho.Connect) {
	hour := uint32(3600)
	c.ClientID, c.CleanStart, c.Properties.SessionExpiryInterval = "persistent", false, &hour
}

func TestEventsAreStoredBeforeTheyAreAcknowledged(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	s.create("/devices/gate", "simulator")
	const topic = "banyan/events/devices/gate"
	away := s.connect(token, persistent).subscribe(topic)
	check(t, away.Disconnect(&paho.Disconnect{}))
	device := s.connect(token)
	for i := range 20 {
		device.publish(topic, fmt.Sprint("opened ", i))
		page, err := s.Events.Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: "/devices/gate", Name: "log"}})
		check(t, err)
		if len(page.GetEvents()) != i+1 {
			t.Fatalf("%d events are acknowledged, and %d stored", i+1, len(page.GetEvents()))
		}
	}
	back := s.connect(token, persistent)
	for i := range 20 {
		back.until(fmt.Sprintf(`"opened %d"`, i))
	}

	contains(t, device.refusal(topic, `{"message": `), "0x99")
	contains(t, device.refusal("banyan/events/devices/none", "lost"), "0x87")
	if out, err := s.mosquitto("pub", "mqtt", "-V", "311", "-u", "any", "-P", token, "-q", "1", "-t", topic, "-m", `{"message": `); err == nil {
		t.Fatalf("MQTT 3.1.1 acknowledges an event that was not stored: %s", out)
	}
}

func TestBurstsArriveWholeAndInOrder(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	narrow := func(c *paho.Connect) { two := uint16(2); c.Properties.ReceiveMaximum = &two }
	raw, device := s.connect(token, narrow).subscribe("count"), s.connect(token)
	device.publish("count", "0")
	values := s.connect(token, narrow).subscribe("banyan/values" + topics + "/count/value")
	values.until(`"value":0`)
	const burst = 500
	for i := 1; i <= burst; i++ {
		_, err := device.PublishWithOptions(t.Context(), &paho.Publish{Topic: "count", QoS: 1, Payload: fmt.Append(nil, i)}, paho.PublishOptions{Method: paho.PublishMethod_AsyncSend})
		check(t, err)
	}
	raw.next()
	for i := 1; i <= burst; i++ {
		if m := raw.next(); string(m.Payload) != fmt.Sprint(i) {
			t.Fatalf("message %d is %s", i, m.Payload)
		}
		values.expect("banyan/values"+topics+"/count/value", fmt.Sprintf(`"value":%d,`, i))
	}
}
