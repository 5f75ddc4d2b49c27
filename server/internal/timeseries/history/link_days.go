package history

import (
	"context"
	"time"

	"banyan/access"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
)

// zoneName returns the name by which another node finds a zone, and "" if there is none.
func zoneName(zone *time.Location) string {
	if zone == nil || zone == time.Local {
		return ""
	}
	if _, err := time.LoadLocation(zone.String()); err != nil {
		return ""
	}
	return zone.String()
}

// followsZone reports whether rollups of this length in the request's zone differ from those in UTC.
func (q *Request) followsZone(step int64) bool {
	localZone := q.Zone != nil && q.Zone != time.UTC
	wholeDays := step != 0 && step%archive.Day == 0
	return localZone && wholeDays
}

// askDays is the fallback for a provider that does not know the request's zone. It replaces the daily
// rollups in UTC by days in that zone, which it builds from hourly rollups.
func (h *History) askDays(ctx context.Context, who access.Principal, point router.MountPoint, q *Request, s *Series) {
	days := archive.Periods{Step: s.Step, Zone: q.Zone}
	now := h.cfg.Now().UnixMilli()
	start := max(1, days.Start(q.From[0]))
	end := min(days.End(q.Until-1), now+1)
	if len(s.Buckets) > 0 { // there is no earlier data, so skip that part of the range
		start = max(start, days.Start(s.Buckets[0].Time))
	} else {
		start = end
	}
	var all []archive.Bucket
	for from := start; from < end; {
		until := min(end, from-from%archive.Day+maxRollups/24*archive.Day)
		page := []Series{{Type: s.Type}}
		h.ask(ctx, who, point, &Request{Addresses: q.Addresses, From: []int64{from}, Until: until, Step: archive.Hour}, []int{0}, 1, page)
		hours := &page[0]
		if hours.Step == 0 {
			*s = *hours
			return
		}
		periods := archive.Periods{Step: hours.Step}
		if from == start && len(hours.Buckets) > 0 && hours.Buckets[0].Time < periods.Start(from) {
			all = append(all, hours.Buckets[0])
			all[0].Time = min(all[0].Time, start-1)
		}
		for _, hour := range archive.Fill(hours.Buckets, periods, from, until) {
			day := days.Start(max(hour.Time, start))
			if n := len(all); n == 0 || all[n-1].Time < day {
				all = append(all, archive.Bucket{Time: day, Estimated: day%hours.Step != 0})
			}
			addHour(&all[len(all)-1], &hour)
		}
		from = until
	}
	s.Buckets = s.Buckets[:0]
	for _, day := range all {
		if day.LastTime != 0 {
			s.Buckets = append(s.Buckets, day)
		}
	}
}

// addHour adds a rollup whose Area and Held cover its whole period to the day that contains it.
func addHour(day, hour *archive.Bucket) {
	day.Area, day.Held = day.Area+hour.Area, day.Held+hour.Held
	if hour.LastTime == 0 {
		return
	}
	if day.LastTime == 0 {
		day.Begin = hour.Begin
	}
	day.LastTime = hour.LastTime
	day.Holds = hour.Holds
	day.Gap = day.Gap || hour.Gap
	day.Estimated = day.Estimated || hour.Estimated
	switch {
	case hour.Count == 0:
		return
	case day.Count == 0:
		day.Min = hour.Min
		day.Max = hour.Max
		day.First = hour.First
		day.FirstTime = hour.FirstTime
	default:
		day.Min, day.Max = min(day.Min, hour.Min), max(day.Max, hour.Max)
		day.Increase += archive.Rise(day.Last, hour.First)
	}
	day.Count = day.Count + hour.Count
	day.Sum = day.Sum + hour.Sum
	day.Increase = day.Increase + hour.Increase
	day.Last, day.ReadTime = hour.Last, hour.ReadTime
}
