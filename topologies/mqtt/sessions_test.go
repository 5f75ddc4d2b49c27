package mqtt

import (
	"database/sql"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store"

	"github.com/eclipse/paho.golang/paho"
)

func (s *site) call(function string, arguments ...string) string {
	s.t.Helper()
	answer, err := s.Tree.Call(s.t.Context(), &apiv1.CallRequest{Path: "/devices/broker", Function: function, Texts: texts(arguments)})
	check(s.t, err)
	return answer.String()
}

func (s *site) restart() *site {
	check(s.t, s.network.Restart("plant"))
	again := at(s.t, s.network, "plant")
	again.findBroker()
	return again
}

func (s *site) resume(token string, present bool) *client {
	s.t.Helper()
	c, ack, err := s.dial(token, persistent)
	check(s.t, err)
	if ack.SessionPresent != present {
		s.t.Fatalf("session present: %v", ack.SessionPresent)
	}
	return c
}

func (s *site) awaitLoss(text string) {
	s.t.Helper()
	waittest.Until(s.t, "an event says "+text, func() bool {
		page, _ := s.Events.Read(s.t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: "/devices/broker", Name: "messages_dropped"}})
		return strings.Contains(page.String(), text)
	})
}

func (c *client) retain(topic, payload string) {
	c.t.Helper()
	_, err := c.Publish(c.t.Context(), &paho.Publish{Topic: topic, Payload: []byte(payload), QoS: 1, Retain: true})
	check(c.t, err)
}

func TestSessionsSurviveSettingsAndARestart(t *testing.T) {
	needs.Time(t)
	s := single(t)
	admin, token := s.token("admin"), s.user("billing", topics+"/meter view")
	s.connect(admin).publish("meter", "0")
	check(t, s.resume(token, false).subscribe("+", "banyan/events"+topics+"/meter").Disconnect(&paho.Disconnect{}))
	s.connect(admin).publish("meter", "1")

	check(t, s.set("/devices/broker:listen_ws", "127.0.0.1:0"))
	s.await("/devices/broker:addresses", "ws://", "good")
	s.findBroker()
	device := s.connect(admin, withWill("status", "offline"), func(c *paho.Connect) { c.WillMessage.Retain = true })
	device.retain("status", "online")
	device.retain("meter", "2")
	device.publish("banyan/events"+topics+"/meter", "seal broken")

	s = s.restart()
	device = s.connect(admin)
	device.publish("hidden", "1")
	device.publish("meter", "3")
	s.await("/devices/broker:queued", "3", "good")
	back := s.resume(token, true)
	for _, reading := range []string{"1", "2", "3"} {
		back.expect("meter", reading)
	}
	back.until("seal broken")
	device.subscribe("meter").expect("meter", "2")
	device.subscribe("status").expect("status", "offline")

	s.call("clear_retained", "filter=status/#")
	s.restart().await("/devices/broker:retained", "1", "good")
}

func TestEndOfASessionIsReported(t *testing.T) {
	needs.Time(t)
	s := single(t, "max_queued=2")
	device, token := s.connect(s.token("admin")), s.token("admin")
	for _, c := range []struct {
		says string
		end  func()
	}{
		{"3; its session ended because more than 2 messages", func() { device.publish("meter", "3") }},
		{"end_session", func() { s.call("end_session", "client=persistent") }},
		{"no longer valid", func() {
			_, err := s.Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: s.lastToken})
			check(t, err)
		}},
	} {
		check(t, s.resume(token, false).subscribe("meter").Disconnect(&paho.Disconnect{}))
		device.publish("meter", "1")
		device.publish("meter", "2")
		contains(t, s.call("list_sessions", "client=persist"), "persistent", filepath.Base(s.lastToken))
		c.end()
		s.awaitLoss(c.says)
	}
	s.await("/devices/broker:dropped", "7", "good")
}

func TestFunctionsDoNotReachHiddenTopics(t *testing.T) {
	needs.Time(t)
	s := single(t)
	s.connect(s.token("admin"), persistent).retain("secret", "1")
	confined := s.connect(s.user("eve", topics+"/secret/** none", "/devices/** configure"))
	engineer := s.connect(s.user("engineer", "/devices/** configure"))
	for function, arguments := range map[string]string{
		"publish": `{"topic": "secret/set", "payload": "2", "retain": true}`, "clear_retained": `{"filter": "#"}`,
		"list_sessions": "", "end_session": `{"client": "persistent"}`, "forget": "",
	} {
		contains(t, confined.refusal("banyan/call/devices/broker/"+function, arguments), "0x87", "everything below it")
		engineer.publish("banyan/call/devices/broker/"+function, arguments)
	}
	confined.publish("banyan/call/devices/broker/poll_now", "")
}

func TestRestoreEndsSessionsAndRemovalErasesAll(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	s := at(t, simulateIn(t, dir, "network: one\nnodes: {plant: {}}"), "plant")
	s.addBroker()
	token := s.token("admin")
	check(t, s.resume(token, false).subscribe("meter").Disconnect(&paho.Disconnect{}))
	s.connect(token).retain("meter", "1")

	epoch, err := model.ParseEpoch(s.await("/system:epoch", "-", "good"))
	check(t, err)
	check(t, s.network.Kill("plant"))
	file := filepath.Join(dir, "plant", "node.db")
	check(t, store.MarkRestored(t.Context(), file, store.Restore{ID: store.RestoreID{1}, After: epoch}))
	s = s.restart()
	s.resume(token, false).subscribe("meter").expect("meter", "1")
	s.awaitLoss("restored from a backup")
	s = s.restart()
	s.resume(token, true)

	db, err := sql.Open("sqlite3", "file:"+file+"?mode=ro")
	check(t, err)
	defer db.Close()
	erased := func() (none bool) {
		check(t, db.QueryRow("SELECT count(*) = 0 FROM records WHERE space = 'broker'").Scan(&none))
		return none
	}
	if erased() {
		t.Fatal("the broker has no records")
	}
	_, err = s.Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: "/devices/broker", Below: true})
	check(t, err)
	waittest.Until(t, "the journal is erased", erased)
}

func TestDelayedWillReachesTheTreeWhenDue(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	die := func(delay uint32) {
		c := s.connect(token, persistent, withWill("pump/status", "offline"), func(c *paho.Connect) {
			c.WillProperties = &paho.WillProperties{WillDelayInterval: &delay}
		})
		c.publish("pump", `{"speed": 4}`)
		c.publish("pump/status", "online")
		check(t, c.conn.Close())
	}
	die(600)
	s.await(topics+"/pump/status:value", "online", "uncertain")
	die(1)
	s.await(topics+"/pump/status:value", "offline", "good")
	s.await(topics+"/pump:speed", "4", "bad")
}

func TestReturningClientLearnsWhichAlertsClosed(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	device := s.connect(token)
	device.publish("kiln", "300")
	device.publish("oven", "300")
	s.create("/alerts/hot", "alert", "watch="+topics+"/*:value", "when=value > 200", "message=too hot", "close_after=0s")
	away := s.resume(token, false).subscribe("banyan/alerts" + topics + "/+")
	for seen := map[string]bool{}; len(seen) < 2; {
		seen[away.next().Topic] = true
	}
	check(t, away.Disconnect(&paho.Disconnect{}))

	device.subscribe("banyan/alerts" + topics + "/oven").until("too hot")
	device.publish("oven", "100")
	device.until(`"closed":true`)

	back := s.restart().resume(token, true)
	back.expect("banyan/alerts"+topics+"/kiln", `"active":true`)
	back.expect("banyan/alerts"+topics+"/oven", `"closed":true`)
}
