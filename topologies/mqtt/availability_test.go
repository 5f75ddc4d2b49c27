package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestCommandNeedsItsDeviceNotALogger(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	will := withWill("z/bridge/state", "offline")
	s.connect(token).subscribe("z/+/set")
	gateway := s.connect(token, will)
	gateway.publish("z/bridge/devices", `[{"friendly_name":"pump"}`+strings.Repeat(" ", 1300_000)+"]")
	gateway.publish("z/pump", `{"run":true}`)

	check(t, gateway.conn.Close())
	s.await(topics+"/z/pump:online", "false", "good")
	contains(t, fmt.Sprint(s.set(topics+"/z/pump:run", "false")), "the device is offline")

	gateway = s.connect(token, will).subscribe("z/pump/set")
	check(t, s.set(topics+"/z/pump:run", "false"))
	gateway.expect("z/pump/set", `{"run":false}`)
}

func TestDriverFollowsAvailability(t *testing.T) {
	needs.Time(t)
	s := single(t)
	token := s.token("admin")
	device := s.connect(token)
	device.retain("alive", "offline")
	s.create("/profiles/press", "device-profile", "source="+pressProfile+"options: {availability: alive}")
	s.create("/devices/press", "mqtt", "url=mqtt://"+s.addresses["mqtt"], "user=any", "password="+token, "profile=press")
	s.await("/devices/press:state", "no-response", "good")

	device.retain("alive", "online")
	device.publish("state", `{"t": 215}`)
	s.await("/devices/press:state", "ok", "good")
	s.await("/devices/press:temperature", "21.5", "good")
}
