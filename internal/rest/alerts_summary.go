package rest

import "banyan/proto/apiv1"

// AlertExpiry reports that a node has deleted its events from before a certain time.
type AlertExpiry struct {
	Node   string `json:"node" example:"berlin" doc:"The name of the node."`
	Before string `json:"before" doc:"Its transitions from before this time may be missing."`
}

// AlertSummary is what happened to alerts in a period, and what is still open.
type AlertSummary struct {
	Total  AlertCounts       `json:"total" doc:"The counts of all nodes together."`
	Nodes  []AlertCounts     `json:"nodes" nullable:"false" doc:"The counts of each node that has any, by name."`
	Alerts []AlertOccurrence `json:"alerts" nullable:"false" doc:"Newest first: by the time of closing for list=closed, else of raising."`
	Listed int64             `json:"listed" doc:"How many alerts all pages have."`
	Next   string            `json:"next,omitempty" doc:"Pass it as after for the next page."`
}

// AlertCounts are numbers of alerts. An alert counts at most once in each.
type AlertCounts struct {
	Node              string `json:"node,omitempty" example:"berlin" doc:"The owner; absent in the total."`
	Raised            int64  `json:"raised" doc:"Raised in the period."`
	Cleared           int64  `json:"cleared" doc:"Cleared in the period."`
	Withdrawn         int64  `json:"withdrawn" doc:"Ended in the period without having cleared."`
	Shelved           int64  `json:"shelved" doc:"Shelved by a user in the period. Maintenance does not count."`
	Closed            int64  `json:"closed" doc:"Closed in the period."`
	Open              int64  `json:"open" doc:"Raised before the end of the period, and open now."`
	OpenShelved       int64  `json:"open_shelved" doc:"Of those, shelved now."`
	OpenInMaintenance int64  `json:"open_in_maintenance" doc:"Of those, in maintenance now."`
}

// AlertOccurrence is an alert in a summary.
type AlertOccurrence struct {
	Alert       Alert    `json:"alert" doc:"Its latest known state. The severity is empty if retention has deleted the event that raised it."`
	State       string   `json:"state" example:"closed" doc:"open, closed, or unknown if this node neither lists it nor finds its end."`
	ClosedAt    string   `json:"closed_at,omitempty" doc:"When it was closed."`
	Transitions []string `json:"transitions" nullable:"false" doc:"Those in the period: raised, cleared, withdrawn, shelved, closed."`
}

// AlertOccurrenceOf converts an alert in a summary.
func AlertOccurrenceOf(m *apiv1.AlertOccurrence) AlertOccurrence {
	return AlertOccurrence{AlertOf(m.GetAlert()), m.GetState(), m.GetClosedAt(), append([]string{}, m.GetTransitions()...)}
}

func alertSummaryOf(m *apiv1.AlertSummary) *AlertSummary {
	if m == nil {
		return nil
	}
	counts := func(c *apiv1.AlertCounts) AlertCounts {
		return AlertCounts{
			c.GetNode(), c.GetRaised(), c.GetCleared(), c.GetWithdrawn(), c.GetShelved(), c.GetClosed(), c.GetOpen(), c.GetOpenShelved(), c.GetOpenInMaintenance(),
		}
	}
	s := &AlertSummary{Total: counts(m.GetTotal()), Nodes: []AlertCounts{}, Alerts: []AlertOccurrence{}, Listed: m.GetListed(), Next: m.GetNext()}
	for _, c := range m.GetNodes() {
		s.Nodes = append(s.Nodes, counts(c))
	}
	for _, o := range m.GetAlerts() {
		s.Alerts = append(s.Alerts, AlertOccurrenceOf(o))
	}
	return s
}
