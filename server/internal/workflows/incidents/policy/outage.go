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
	outageOfSite   = "site"   // it has lost its power or its link
	outageOfDevice = "device" // it is down, or has restarted
	outageOfPort   = "port"   // such as a port that faces a dead device; it joins an outage, but does not begin or prolong one
)

// OutageOf returns which kind of outage an alert reports. It is empty if there is none, or the policy
// does not group outages.
func (p *Policy) OutageOf(a *alerts.Alert) string {
	switch name, check := a.Definition.Base(), a.Labels["check"]; {
	case !p.groupOutages:
		return ""
	case name == "link-down", name == "uplink-down", check == "ups-on-battery":
		return outageOfSite
	case name == "device-down", check == "reboot":
		return outageOfDevice
	case check == "port-down" && a.Severity < model.SeverityCritical:
		return outageOfPort
	}
	return ""
}

// sharesOutage reports whether an alert belongs to an outage of its site that an incident of this
// policy already has. A device that stays down does not prolong the outage, or the incident would
// absorb all later outages.
func (p *Policy) sharesOutage(in *timeline.Incident, f *Facts, now model.Time) bool {
	if f.Outage == "" || in.Policy != p.Path {
		return false
	}

	recent := func(e *timeline.Entry) bool { return time.Duration(now-e.Arrived) <= p.Within }
	return slices.ContainsFunc(in.Members, func(m *timeline.Member) bool {
		switch {
		case m.Outage == "", m.Outage == outageOfPort, m.Site != f.Site:
			return false
		case m.End != nil:
			return recent(m.End)
		}
		return m.Outage == outageOfSite || recent(m.Added)
	})
}
