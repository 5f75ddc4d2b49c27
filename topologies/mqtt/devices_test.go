package mqtt

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const topics = "/devices/broker/topics"

func TestMosquittoClients(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	for i, version := range []string{"31", "311", "5"} {
		login := []string{"-V", version, "-u", "any", "-P", token}
		for qos := range 3 {
			value := fmt.Sprint(20+i, ".", qos+1)
			out, err := s.mosquitto("pub", "mqtt", append(login, "-q", fmt.Sprint(qos), "-r", "-t", "hall/climate", "-m", `{"temperature":`+value+`}`)...)
			if err != nil || out != "" {
				t.Fatalf("%s: %v", out, err)
			}
			s.await(topics+"/hall/climate:temperature", value, "good")
			out, _ = s.mosquitto("sub", "mqtt", append(login, "-q", fmt.Sprint(qos), "-C", "1", "-F", "%r %p", "-t", "banyan/values"+topics+"/hall/+/temperature")...)
			contains(t, out, "1 {", `"value":`+value, `"quality":"good"`)
		}
		out, _ := s.mosquitto("sub", "mqtt", append(login, "-C", "1", "-t", "hall/#")...)
		contains(t, out, `{"temperature":`)
		for _, wrong := range [][]string{{"-V", version}, {"-V", version, "-u", "admin", "-P", "btk_wrong"}} {
			out, _ = s.mosquitto("pub", "mqtt", append(wrong, "-t", "hall/climate", "-m", "1")...)
			contains(t, strings.ToLower(out), "not authori")
		}
	}
	out, _ := s.mosquitto("rr", "mqtt", "-V", "5", "-u", "any", "-P", token, "-t", "banyan/call/devices/broker/poll_now", "-e", "banyan/replies/1", "-n")
	contains(t, out, `"ok":true`, `"polls"`)
	s.await("/devices/broker:last_refusal", "not a valid API token", "good")
}

func TestDiscoveredDevice(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	device := s.connect(token, withWill("hall/pump/status", "offline")).subscribe("hall/pump/set")
	device.publish("hall/pump/status", "online")
	device.publish("hall/pump", `{"speed": 3}`)
	device.publish("hall/pump", `{"motor": {"on": true, "t/°C": 41.5}, "serial": 12345678901234567890, "online": "yes"}`)
	const pump = topics + "/hall/pump"
	s.await(pump+":speed", "3", "good")
	s.await(pump+":serial", "12345678901234567890", "good")
	check(t, s.set(pump+":motor.on", "false"))
	device.expect("hall/pump/set", `{"motor":{"on":false}}`)

	device.publish("hall/pump", `{"speed": "jammed"}`)
	s.await(pump+":speed", "", "bad")
	device.publish("hall/pump", `{"speed": 4}`)
	check(t, device.conn.Close())
	s.await(pump+":online", "false", "good")
	s.await(pump+":speed", "4", "bad")
	s.await(pump+"/status:value", "offline", "good")
	contains(t, fmt.Sprint(s.set(pump+":speed", "5")), "the device is offline")

	// Without a will, a lost connection may be a sensor that sleeps.
	device = s.connect(token)
	device.publish("hall/pump", `{"speed": 6}`)
	s.await(pump+":online", "true", "good")
	check(t, device.conn.Close())
	s.await(pump+":speed", "6", "uncertain")
	contains(t, fmt.Sprint(s.set(pump+":speed", "5")), "no connected client is subscribed to hall/pump/set")

	// After a restart nothing is good until it is sent again, and variables keep their names.
	check(t, s.network.Restart("plant"))
	s = at(t, s.network, "plant")
	s.findBroker()
	reader := s.connect(token).subscribe("banyan/values" + pump + "/status/value")
	if m := reader.next(); strings.Contains(string(m.Payload), `"quality":"good"`) {
		t.Fatalf("a value from before the restart is good: %s", m.Payload)
	}
	reader.publish("hall/pump", `{"motor": {"on": true}}`)
	s.await(pump+":motor.on", "true", "good")
	s.await(pump+":speed", "", "uncertain")
	_, err := s.Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/devices/broker", Function: "forget"})
	check(t, err)
	reader.until(`"reason":"gone"`)
}

const pressProfile = `
kind: mqtt
title: Press
points:
  temperature: {topic: state, path: $.t, unit: °C, scale: 0.1}
  limit: {topic: limit, writable: true, set: limit/write, right: configure}
`

func TestDeviceWithAProfile(t *testing.T) {
	needs.Time(t)
	s := single(t, "expire=50ms")
	s.create("/profiles/press", "device-profile", "source="+pressProfile)
	s.create("/devices/presses", "mqtt-broker", "listen=127.0.0.1:0", "profiles=plant/+=press")
	token := s.user("press", "/devices/presses/topics/plant/p1/** operate", "/devices/broker/** operate")
	s.connect(token).publish("door", "1")
	s.await(topics+"/door:value", "1", "uncertain")

	s.addresses["mqtt"] = strings.TrimPrefix(s.await("/devices/presses:addresses", "mqtt://", "good"), "mqtt://")
	device := s.connect(token, withWill("plant/p1/status", "")).subscribe("plant/p1/limit/write")
	device.publish("plant/p1/state", `{"t": 215}`)
	const press = "/devices/presses/topics/plant/p1"
	s.await(press+":temperature", "21.5", "good")
	s.await(press+":online", "true", "good")
	check(t, s.set(press+":limit", "80"))
	device.expect("plant/p1/limit/write", "80")
	contains(t, device.refusal("plant/p1/limit/write", "99"), "0x87", "needs configure")
	contains(t, device.refusal("plant/p2/state", `{"t": 1}`), "0x87", "needs operate")
	check(t, device.conn.Close())
	s.await(press+":online", "false", "good")
	s.await(press+":temperature", "21.5", "bad")
}

func TestHeavySparkplugClient(t *testing.T) {
	needs.Time(t)
	if _, err := os.Stat("edge/node_modules/sparkplug-client"); err != nil {
		t.Fatalf("run npm ci in topologies/mqtt/edge: %v", err)
	}
	s := single(t, "listen_ws=127.0.0.1:0", "host_id=banyan")
	const edge = "/devices/broker/sparkplug/Plant/Line1"
	token := s.user("line1", edge+"/** operate")
	s.connect(token).subscribe("spBv1.0/STATE/banyan").expect("spBv1.0/STATE/banyan", `"online":true`)
	for _, scheme := range []string{"mqtt", "ws"} {
		node := exec.CommandContext(t.Context(), needs.Program(t, "node"), "edge/edge.js", scheme+"://"+s.addresses[scheme], token)
		node.Stderr = os.Stderr
		_, err := node.StdinPipe() // it ends when that is closed
		check(t, err)
		check(t, node.Start())
		s.await(edge+"/node:Supply", "23.5", "good")
		s.await(edge+"/devices/Press:Motor.Speed", "1200", "good")
		check(t, s.set(edge+"/devices/Press:Motor.Speed", "900"))
		s.await(edge+"/devices/Press:Motor.Speed", "900", "good")
		check(t, node.Process.Kill())
		_ = node.Wait() // it was killed
		s.await(edge+"/devices/Press:online", "false", "good")
		s.await(edge+"/node:Supply", "23.5", "bad")
	}
	contains(t, s.connect(token).refusal("spBv1.0/Plant/NCMD/Line1", ""), "0x87", "needs configure")
}
