package mqtt

import (
	"fmt"
	"testing"
	"time"
)

func TestSlowShutterIsStillMoving(t *testing.T) {
	tasmota := func(topic string, position, direction, target int) string {
		return fmt.Sprintf(`%s {"Shutter2":{"Position":%d,"Direction":%d,"Target":%d}}`, topic, position, direction, target)
	}
	result := func(position, direction, target int) string {
		return tasmota("stat/a/RESULT", position, direction, target)
	}
	cover := func(status string) string { return `b/events/rpc {"params":{"cover:1":{` + status + `}}}` }
	const roller = "shellies/c/roller/0"
	const blinds = `z/bridge/devices [{"friendly_name":"blind","definition":{"exposes":[
{"type":"cover","features":[{"type":"numeric","name":"position","property":"position","access":7}]}]}}]`
	const sensor, first, zigbee = "tele/a/SENSOR:Shutter2.Position", roller + "/pos:value", "z/blind:position"
	status := "b/status/" + segmentOf("cover:1") + ":current_pos"
	type bySecond = map[int]string

	for name, c := range map[string]struct {
		address string
		reports bySecond
		want    string
	}{
		"Tasmota arrives":          {sensor, bySecond{1: result(11, 1, 80), 230: result(80, 0, 80)}, "=> confirmed"},
		"Tasmota is inverted":      {sensor, bySecond{1: result(11, -1, 79), 60: result(80, 0, 80)}, "=> confirmed"},
		"Tasmota is stopped":       {sensor, bySecond{1: result(11, 1, 80), 60: result(44, 0, 44)}, "not followed: the device shows 44; it is not moving"},
		"Tasmota passes by":        {sensor, bySecond{1: result(80, 1, 95)}, "not followed: the device shows 80; it is moving to 95 instead"},
		"Tasmota never stops":      {sensor, bySecond{1: result(11, 1, 80)}, "unknown: the device shows 11; it is still moving ["},
		"Tasmota goes offline":     {sensor, bySecond{1: result(11, 1, 80), 40: "tele/a/LWT Offline"}, "unknown: the device is offline"},
		"Shelly arrives":           {status, bySecond{1: cover(`"state":"opening","target_pos":80`), 300: cover(`"state":"stopped","current_pos":80`)}, "=> confirmed"},
		"Shelly is at its end":     {status, bySecond{1: cover(`"state":"open","current_pos":100`)}, "not followed"},
		"Shelly is redirected":     {status, bySecond{1: cover(`"state":"opening","target_pos":80`), 40: cover(`"target_pos":99,"current_pos":30`)}, "moving to 99 instead"},
		"Shelly forgets a target":  {status, bySecond{1: cover(`"state":"stopped","target_pos":5`), 2: cover(`"state":"opening"`)}, "still moving"},
		"first Shelly arrives":     {first, bySecond{1: roller + " open", 2: roller + "/pos 10", 90: roller + " stop", 92: roller + "/pos 80"}, "=> confirmed"},
		"first Shelly stops short": {first, bySecond{1: roller + " open", 90: roller + " stop", 92: roller + "/pos 70"}, "not followed"},
		"Zigbee comes nearer":      {zigbee, bySecond{20: `z/blind {"position":50}`, 28: `z/blind {"position":70}`, 36: `z/blind {"position":80}`}, "=> confirmed"},
		"Zigbee stands":            {zigbee, bySecond{20: `z/blind {"position":50}`, 28: `z/blind {"position":50}`, 37: `z/blind {"position":80}`}, "not followed"},
	} {
		t.Run(name, func(t *testing.T) {
			atSite(t, func(s *site) {
				p := s.connect("a", "").says(tasmota("tele/a/SENSOR", 10, 0, 10), `b/status/cover:1 {"current_pos":10}`,
					roller+"/pos 10", blinds, infoOf(`"device_options":{"optimistic":false}`), `z/blind {"position":10}`)
				for second, report := range c.reports {
					defer time.AfterFunc(time.Duration(second)*time.Second, p.answers(report)).Stop()
				}
				s.set(c.address, "80", c.want)
			})
		})
	}
}
