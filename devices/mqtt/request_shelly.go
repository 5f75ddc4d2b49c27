package mqtt

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

var (
	// shellyReports are the methods of notifications and queries. HTTP.GET is neither: it can call the device.
	shellyReports = regexp.MustCompile(`^(notify\w+|\w+\.(get\w+|list\w*|checkforupdate))$`)
	// shellySwitches are the methods that set outputs.
	shellySwitches = regexp.MustCompile(`^((switch|light|rgbw?|cct)\.(set|toggle)|cover\.(open|close|stop|gotoposition))$`)

	// shellyOutputs are the components that are outputs, in all generations.
	shellyOutputs = []string{"relay", "roller", "white", "color", "switch", "light", "cover", "rgb", "rgbw", "cct"}
	shellyQueries = []string{"announce", "update", "status_update"}
)

// shellyIntent reads PREFIX/rpc, PREFIX/command/COMPONENT:ID, and the first generation's topics below
// shellies with a level command. Those that end in set are commands for any device.
func shellyIntent(levels []string, payload []byte) intent {
	last := len(levels) - 1
	verb := slices.Index(levels, "command")
	var component string
	switch {
	case last < 1:
		return intent{}
	case levels[last] == "rpc":
		return shellyCallIntent(payload)
	case levels[last-1] == "command" && strings.Contains(levels[last], ":"):
		component, _, _ = strings.Cut(levels[last], ":")
	case levels[0] == "shellies" && verb > 0:
		component = levels[max(0, verb-2)] // as in relay/0/command
	default:
		return intent{}
	}

	switch word := wordOf(payload); {
	case slices.Contains(shellyQueries, word):
		return intent{}
	case slices.Contains(shellyOutputs, component) && word != "calibrate" && word != "rc":
		return intent{effect: switchesOutput, action: word}
	}
	return intent{effect: configuresDevice}
}

// shellyCallIntent reads an RPC frame. A device publishes its replies and notifications on such topics too.
func shellyCallIntent(payload []byte) intent {
	members := membersOf(payload)
	method := wordOf(members["method"])
	switch {
	case members == nil && bytes.HasPrefix(bytes.TrimSpace(payload), []byte("{")): // the device may be more lenient
		return intent{effect: configuresDevice}
	case method == "", shellyReports.MatchString(method):
		return intent{}
	case shellySwitches.MatchString(method):
		return intent{effect: switchesOutput, action: method}
	}
	return intent{effect: configuresDevice, action: method}
}
