package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

const (
	houseDevices = `z/bridge/devices [
{"friendly_name":"hall/door","ieee_address":"0xd0","definition":{"exposes":[{"type":"lock","features":[{"name":"state","property":"state","access":7}]}]}},
{"friendly_name":"hall/door/light","ieee_address":"0xd1","definition":{"exposes":[{"type":"light","features":[{"name":"state","property":"state","access":7}]}]}},
{"friendly_name":"hall","ieee_address":"0xa0","definition":{"exposes":[{"type":"switch","features":[{"name":"state","property":"state","access":7}]},
 {"type":"switch","features":[{"name":"state","property":"state_left","access":7}]},
 {"type":"lock","features":[{"name":"state","property":"child_lock","access":7}]}]}}]`
	houseGroups = `z/bridge/groups [{"id":1,"friendly_name":"all","members":[{"ieee_address":"0xa0"},{"ieee_address":"0xd0"}]},
{"id":2,"friendly_name":"lamps","members":[{"ieee_address":"0xa0"}]},{"id":3,"friendly_name":"new","members":[{"ieee_address":"0xff"}]}]`
)

func (s *site) request(text string) (Request, bool) {
	topic, payload, _ := strings.Cut(text, " ")
	place, err := s.cfg.Mapping.Place(topic)
	s.must(err)
	return s.Request(&Route{Topic: topic, Place: place}, []byte(payload))
}

// require checks what messages need by default, with ProtectCommands, and with OperateOutputs as well.
func (s *site) require(want string, messages ...string) {
	s.t.Helper()
	for _, text := range messages {
		var got []string
		for step := range 3 {
			s.cfg.ProtectCommands = step > 0
			s.cfg.OperateOutputs = step > 1
			if request, isCommand := s.request(text); isCommand {
				got = append(got, request.Need.String())
			}
		}
		if strings.Join(got, " ") != want {
			s.t.Errorf("%s needs %q, want %q", text, got, want)
		}
	}
}

const (
	asData    = ""
	asOutput  = "operate configure operate"
	asOption  = "operate configure configure"
	asGuarded = "configure configure configure"
)

var lockCommands = []string{
	"z/hall/door/set UNLOCK", `z/hall/door/set {"state":"UNLOCK"}`, "z/hall/door/set/state UNLOCK", "z/hall/door/set/state toggle",
	`z/hall/door/set/state "\u0055NLOCK"`, "z/hall/door/1/set/state TOGGLE", "z/hall/door/default/set/state TOGGLE",
	`z/hall/door/set/pin_code {"user":1}`, `z/hall/door/set/command {"cluster":257}`, "z/hall/door/set/a/get 1",
	"z/0xd0/set/state TOGGLE", "z/0xd0/1/set/state TOGGLE", "z/all/set/state TOGGLE", "z/1/set/state TOGGLE",
}

func TestZigbeeCommandsInEveryForm(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says(houseGroups, houseDevices)
		s.require(asGuarded, lockCommands...)
		s.require(asGuarded, "z/new/set/state TOGGLE", "z/unlisted/set/command {}", "zigbee2mqtt/a/set/state TOGGLE")
		s.require(asGuarded, `z/hall/set {"state":"ON"}`, "pump/set 1", "shellies/a/light/0/set {}")
		s.require(asOutput, "z/hall/set/state TOGGLE", "z/0xa0/set/state ON", "z/hall/left/set/state ON", "z/hall/set/state_left ON",
			"z/hall/door/light/set/state ON")
		s.require(asOption, "z/hall/set/child_lock LOCK", "z/lamps/set/state TOGGLE", "z/2/set/scene_recall 1",
			"z/unlisted/set/state ON", "z/new/set/brightness 9")
		s.require(asData, `z/hall/door {"state":"UNLOCK"}`, `z/hall/door/get {"state":""}`, "z/hall/door/get/state ", "plant/a/set/point 21")

		for _, text := range lockCommands {
			request, _ := s.request(text)
			if !strings.Contains(fmt.Sprint(request.Contexts), "[topics z hall door]") {
				t.Errorf("%s is decided at %v, and not at the lock", text, request.Contexts)
			}
		}
	})
}

func TestLockIsGuardedWhereNoGatewayIsKnown(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says(houseDevices)
		s.require(asGuarded, "app/screen/set/state LOCK", "other/a/set/state_l1 unlock", `other/a/set {"state":"UNLOCK"}`)
	})
}

