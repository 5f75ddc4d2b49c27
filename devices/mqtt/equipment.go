package mqtt

import (
	"slices"
	"strings"
)

// The kinds of the contexts that hold the values of MQTT devices, below a broker or an mqtt device.
const (
	KindDiscovered = Kind + ".discovered" // a topic without a profile, or one of its series
	KindProfiled   = Kind + ".device"     // a device with a profile
	KindSparkplug  = Kind + ".sparkplug"  // an edge node, one of its devices, or a further page of their metrics
)

// KindRemoved is the kind of the context that remains after a user has removed a device at its
// gateway. It has no variables.
const KindRemoved = Kind + ".removed"

// KindRenamed is the kind of the old name of a device that a user has renamed at its gateway. Its values stay
// stale, and no alert watches them.
const KindRenamed = Kind + ".renamed"

// announcements are the prefixes of the topics on which devices describe themselves.
var announcements = []string{"tasmota/discovery/", "shellies/announce/"}

// bridgeTopics are the levels that Zigbee2MQTT has below bridge.
var bridgeTopics = []string{"state", "info", "devices", "groups", "logging", "extensions", "definitions", "converters", "event", "health", "request", "response"}

// DeviceOfTopic returns the context of the device to which a discovered topic belongs, as segments
// below the broker. That is the topic's own context, unless the topic matches a known firmware or is
// an availability topic. It returns nil for a command or an announcement.
func DeviceOfTopic(levels []string) []string {
	topic := strings.Join(levels, "/") + "/"
	isAnnouncement := slices.ContainsFunc(announcements, func(prefix string) bool { return strings.HasPrefix(topic, prefix) }) ||
		strings.HasPrefix(topic, "homeassistant/") && strings.HasSuffix(topic, "/config/")
	if len(levels) == 0 || isAnnouncement || isRequest(levels) {
		return nil
	}

	_, device := firmwareOf(levels)
	bridge := slices.Index(levels[:len(levels)-1], "bridge")
	switch scope := availabilityOf(levels).scope; {
	case device != nil:
	case bridge > 0 && slices.Contains(bridgeTopics, levels[bridge+1]):
		device = levels[:bridge+1]
	case scope != nil:
		device = scope[1:]
	default:
		device = levels
	}
	return segmentsOf(topicsFolder, device)
}

// VariableOnline says whether the client of a context is connected. It is not part of a payload.
const VariableOnline = "online"
