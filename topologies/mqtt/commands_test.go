package mqtt

import (
	"fmt"
	"testing"

	"banyan/internal/testing/needs"

	"github.com/eclipse/paho.golang/paho"
)

func TestProtectedCommandsNeedWhatASetNeeds(t *testing.T) {
	needs.Time(t)
	s := single(t)
	operator := s.connect(s.user("olga", topics+"/** operate"))
	contains(t, operator.refusal("cmnd/plug/POWER", "ON"), "0x87", "olga needs configure on "+topics+"/cmnd/plug/POWER")
	contains(t, operator.refusal("relay/rpc", `{"method":"Switch.Set"}`), "0x87")
	operator.publish("cmnd/plug/POWER", "")
	operator.publish("relay/events/rpc", `{"method":"NotifyStatus"}`)
	s.connect(s.token("admin")).publish("cmnd/plug/POWER", "ON")
}

func TestALockIsGuardedAtItsOwnContext(t *testing.T) {
	needs.Time(t)
	s := single(t, "protect_commands=false")
	const list = `[{"friendly_name":"door","ieee_address":"0x01","definition":{"exposes":[{"type":"lock"}]}}]`
	s.connect(s.token("admin")).retain("z/bridge/devices", list)
	token := s.user("ben", topics+"/z/door/** view", topics+"/** configure")

	s = s.restart()
	contains(t, s.connect(token).refusal("z/0x01/set", `{"state":"UNLOCK"}`), "ben needs configure on "+topics+"/z/door")
}

func TestALockIsKnownUntilItIsForgotten(t *testing.T) {
	needs.Time(t)
	s := single(t, "protect_commands=false")
	const list = `[{"friendly_name":"door","ieee_address":"0x01","definition":{"exposes":[{"type":%q}]}}]`
	token := s.user("olga", topics+"/** operate")
	s.connect(token).retain("z/bridge/devices", fmt.Sprintf(list, "lock"))
	s.call("forget", "topic=z/door") // it is still listed
	s.connect(token).retain("z/bridge/devices", fmt.Sprintf(list, "switch"))

	s = s.restart()
	contains(t, s.connect(token).refusal("z/door/set/state", "TOGGLE"), "olga needs configure")
	s.call("forget", "topic=z/door")
	s.connect(token).publish("z/door/set/state", "TOGGLE")
	s = s.restart()
	s.connect(token).publish("z/0x01/set/state", "TOGGLE")
}

func TestTheWordLockIsGuardedWithoutAGateway(t *testing.T) {
	needs.Time(t)
	s := single(t, "protect_commands=false")
	operator := s.connect(s.user("olga", topics+"/** operate"))
	contains(t, operator.refusal("app/screen/set/state", "LOCK"), "olga needs configure")
	_, err := operator.Publish(t.Context(), &paho.Publish{Topic: "app/screen/set/state", Payload: []byte("LOCK"), QoS: 1, Retain: true})
	contains(t, fmt.Sprint(err), "not authorized")
}

func TestConnectedDevicesTakeCommandsAfterARestart(t *testing.T) {
	needs.Time(t)
	s := single(t)
	s.create("/profiles/press", "device-profile", "source="+pressProfile)
	token := s.token("admin")
	check(t, s.set("/devices/broker:profiles", "plant/+=press"))
	s = s.restart()
	devices := s.connect(token)
	devices.publish("yard/valve", `{"state":"OPEN"}`)
	devices.publish("plant/p1/state", `{"t": 215}`)

	s = s.restart()
	s.connect(token).subscribe("yard/#", "plant/#")
	contains(t, fmt.Sprint(s.set(topics+"/yard/valve:state", "CLOSED")), "has not published")
	contains(t, fmt.Sprint(s.set(topics+"/plant/p1:limit", "80")), "has not published")

	valve, press := s.connect(token).subscribe("yard/valve/set"), s.connect(token).subscribe("plant/p1/limit/write")
	check(t, s.set(topics+"/yard/valve:state", "CLOSED"))
	valve.expect("yard/valve/set", `{"state":"CLOSED"}`)
	check(t, s.set(topics+"/plant/p1:limit", "80"))
	press.expect("plant/p1/limit/write")

	valve.publish("yard/valve", `{"state":"CLOSED","online":false}`)
	check(t, s.set(topics+"/yard/valve:state", "OPEN"))
	valve.expect("yard/valve/set", `{"state":"OPEN"}`)
}
