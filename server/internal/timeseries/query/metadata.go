package query

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

func (e *Engine) metadata(ctx context.Context, r *http.Request, out *envelope) error {
	variables, err := e.distinct(ctx, r, out, labelName)
	all := map[string]map[string]string{}
	for name, v := range variables {
		family, described := describe(name, v, variables)
		if asked := r.Form.Get("metric"); asked != "" && asked != family {
			if !isAliasOfFamily(asked, v, strings.TrimPrefix(name, family)) {
				continue
			}
			family = asked
		}
		if all[family] == nil || all[family]["unit"] == "" { // of a histogram's series, only the sum has a unit
			all[family] = described
		}
	}
	data := map[string][]map[string]string{}
	for _, name := range applyLimit(r, out, slices.Sorted(maps.Keys(all))) {
		data[name] = []map[string]string{all[name]}
	}
	out.Data = data
	return err
}

// isAliasOfFamily reports whether a pushed metric is name plus suffix, in another spelling.
func isAliasOfFamily(name string, v variable, suffix string) bool {
	return v.kind == archive.KindReceived && v.metric != nil && buckets.QueryName(history.MetricName(v.metric.schema)) == buckets.StoredMetric(name)+suffix
}

// isDescribed reports whether a variable is a pushed metric whose sender has stated its type.
func isDescribed(v variable) bool {
	pushed := v.origin != nil && v.kind == archive.KindReceived && v.metric != nil
	return pushed && history.SeriesDefault(v.metric.schema, devices.SettingSeriesType) != ""
}

func familyOf(name, typ string) string {
	for _, suffix := range []string{"_bucket", "_sum", "_count"} {
		if family, found := strings.CutSuffix(name, suffix); found && (typ == "histogram" || typ == "summary") {
			return family
		}
	}
	return name
}

// describe returns the metadata of a metric's family. Where pushed samples came without a type, the
// conventions for names and labels decide.
func describe(name string, v variable, all map[string]variable) (family string, described map[string]string) {
	family, typ, help := name, "", v.Description
	if isDescribed(v) {
		typ = history.SeriesDefault(v.metric.schema, devices.SettingSeriesType)
		family = familyOf(name, typ)
	} else if v.kind == archive.KindReceived {
		family, typ = pushedType(name, all)
	} else if m := v.metric; m != nil {
		typ = history.SeriesDefault(m.schema, devices.SettingSeriesType)
		if v.kind == devices.KindScraped {
			family = history.MetricName(m.schema)
			help = m.schema.Description
		}
	}
	return family, map[string]string{"type": cmp.Or(typ, "unknown"), "help": help, "unit": v.Unit}
}

// pushedType guesses the family and the type of a pushed metric from the names and labels of all metrics.
func pushedType(name string, all map[string]variable) (family, typ string) {
	has := func(name, label string) bool {
		v, exists := all[name]
		return exists && v.label(label) != ""
	}
	for _, suffix := range []string{"_bucket", "_sum", "_count", ""} {
		base, found := strings.CutSuffix(name, suffix)
		if found && suffix != "" && has(base+"_bucket", "le") {
			return base, "histogram"
		} else if found && has(base, "quantile") {
			return base, "summary"
		}
	}
	if strings.HasSuffix(name, "_total") {
		return name, "counter"
	}
	return name, ""
}

// exemplars answers like a Prometheus server that stores no exemplars.
func (e *Engine) exemplars(_ context.Context, r *http.Request, out *envelope) error {
	out.Data = []any{}
	_, err := e.Check(r.Form.Get("query"))
	return err
}

func (e *Engine) format(_ context.Context, r *http.Request, out *envelope) error {
	text := r.Form.Get("query")
	if _, err := e.Check(text); err != nil {
		return err
	}
	expression, err := e.parser.ParseExpr(text)
	if err != nil {
		return model.Errorf(model.KindInvalid, "%w", err)
	}
	out.Data = expression.Pretty(0)
	return nil
}
