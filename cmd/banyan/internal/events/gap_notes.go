package events

import (
	"cmp"
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
)

// maxNotedGaps is how many gaps are listed below a table.
const maxNotedGaps = 5

// gapJSON is a time from which events are missing, or may be.
type gapJSON struct {
	Node     string `json:"node"`
	Path     string `json:"path"`
	Receiver bool   `json:"receiver,omitempty"`
	From     string `json:"from,omitempty"`
	Until    string `json:"until"`
	Reason   string `json:"reason"`
}

// withGaps adds those of an answer that a list lacks. A gap that has not ended is longer on each page.
func withGaps(list []gapJSON, more []*apiv1.EventGap) []gapJSON {
	for _, g := range more {
		form := gapJSON{g.GetNode(), g.GetPath(), g.GetReceiver(), g.GetFrom(), g.GetUntil(), g.GetReason()}
		isSame := func(known gapJSON) bool {
			if known.Reason == "not-listening" {
				known.Until = form.Until
			}
			return known == form
		}
		if at := slices.IndexFunc(list, isSame); at >= 0 {
			list[at] = form
		} else {
			list = append(list, form)
		}
	}
	return list
}

var gapCauses = map[string]string{
	"files": "its event files are missing or damaged", "restore": "it was restored from a backup", "restart": "it was stopped",
	"crash": "it crashed or lost power", "failover": "its leader changed", "not-listening": "the receiver could not listen",
}

func noteOutages(c *cli.Invocation, gaps []gapJSON) {
	for _, g := range gaps[:min(len(gaps), maxNotedGaps)] {
		when := "before " + cli.WholeSeconds(g.Until)
		if g.From != "" {
			when = "from " + cli.WholeSeconds(g.From) + " to " + cli.WholeSeconds(g.Until)
		}
		cause := cmp.Or(gapCauses[g.Reason], g.Reason)
		switch {
		case g.Reason == "clock":
			c.Note("%s may have stored its events %s with other times: its clock jumped afterwards.", g.Node, when)
		case g.Reason == "late":
			c.Note("The correlated events of %s %s may be wrong: it could not count events that arrived late.", g.Path, when)
		case g.Receiver:
			c.Note("%s may have missed what was sent to %s %s: %s.", g.Node, g.Path, when, cause)
		default:
			c.Note("%s has lost its events %s: %s.", g.Node, when, cause)
		}
	}
	if len(gaps) > maxNotedGaps {
		c.Note("There are %d more gaps: --json lists them.", len(gaps)-maxNotedGaps)
	}
}
