package series

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/query"
)

// healthyTargets gives the time of the latest scrape of each target that has been up for a while. A
// sender delivers the series of one scrape at different times, so one that has just recovered does
// not count.
const healthyTargets = `timestamp(up{banyan_source!=""}) and min_over_time(up[2m]) == 1 and up offset 2m`

var qualityDropped = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}

// isDropped reports whether its receiver or findDropped has marked an input as dropped by its
// source. For a device's variable, the same quality only means that there is no reading now.
func isDropped(in *query.Input) bool {
	return in.Kind == archive.KindReceived && in.Quality == qualityDropped
}

// findDropped finds the pushed series that have ended although their targets were scraped since. It
// gives them qualityDropped and returns them. It skips the series of recording rules, which end for
// other reasons.
func (v *Observer) findDropped(ctx context.Context, inputs []query.Input, rules []Recording) Names {
	var ended []*query.Input
	for i := range inputs {
		in := &inputs[i]
		pushed := in.Kind == archive.KindReceived && in.Labels["instance"] != ""
		if !pushed || in.Quality.Reason != model.ReasonStale || in.Time == 0 {
			continue
		}
		if !slices.ContainsFunc(rules, func(r Recording) bool { return r.Name == in.Labels[labelName] }) {
			ended = append(ended, in)
		}
	}
	if ended == nil {
		return nil
	}

	targets, _ := v.instant(ctx, healthyTargets) // without them, the series stay unknown
	scraped := map[[3]string]float64{}
	for _, s := range targets {
		scraped[targetOf(s.GetLabels())] = s.GetValues()[0]
	}

	left := Names{}
	for _, in := range ended {
		const rounding = 0.5 // seconds
		if scraped[targetOf(in.Labels)] > float64(in.Time)/1e9+rounding {
			in.Quality = qualityDropped
			left[fullName(in.Labels)] = true
		}
	}
	return left
}

func targetOf(labels map[string]string) [3]string {
	return [3]string{labels["job"], labels["instance"], labels[labelSource]}
}
