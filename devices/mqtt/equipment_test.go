package mqtt

import (
	"strings"
	"testing"
)

func TestTopicsBelongToTheirDevice(t *testing.T) {
	for want, topics := range map[string][]string{
		"topics/freezer":       {"freezer", "freezer/availability", "freezer/status"},
		"topics/tele/plug":     {"tele/plug/SENSOR", "tele/plug/LWT", "stat/plug/RESULT"},
		"topics/shellies/ht-1": {"shellies/ht-1/sensor/temperature", "shellies/ht-1/online"},
		"topics/pro4":          {"pro4/status/switch:0", "pro4/events/rpc", "pro4/online"},
		"topics/z/bridge":      {"z/bridge/state", "z/bridge/response/device/rename"},
		"topics/bridge/pier":   {"bridge/pier"},
		"topics/a/bridge/pier": {"a/bridge/pier"},
		"":                     {"cmnd/plug/POWER", "z/lamp/get", "pro4/rpc", "homeassistant/sensor/x/config", "tasmota/discovery/A4/config", "shellies/announce"},
	} {
		for _, topic := range topics {
			if got := strings.Join(DeviceOfTopic(strings.Split(topic, "/")), "/"); got != want {
				t.Errorf("%s belongs to %q, want %q", topic, got, want)
			}
		}
	}
}