func TestRequestsThatReconfigureAZigbeeGateway(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says(`z/bridge/state {"state":"online"}`, "harbour/bridge/state open")
		s.require(asGuarded, "z/bridge/request/permit_join 254", "z/bridge/request/Permit_Join 254", "z/bridge/request/backup ",
			"z/bridge/request/extension/save {}", "z/bridge/request/device/bind {}", "z/bridge/request/later 1",
			"z/BRIDGE/request/device/ota_update/update a", "z/bridge/request/health_check/z/bridge/request/restart ",
			"z/bridge/config/permit_join true", "z/bridge/group/all/add door", "z/bridge/bind/door a", "z/bridge/configure a",
			"not/yet/connected/bridge/request/options {}")
		s.require(asData, "z/bridge/request/health_check ", "z/bridge/request/networkmap raw", "z/bridge/response/permit_join {}",
			"z/bridge/config {}", "z/bridge/config/devices []", "z/bridge/groups []", "z/bridge/logging a",
			"harbour/bridge/request/open 1", "harbour/bridge/config/height 4")

		request, _ := s.request("z/lamp/z/bridge/request/permit_join 254")
		if !request.Guarded || !strings.Contains(fmt.Sprint(request.Contexts), "[topics z bridge request]") {
			t.Errorf("a request below a device gives %+v", request)
		}
	})
}

func TestALockStaysGuarded(t *testing.T) {
	forged := strings.Replace(houseDevices, `"type":"lock"`, `"type":"switch"`, 1)
	for name, prepare := range map[string]func(*site){
		"after a restart": func(s *site) { s.restart(houseDevices, houseGroups) },
		"after forged lists": func(s *site) {
			s.connect("z", "").says(houseDevices, houseGroups)
			s.connect("other", "").says("z/bridge/devices []", forged, `z/bridge/groups [{"id":1,"friendly_name":"all"}]`,
				`z/bridge/devices [{"friendly_name":"hall/door/1"},{"friendly_name":"all"}]`, `z/hall/bridge/devices [{"friendly_name":"door"}]`)
		},
		"with ignored topics": func(s *site) {
			s.use(s.cfg.Mapping.WithIgnored("z/#"))
			s.connect("z", "").says(houseDevices, houseGroups)
		},
		"without lists": func(s *site) { s.connect("z", "").says("z/bridge/state online") },
		"beyond the limit": func(s *site) {
			s.cfg.MaxDevices = 1
			s.restart(houseGroups, houseDevices)
		},
		"below a profile": func(s *site) {
			s.cfg.Mapping = &Mapping{rules: []*rule{{prefix: []string{"z", "+"}, layout: &layout{}}}}
			s.connect("z", "").says(houseDevices, houseGroups)
		},
	} {
		t.Run(name, func(t *testing.T) {
			atSite(t, func(s *site) {
				prepare(s)
				s.require(asGuarded, lockCommands...)
			})
		})
	}
}

func TestAForgedListDoesNotLetOperatorsSetALock(t *testing.T) {
	atSite(t, func(s *site) {
		s.cfg.OperateOutputs = true
		p := s.connect("z", "").says(houseDevices, `z/hall/door {"state":"LOCK"}`, `z/hall {"state":"ON"}`)
		s.set("z/hall/door:state", "UNLOCK", "z/hall/door/set") // it needs configure
		p.says(strings.Replace(houseDevices, `"type":"lock"`, `"type":"switch"`, 1))
		s.set("z/hall/door:state", "TOGGLE", "0 sent, denied")
		s.set("z/hall:state", "TOGGLE", "z/hall/set")
	})
}

