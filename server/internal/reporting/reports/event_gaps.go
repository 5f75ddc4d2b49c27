package reports

import (
	"fmt"
	"slices"
	"time"

	"banyan/proto/apiv1"
)

var causesOfLoss = map[string]string{"restore": "it was restored from a backup", "files": "event files are missing or damaged"}

// addEventGaps warns of the times in the period from which a node has lost its whole event log.
func (r *run) addEventGaps(gaps []*apiv1.EventGap) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, g := range gaps {
		from, _ := time.Parse(time.RFC3339, g.GetFrom()) // zero for the beginning of the log
		until, _ := time.Parse(time.RFC3339, g.GetUntil())
		cause := causesOfLoss[g.GetReason()]
		if g.GetReceiver() || cause == "" || !from.Before(r.period.Until) {
			continue
		}
		if from.Before(r.period.From) {
			from = r.period.From
		}

		zone := r.period.From.Location()
		text := fmt.Sprintf("Node %s has lost its record of alerts from %s to %s: %s.", g.GetNode(), from.In(zone).Format(time.DateTime), until.In(zone).Format(time.DateTime), cause)
		if !slices.Contains(r.doc.Warnings, text) {
			r.doc.Warnings = append(r.doc.Warnings, text)
		}
	}
}
