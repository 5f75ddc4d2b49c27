package mqtt

import "testing"

func TestProtectedCommandsNeedWhatASetNeeds(t *testing.T) {
	s := single(t, "protect_commands=true")
	operator := s.connect(s.user("olga", topics+"/** operate"))
	contains(t, operator.refusal("cmnd/plug/POWER", "ON"), "0x87", "olga needs configure on "+topics+"/cmnd/plug/POWER")
	contains(t, operator.refusal("relay/rpc", `{"method":"Switch.Set"}`), "0x87")
	operator.publish("cmnd/plug/POWER", "")
	operator.publish("relay/events/rpc", `{"method":"NotifyStatus"}`)
	s.connect(s.token("admin")).publish("cmnd/plug/POWER", "ON")
}

func TestALockIsGuardedAtItsOwnContext(t *testing.T) {
	s := single(t)
	const list = `[{"friendly_name":"door","ieee_address":"0x01","definition":{"exposes":[{"type":"lock"}]}}]`
	s.connect(s.token("admin")).retain("z/bridge/devices", list)
	token := s.user("ben", topics+"/z/door/** view", topics+"/** configure")

	s = s.restart()
	contains(t, s.connect(token).refusal("z/0x01/set", `{"state":"UNLOCK"}`), "ben needs configure on "+topics+"/z/door")
}
