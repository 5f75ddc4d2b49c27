package lifecycle

import "strings"

// DrillPrefix begins the ID of a drill: a test alert that only routes act on. The mark is in the ID
// because every copy of an alert has that, also one that comes back from another system.
const DrillPrefix = "drill-"

// DrillOver is the reason with which a drill ends by itself.
const DrillOver = "the drill is over"

// IsDrill reports whether an ID is that of a drill.
func IsDrill(id string) bool { return strings.HasPrefix(id, DrillPrefix) }

// LabelCutOff marks a drill that simulates its node being disconnected from the tiers above.
const LabelCutOff = "cut_off"

// IsCutOffDrill reports whether an alert is such a drill.
func IsCutOffDrill(id string, labels map[string]string) bool {
	return IsDrill(id) && labels[LabelCutOff] != ""
}
