package system

import (
	"banyan/internal/doctor"
	"banyan/server/internal/core/config"
)

// CeilingsFound checks how close the node is to its resource limits.
func (n *System) CeilingsFound() []doctor.Finding {
	contexts, _ := n.Tree.Count()
	var found []doctor.Finding
	for _, resource := range []struct {
		what       string
		have, most int
	}{
		{"contexts", contexts, n.Options.Ceilings.Contexts}, {"devices", n.Devices.Count(), n.Options.Ceilings.Devices},
		{"connections", n.Doors[config.DoorAPI].Stats().Inside, n.Options.Ceilings.Connections},
	} {
		switch {
		case resource.have >= resource.most:
			found = append(found, doctor.Found("limits", doctor.Failed, "raise limits: "+resource.what+" in the configuration file and restart the node", "the limit of %d %s is reached", resource.have, resource.what))
		case resource.have > resource.most/10*9:
			found = append(found, doctor.Found("limits", doctor.Warning, "raise limits: "+resource.what+" in the configuration file before the limit is reached", "%d of %d %s are in use", resource.have, resource.most, resource.what))
		}
	}
	if len(found) == 0 {
		found = append(found, doctor.Good("limits", "%d of %d contexts, %d connections of %d", contexts, n.Options.Ceilings.Contexts, n.Doors[config.DoorAPI].Stats().Inside, n.Options.Ceilings.Connections))
	}
	return found
}
