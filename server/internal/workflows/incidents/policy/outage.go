package policy

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/workflows/incidents/timeline"
)

// Values of timeline.Alert.Outage.
const (
	ofSite   = "site"   // it has lost its power or its link
	ofDevice = "device" // it is down, or has restarted
	ofPort   = "port"   // as that of a dead device's neighbour; it joins an outage, but neither begins nor prolongs one
)

// OutageOf returns which kind of outage an alert reports. It is empty if there is none, or the policy
// does not group outages.
func (p *Policy) OutageOf(a *alerts.Alert) string {
	switch name, check := a.Definition.Base(), a.Labels["check"]; {
	case !p.groupOutages:
		return ""
	case name == "link-down", name == "uplink-down", check == "ups-on-battery":
		return ofSite
	case name == "device-down", check == "reboot":
		return ofDevice
	case check == "port-down" && a.Severity < model.SeverityCritical:
		return ofPort
	}
	return ""
}

// sharesOutage reports whether an alert belongs to an outage of its site that an incident of this policy
// already has. A device that stays dead does not prolong the outage, or it would take all later ones.
func (p *Policy) sharesOutage(in *timeline.Incident, f *Facts, now model.Time) bool {
	if f.Outage == "" || in.Policy != p.Path {
		return false
	}

	recent := func(e *timeline.Entry) bool { return time.Duration(now-e.Arrived) <= p.Within }
	return slices.ContainsFunc(in.Members, func(m *timeline.Member) bool {
		switch {
		case m.Outage == "", m.Outage == ofPort, m.Site != f.Site:
			return false
		case m.End != nil:
			return recent(m.End)
		}
		return m.Outage == ofSite || recent(m.Added)
	})
}
