package mqtt

import (
	"regexp"
	"slices"
	"strings"
)

// maxTasmotaTopic is the length at which Tasmota truncates a topic. In a longer topic, another level may
// become the command.
const maxTasmotaTopic = 150

var (
	// tasmotaOutputs are the commands that setting a variable can send, without their numbers.
	tasmotaOutputs = []string{"power", "dimmer", "ct", "color", "hsbcolor", "white", "channel", "pwm", "fanspeed", "shutterposition"}
	// tasmotaMoves are outputs too, but act without a value.
	tasmotaMoves   = []string{"shutteropen", "shutterclose", "shutterstop"}
	tasmotaQueries = []string{"status", "state", "zbstatus", "zbinfo", "zbping"}

	// tasmotaStep matches one step of a Backlog. The step may repeat the word "backlog", and may have a
	// topic before its command.
	tasmotaStep = regexp.MustCompile(`(?s)^\s*(?:backlog\s*)*(?:\w*/)*(\w*)(.*)$`)
	// zigbeeBridgeCommand finds a command for Tasmota's Zigbee gateway, also within a rule or a script.
	zigbeeBridgeCommand = regexp.MustCompile(`(\b|_|backlog)zb[a-z]`)
)

// tasmotaIntent reads a topic with the prefix cmnd, which may be that of a device, that of a group or the
// fallback topic. The last level is the command, in any case.
func tasmotaIntent(levels []string, payload []byte) intent {
	last := len(levels) - 1
	if !slices.Contains(levels[:last], "cmnd") {
		return intent{}
	}

	name := strings.ToLower(levels[last])
	value := strings.ToLower(strings.TrimSpace(string(payload)))
	if topic := strings.Join(levels, "/"); len(topic) > maxTasmotaTopic {
		return intent{effect: max(configuresDevice, tasmotaEffect(strings.ToLower(topic), value))}
	}
	if withoutNumber(name) != "backlog" {
		in := intent{effect: tasmotaEffect(name, value)}
		if in.effect == switchesOutput {
			in.action = value
		}
		return in
	}

	in := intent{effect: switchesOutput} // an empty one stops the steps that are waiting
	for step := range strings.SplitSeq(value, ";") {
		parts := tasmotaStep.FindStringSubmatch(step)
		if parts[1] != "delay" && strings.TrimSpace(step) != "" {
			in.effect = max(in.effect, tasmotaEffect(parts[1], strings.TrimSpace(parts[2])))
		}
	}
	return in
}

// tasmotaEffect takes a command and its value in lower case.
func tasmotaEffect(name, value string) effect {
	name = withoutNumber(name)
	isOutput := slices.Contains(tasmotaOutputs, name)
	switch {
	case slices.Contains(tasmotaQueries, name), isOutput && value == "": // a device sends the latter when it connects
		return noEffect
	case isOutput, slices.Contains(tasmotaMoves, name):
		return switchesOutput
	case name == "zbsend" && cannotAffectLocks([]byte(value)):
		return configuresDevice
	case zigbeeBridgeCommand.MatchString(name + " " + value):
		return reachesLock
	}
	return configuresDevice
}

var (
	// zigbeeBridgeOutputs are what ZbSend can send to lights, relays and covers.
	zigbeeBridgeOutputs = regexp.MustCompile(`^(power|dimmer\w*|color\w*|ct|hue\w*|sat|rgb|shutter\w*)$`)
	// thermostatAttributes are in the standard cluster of thermostats. Tuya's are not: its locks share their cluster.
	thermostatAttributes = regexp.MustCompile(
		`^((un)?occupied(heating|cooling)setpoint|(min|max)(heat|cool)setpointlimit|systemmode|localtemperaturecalibration)$`)
)

// cannotAffectLocks reports whether the value of ZbSend only reads, or only sets outputs and thermostats
// by name.
func cannotAffectLocks(value []byte) bool {
	members := membersOf(value)
	for name := range members {
		if !slices.Contains([]string{"device", "group", "endpoint", "read", "send", "write"}, name) {
			return false
		}
	}
	return members != nil && namesOnly(members["send"], zigbeeBridgeOutputs) && namesOnly(members["write"], thermostatAttributes)
}

// namesOnly reports whether a value is absent, or an object whose names all match.
func namesOnly(value []byte, allowed *regexp.Regexp) bool {
	members := membersOf(value)
	for name := range members {
		if !allowed.MatchString(name) {
			return false
		}
	}
	return members != nil || value == nil
}
