package mqtt

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"banyan/model"
)

// SettingProtectCommands is the setting for GatewayConfig.ProtectCommands.
const SettingProtectCommands = "protect_commands"

// Request is a command that a client publishes for a device.
type Request struct {
	// Need is the right that it needs on each of Contexts, in addition to what its topic's Place needs.
	Need model.Right
	// Contexts are given by their segments below the broker. There is at least one.
	Contexts [][]string
	// Action says what it does, or is empty. It is never a whole payload, which may hold a secret.
	Action string
	// Guarded is set if it can affect a door lock.
	Guarded bool
}

// effect is what a message makes a device do. A higher effect needs at least the rights of a lower one.
type effect uint8

const (
	noEffect effect = iota // it is a report, or asks for one
	switchesOutput
	configuresDevice
	reachesLock // directly, or by reconfiguring a gateway
)

// intent is the meaning of a message to a particular firmware.
type intent struct {
	effect effect
	action string
	topics []string // of the contexts that it acts on; none stands for the message's own
}

// combine returns the intent with the higher effect. If the effects are equal, it merges the topics.
func (i intent) combine(other intent) intent {
	switch {
	case other.effect > i.effect:
		return other
	case other.effect == i.effect:
		i.topics = slices.Concat(i.topics, other.topics)
	}
	return i
}

// concernsFirmware reports whether a topic with this level can be a command, or can describe a gateway.
func concernsFirmware(level string) bool {
	return slices.Contains([]string{commandLevel, "cmnd", "command", "rpc"}, level) || strings.EqualFold(level, "bridge")
}

// Request reports whether a message is a command, and which right it needs. The answer depends on the
// payload and on what gateways have announced, so it must not be cached.
func (g *Gateway) Request(r *Route, payload []byte) (_ Request, isCommand bool) {
	p := &r.Place
	if !p.concernsFirmware && !p.profileCommand {
		return Request{}, false
	}

	levels := strings.Split(r.Topic, "/")
	in := g.zigbeeIntent(levels, payload).combine(tasmotaIntent(levels, payload)).combine(shellyIntent(levels, payload))
	request := Request{Need: p.Need, Action: in.action, Guarded: in.effect == reachesLock}
	isOperable := in.effect == switchesOutput && g.cfg.OperateOutputs
	switch {
	case request.Guarded:
		request.Need = model.RightConfigure
		request.Contexts = g.contextsOf(in.topics)
	case p.profileCommand: // its point has the right
	case in.effect == noEffect, p.profileData:
		return Request{}, false
	case g.cfg.ProtectCommands && !isOperable:
		request.Need = model.RightConfigure
		request.Contexts = g.contextsOf(in.topics)
	}

	if request.Contexts == nil {
		request.Contexts = [][]string{p.Segments}
	}
	return request, true
}

func (g *Gateway) contextsOf(topics []string) (contexts [][]string) {
	for _, topic := range topics {
		if place, err := g.cfg.Mapping.Place(topic); err == nil {
			contexts = append(contexts, place.Segments)
		}
	}
	return contexts
}

// membersOf returns the members of a JSON object by their names in lower case, and nil for anything else.
// It also refuses a name that is given twice, since firmwares differ in which of the two they obey.
func membersOf(payload []byte) map[string]json.RawMessage {
	decoder := json.NewDecoder(bytes.NewReader(payload))
	first, err := decoder.Token()
	if err != nil || first != json.Delim('{') || !json.Valid(payload) {
		return nil
	}

	members := map[string]json.RawMessage{}
	for decoder.More() {
		key, _ := decoder.Token() // the payload is valid
		name, _ := key.(string)
		name = strings.ToLower(name)
		var value json.RawMessage
		if decoder.Decode(&value) != nil || members[name] != nil {
			return nil
		}
		members[name] = value
	}
	return members
}

// wordOf returns a JSON string, or else the payload itself, in lower case.
func wordOf(payload []byte) string {
	var text string
	if json.Unmarshal(payload, &text) != nil {
		text = string(payload)
	}
	return strings.ToLower(strings.TrimSpace(text))
}
