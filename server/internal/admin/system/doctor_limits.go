package system

import (
	"banyan/access"
	"banyan/internal/doctor"
	"banyan/server/internal/core/config"
)

// CeilingsFound checks how close the node is to its resource limits. Only a caller who sees the
// node's totals learns the numbers.
func (n *System) CeilingsFound(by access.Principal) []doctor.Finding {
	contexts, _ := n.Tree.Count()
	seesTotals := n.seesTotals(by)
	var found []doctor.Finding
	for _, resource := range []struct {
		what       string
		have, most int
	}{
		{"contexts", contexts, n.Options.Ceilings.Contexts}, {"devices", n.Devices.Count(), n.Options.Ceilings.Devices},
		{"connections", n.Doors[config.DoorAPI].Stats().Inside, n.Options.Ceilings.Connections},
	} {
		hint := "raise limits: " + resource.what + " in the configuration file"
		switch isNear := resource.have > resource.most/10*9; {
		case resource.have >= resource.most:
			found = append(found, doctor.Found("limits", doctor.Failed, hint+" and restart the node", "the limit of %d %s is reached", resource.most, resource.what))
		case isNear && !seesTotals:
			found = append(found, doctor.Found("limits", doctor.Warning, hint+" before the limit is reached", "the limit of %d %s is nearly reached", resource.most, resource.what))
		case isNear:
			found = append(found, doctor.Found("limits", doctor.Warning, hint+" before the limit is reached", "%d of %d %s are in use", resource.have, resource.most, resource.what))
		}
	}
	if len(found) == 0 && !seesTotals {
		return []doctor.Finding{doctor.Good("limits", "none is nearly reached")}
	}
	if len(found) == 0 {
		found = append(found, doctor.Good("limits", "%d of %d contexts, %d connections of %d", contexts, n.Options.Ceilings.Contexts, n.Doors[config.DoorAPI].Stats().Inside, n.Options.Ceilings.Connections))
	}
	return found
}
