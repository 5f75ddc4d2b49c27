package mutenodes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

// gatherFor is how long the first start after an upgrade waits for the links, to report the sites together.
const gatherFor = 30 * time.Second

// summarize makes one alert, about this node, stand for all sites that are known now.
func summarize(sites map[model.Path]*site) {
	if len(sites) < 2 {
		return
	}

	summary := &site{}
	for _, path := range slices.SortedFunc(maps.Keys(sites), model.Path.Compare) {
		sites[path].summary = summary
		summary.members = append(summary.members, path)
		summary.names = append(summary.names, sites[path].Name)
		if sites[path].last.After(summary.last) {
			summary.last = sites[path].last
		}
	}
	summary.Name = fmt.Sprintf("%d sites", len(sites))
	sites[controller.SystemPath] = summary
}

// stillMute keeps the alert of a site, or its summary, from clearing.
func (s *site) stillMute(now time.Time) {
	s.last = now
	if s.summary != nil {
		s.summary.last = now
	}
}

func (s *site) description() string {
	if len(s.names) == 0 {
		return description
	}
	return "Faults there raise no alert while their disks are full or hang. Run banyan doctor at each: " + strings.Join(s.names, ", ") + "."
}
