package reports

import (
	"slices"

	"banyan/server/internal/reporting/reports/document"
)

// Limits of the outages that a report lists: of each device, and of all together.
const (
	maxOutagesEach = 1000
	maxOutages     = 50_000
)

// outagesEach returns how many outages are listed for each of so many devices.
func (r *run) outagesEach(devices int) int {
	if !r.outages {
		return 0
	}
	return max(1, min(maxOutagesEach, maxOutages/max(1, devices)))
}

// listOutages adds the table of outages, with the newest of each device first.
func (r *run) listOutages(uptimes []observer) {
	t := r.addTable("Outages", textColumn("path"), textColumn("from"), textColumn("until"), numberColumn("down", ""))
	zone := r.period.From.Location()
	var cut []string
	for i := range uptimes {
		u := &uptimes[i]
		for _, outage := range slices.Backward(u.Latest) {
			var until any
			if outage.Ended {
				until = outage.Until.In(zone)
			}
			t.Add(!outage.Ended, u.name(), outage.From.In(zone), until, outage.Down)
		}
		if u.Outages > int64(len(u.Latest)) {
			cut = append(cut, u.name())
		}
	}

	if len(cut) > 0 {
		r.doc.Warn("Only the latest %d outages are listed: %s.", r.outagesEach(len(uptimes)), document.Some(cut))
	}
}
