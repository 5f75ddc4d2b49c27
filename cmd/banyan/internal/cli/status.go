package cli

import (
	"cmp"
	"fmt"
	"strings"

	"banyan/proto/apiv1"
)

// StatusText is like "down (3 down, 12 unknown, 1 alert)".
func StatusText(status string, down, unknown, alerts int32) string {
	var counts []string
	for _, c := range []struct {
		n          int32
		one, other string
	}{{down, "down", ""}, {unknown, "unknown", ""}, {alerts, "alert", "alerts"}} {
		if c.n == 1 {
			counts = append(counts, "1 "+c.one)
		} else if c.n > 1 {
			counts = append(counts, fmt.Sprint(c.n, " ", cmp.Or(c.other, c.one)))
		}
	}
	if len(counts) == 0 {
		return status
	}
	return status + " (" + strings.Join(counts, ", ") + ")"
}

// EntryStatus leaves out the count of devices where it would only count the entry itself.
func EntryStatus(e *apiv1.Entry) string {
	if e.GetStatus() == "ok" && e.GetAlertsLeftOut() {
		return "ok (alerts left out)"
	}
	if e.GetStatusCause() == e.GetPath() && e.GetDown()+e.GetUnknown() <= 1 {
		return StatusText(e.GetStatus(), 0, 0, e.GetAlerts())
	}
	return StatusText(e.GetStatus(), e.GetDown(), e.GetUnknown(), e.GetAlerts())
}
