package mqtt

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// The topics that Zigbee2MQTT obeys are those of its extensions publish, bridge, bind, groups, configure,
// otaUpdate and externalJS. Its first major version also has older requests, directly below bridge.
var (
	// bridgeRequest is not anchored, because Zigbee2MQTT finds some requests anywhere in a topic.
	bridgeRequest = regexp.MustCompile(`(?is)/bridge/((?:request|config|bind|unbind|group|ota_update)/.*|configure)$`)
	// knownRequest is recognized even before its gateway has connected, since it may be retained.
	knownRequest = regexp.MustCompile(
		`(?i)^request/(device/|group/|touchlink/|install_code/|extension/|converter/|config/|(permit_join|restart|backup|options|action)$)`)
)

// bridgeQueries change nothing. The gateway itself publishes config/devices.
var bridgeQueries = []string{
	"request/health_check", "request/coordinator_check", "request/networkmap", "request/device/reporting/read",
	"request/device/ota_update/check", "request/device/generate_external_definition",
	"config/devices", "config/devices/get", "config/groups", "ota_update/check",
}

// zigbeeIntent returns the meaning of a message to every Zigbee2MQTT gateway that would receive it.
func (g *Gateway) zigbeeIntent(levels []string, payload []byte) (in intent) {
	topic := strings.Join(levels, "/")
	bases := g.targets.basesOf(topic)
	for _, base := range bases {
		in = in.combine(bridgeIntent(base, topic))
		if c, is := zigbeeCommandOf(levels, strings.Count(base, "/")+1, payload); is {
			in = in.combine(g.commandIntent(&c))
		}
	}
	if len(bases) > 0 {
		return in
	}

	// Without a known gateway, these topics may be the data of any other program.
	if at := bridgeRequest.FindStringSubmatch(topic); at != nil && knownRequest.MatchString(at[1]) {
		return bridgeIntent(strings.TrimSuffix(topic, at[0]), topic)
	}
	if c, is := zigbeeCommandOf(levels, 1, payload); is && c.movesLock() {
		return intent{reachesLock, c.action(), []string{c.target}} // a gateway may listen without having announced itself
	}
	if last := len(levels) - 1; last > 0 && levels[last] == commandLevel {
		in.effect = configuresDevice
	}
	return in
}

func bridgeIntent(base, topic string) intent {
	at := bridgeRequest.FindStringSubmatch(topic[len(base):])
	if at == nil || slices.Contains(bridgeQueries, at[1]) {
		return intent{}
	}

	in := intent{effect: reachesLock, topics: []string{topic}}
	if base+at[0] != topic { // rights on a device's topics are no rights on its gateway
		in.topics = append(in.topics, base+"/bridge/request")
	}
	return in
}

// zigbeeCommand is a message to BASE/TARGET[/ENDPOINT]/set[/ATTRIBUTE].
type zigbeeCommand struct {
	target     string // the topic before set
	attributes map[string]json.RawMessage
}

// zigbeeCommandOf parses a command. baseLevels is the number of levels in the gateway's base topic. The
// target ends at the first level that is get or set.
func zigbeeCommandOf(levels []string, baseLevels int, payload []byte) (c zigbeeCommand, is bool) {
	verb := baseLevels + 1
	for verb < len(levels) && levels[verb] != commandLevel && levels[verb] != "get" {
		verb++
	}
	if verb >= len(levels) || levels[verb] != commandLevel {
		return c, false
	}

	c.target = strings.Join(levels[:verb], "/")
	if attribute := strings.Join(levels[verb+1:], "/"); attribute != "" {
		c.attributes = map[string]json.RawMessage{attribute: payload}
	} else if c.attributes = membersOf(payload); c.attributes == nil {
		c.attributes = map[string]json.RawMessage{"state": payload}
	}
	return c, true
}

// all reports whether a test holds for each attribute, with its value in lower case.
func (c *zigbeeCommand) all(holds func(attribute, word string) bool) bool {
	for attribute, value := range c.attributes {
		if !holds(attribute, wordOf(value)) {
			return false
		}
	}
	return true
}

// isState allows for the name of an endpoint, as in state_left.
func isState(attribute string) bool {
	return attribute == "state" || strings.HasPrefix(attribute, "state_")
}

var (
	lockStates   = []string{"lock", "unlock"}
	outputStates = []string{"on", "off", "open", "close", "stop"} // a lock obeys toggle too
)

func (c *zigbeeCommand) movesLock() bool {
	return !c.all(func(attribute, word string) bool { return !isState(attribute) || !slices.Contains(lockStates, word) })
}

// meansNothingToLock reports whether an attribute can affect only an output, and never a lock.
func meansNothingToLock(attribute, word string) bool {
	if isState(attribute) {
		return slices.Contains(outputStates, word)
	}
	for _, names := range zigbeeOutputs {
		if slices.Contains(names, attribute) {
			return true
		}
	}
	return attribute == "color"
}

func (c *zigbeeCommand) action() string {
	word := wordOf(c.attributes["state"])
	if word == "toggle" || slices.Contains(lockStates, word) || slices.Contains(outputStates, word) {
		return word
	}
	return ""
}

func (g *Gateway) commandIntent(c *zigbeeCommand) intent {
	found := g.targets.resolve(c.target)
	in := intent{configuresDevice, c.action(), append([]string{c.target}, found.locks...)}
	device := g.zigbee.device(found.device)
	isOutput := func(attribute, _ string) bool {
		isColor := attribute == "color" && device.controls("brightness")
		return isColor || device.controls(attribute) || device.controls(attribute+"_"+found.endpoint)
	}

	switch {
	case found.locks != nil, c.movesLock():
		in.effect = reachesLock
	case found.doubtful && !c.all(meansNothingToLock):
		in.effect = reachesLock
	case device != nil && c.all(isOutput):
		in.effect = switchesOutput
	}
	return in
}

// mayMoveLock reports whether a command that is meant for an output could move a lock. This can happen if
// a forged device list declares the lock as an output.
func (g *Gateway) mayMoveLock(m *outgoing) bool {
	return slices.ContainsFunc(g.targets.basesOf(m.topic), func(base string) bool {
		c, is := zigbeeCommandOf(strings.Split(m.topic, "/"), strings.Count(base, "/")+1, m.payload)
		return is && g.commandIntent(&c).effect == reachesLock && !c.all(meansNothingToLock)
	})
}