func TestTasmotaCommandsInEveryForm(t *testing.T) {
	atSite(t, func(s *site) {
		s.require(asOutput, "cmnd/a/POWER ON", "a/cmnd/power2 1", "cmnd/tasmotas/Power0 off", "cmnd/DVES_83BB10_fb/Dimmer 5",
			"cmnd/a/any/POWER ON", "cmnd/a/ShutterOpen1 ", "cmnd/a/Backlog Power1 ON; Delay 10; Backlog Power1 OFF;")
		s.require(asOption, "cmnd/a/Restart 1", "cmnd/a/Backlog0 Power ON; Password1 secret", `cmnd/a/Json {"power":1}`,
			`cmnd/a/ZbSend {"Device":"lamp","Send":{"Power":1}}`, "cmnd/a/"+strings.Repeat("x", 135)+"/Restart/POWER 1")
		s.require(asGuarded, "cmnd/a/ZbPermitJoin ", "cmnd/a/_zbbind {}", `cmnd/a/ZbSend {"Device":"door","Send":"0101!01"}`,
			`cmnd/a/ZbSend {"Device":"door","Send":"0101!01","send":{"Power":1}}`, `cmnd/a/ZbSend {"Device":"door","Write":{"0101/0023":1}}`,
			"cmnd/a/Backlog Power ON;BacklogZbPermitJoin 1", "cmnd/a/Backlog cmnd/a/ZbPermitJoin 1", `cmnd/a/Json {"ZbPermitJoin":1}`,
			"cmnd/a/Rule1 on Time#Minute do ZbPermitJoin 1 endon", "cmnd/a/"+strings.Repeat("x", 130)+"/ZbPermitJoin/POWER 1")
		s.require(asOption, `cmnd/a/ZbSend {"Device":"0x1234","Write":{"OccupiedHeatingSetpoint":21,"SystemMode":4}}`)
		s.require(asGuarded, `cmnd/a/ZbSend {"Device":"door","Write":{"OccupiedHeatingSetpoint":21,"0101/0023":1}}`,
			`cmnd/a/ZbSend {"Device":"door","Cluster":257,"Write":{"SystemMode":1}}`, `cmnd/a/ZbSend {"Device":"door","Write":{"TuyaTempTarget":1}}`,
			`cmnd/a/ZbSend {"Device":"door","Write":{"SystemMode":1},"Send":"0101!01"}`, `cmnd/a/ZbSend {"Device":"door","Write":"0101/0023"}`)
		s.require(asData, "cmnd/a/POWER ", "cmnd/a/Status 0", "cmnd/a/STATE ", "cmnd/a/ZbStatus2 ", "stat/a/POWER ON", "a/cmnd 1")
	})
}

func TestShellyCommandsInEveryForm(t *testing.T) {
	atSite(t, func(s *site) {
		s.require(asOutput, "shellies/a/relay/0/command on", "shellies/a/roller/0/command/pos 50", "a/b/command/switch:0 toggle",
			"a/command/cover:0 pos,50", `a/rpc {"method":"Switch.Set"}`, `a/events/rpc {"method":"switch.toggle"}`)
		s.require(asOption, "shellies/command update_fw", "shellies/a/thermostat/0/command/target_t 20", "a/command/cover:0 calibrate",
			`a/rpc {"method":"Script.Eval"}`, `a/rpc {"method":"HTTP.GET"}`, `a/rpc {method:"Switch.Set"}`,
			`a/rpc {"method":"Sys.SetConfig","method":"Shelly.GetStatus"}`)
		s.require(asData, "shellies/command announce", "a/command/switch:0 status_update", `a/rpc {"method":"Shelly.GetStatus"}`,
			`a/events/rpc {"method":"NotifyStatus"}`, `a/reply/rpc {"id":1,"result":{"method":"a"}}`, "robot/command/last stop")
	})
}

func TestAProfileKeepsTheRightOfItsPoint(t *testing.T) {
	atSite(t, func(s *site) {
		set, err := parsePattern("cmnd/POWER")
		s.must(err)
		s.cfg.Mapping = &Mapping{rules: []*rule{{prefix: []string{"+"}, layout: &layout{}, commands: []commandTopic{{set, model.RightOperate}}}}}
		s.require("operate operate operate", "a/cmnd/POWER ON")
		s.require(asOption, "a/cmnd/Restart 1")
	})
}

func FuzzRequest(f *testing.F) {
	for _, text := range slices.Concat(lockCommands, []string{"cmnd/a/Backlog a;;b", "shellies/command ", "/bridge/request/action ", "//set/ {"}) {
		f.Add(text)
	}
	g := NewGateway(GatewayConfig{Mapping: &Mapping{}, MaxDevices: 10, ProtectCommands: true})
	f.Fuzz(func(t *testing.T, text string) {
		topic, payload, _ := strings.Cut(text, " ")
		place, err := g.cfg.Mapping.Place(topic)
		if err != nil {
			return
		}
		g.targets.learn(topic, []byte(payload), g.cfg.MaxDevices)
		if request, is := g.Request(&Route{Topic: topic, Place: place}, []byte(payload)); is && len(request.Contexts) == 0 {
			t.Errorf("%q is a command for no context", text)
		}
	})
}
