package rest

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// Report is a table or a report in the format json.
type Report struct {
	Title    string            `json:"title" doc:"The title of the report."`
	Subtitle string            `json:"subtitle" doc:"The time that it covers."`
	Origin   string            `json:"origin" doc:"Who made it, where and when."`
	From     string            `json:"from,omitempty" format:"date-time" doc:"The start of its period; absent for current values."`
	Until    string            `json:"until" format:"date-time" doc:"The end of its period."`
	Figures  []ReportFigure    `json:"figures,omitempty" nullable:"false" doc:"Headline numbers."`
	Missing  []string          `json:"missing,omitempty" nullable:"false" doc:"The nodes that did not answer, or have lost data."`
	Warnings []string          `json:"warnings,omitempty" nullable:"false" doc:"Other gaps in the data."`
	Tables   []ReportTable     `json:"tables" nullable:"false" doc:"The first is the main one."`
	Notes    []string          `json:"notes,omitempty" nullable:"false" doc:"How the figures are calculated."`
	Charts   []ReportChart     `json:"charts,omitempty" nullable:"false" doc:"Some of the numbers of the tables, to be drawn."`
	Labels   map[string]string `json:"labels,omitempty" doc:"Names for people, by the paths and addresses in the tables."`
}

// ReportChart shows some of the numbers of a report.
type ReportChart struct {
	Title      string         `json:"title" doc:"What it shows."`
	Form       string         `json:"form" doc:"columns, lines, or bars: horizontal ones in which the series are stacked."`
	Unit       string         `json:"unit,omitempty" doc:"The unit of its values."`
	Categories []string       `json:"categories" nullable:"false" doc:"The periods, or the names of the bars."`
	Series     []ReportSeries `json:"series" nullable:"false" doc:"At most six."`
}

// ReportSeries is one colour of a chart.
type ReportSeries struct {
	Name   string        `json:"name" doc:"For the legend."`
	Points []ReportPoint `json:"points" nullable:"false" doc:"One for each category."`
}

// ReportPoint is one number of a chart.
type ReportPoint struct {
	Value   *float64 `json:"value,omitempty" doc:"Absent if there is no data."`
	Inexact bool     `json:"inexact,omitempty" doc:"It is estimated, or rests on incomplete data."`
}

// ReportFigure is a headline number.
type ReportFigure struct {
	Label string `json:"label" example:"Availability" doc:"Its label."`
	Value string `json:"value" example:"99.95 %" doc:"Formatted."`
}

// ReportTable is one section of a report.
type ReportTable struct {
	Title   string         `json:"title" doc:"The title of the section."`
	Columns []ReportColumn `json:"columns" nullable:"false" doc:"In the order of the cells."`
	Rows    []ReportRow    `json:"rows" nullable:"false" doc:"In the order in which they are shown."`
}

// ReportColumn describes the cells at one position.
type ReportColumn struct {
	Name    string `json:"name" doc:"Its heading."`
	Unit    string `json:"unit,omitempty" doc:"The unit of its values."`
	Numeric bool   `json:"numeric,omitempty" doc:"Its values are numbers."`
	Bar     bool   `json:"bar,omitempty" doc:"Its values are meant to be drawn as bars."`
}

// ReportRow has one cell for each column.
type ReportRow struct {
	Values  []Value  `json:"values" nullable:"false" doc:"Exact; null for an empty cell."`
	Texts   []string `json:"texts" nullable:"false" doc:"The same, formatted."`
	Flagged bool     `json:"flagged,omitempty" doc:"The row is abnormal, or rests on incomplete data."`
}

// reportQuery documents the parameters. Config.Reports reads them from the URL itself.
type reportQuery struct {
	Type        string `query:"type" example:"availability" doc:"table, availability, alerts, consumption, query or usage. Give this or saved."`
	Saved       string `query:"saved" doc:"The path of a saved table or report at this node, or in one of its tenants. Other parameters replace its settings."`
	Format      string `query:"format" doc:"json (the default), csv, xlsx, html or pdf."`
	Paths       string `query:"paths" doc:"All types but query and usage: patterns of contexts, separated by commas."`
	Variables   string `query:"variables" doc:"table, availability and consumption: names of variables, separated by commas."`
	Period      string `query:"period" doc:"All types but table: like 24h, yesterday, last-month or 2026-11-01..2026-11-15."`
	Step        string `query:"step" doc:"alerts, consumption, query and usage: hour (except for usage), day, week, month or none."`
	Timezone    string `query:"timezone" doc:"Like Europe/Berlin; default the node's."`
	Where       string `query:"where" doc:"table: a CEL condition on the rows, like value > 80."`
	GroupBy     string `query:"group_by" doc:"table: node, kind, parent, tags.KEY or columns, separated by commas; all for one row."`
	Aggregate   string `query:"aggregate" doc:"table: sum, avg, min or max, separated by commas."`
	Sort        string `query:"sort" doc:"table: columns, separated by commas. A leading - sorts in descending order."`
	Limit       string `query:"limit" doc:"table: the maximum number of rows; 0 for all."`
	Target      string `query:"target" doc:"availability: the percentage to reach."`
	Up          string `query:"up" doc:"availability, with variables: a CEL condition on value that holds while it is up."`
	Maintenance string `query:"maintenance" doc:"availability: patterns of maintenance windows whose time is left out, like /maintenance/**."`
	SiteWindows string `query:"site_maintenance" doc:"availability: false matches those patterns only in this node's tree, and not also at each node below and in each tenant's home."`
	Outages     string `query:"outages" doc:"availability: true adds a table of the outages, and the time that each device was up."`
	Rollover    string `query:"rollover" doc:"consumption: the reading at which the counters wrap to 0."`
	MeterType   string `query:"meter_type" doc:"consumption, for meters that no meter-type context declares: auto (the default), rising, daily, session, net, interval-end, interval-start or power."`
	Interval    string `query:"interval" doc:"consumption: the time between readings, like 15m; by default it is learnt from them."`
	ResetTime   string `query:"reset_time" doc:"consumption: when a daily meter restarts from 0, in timezone; default 00:00."`
	Readings    string `query:"readings" doc:"consumption: true adds the start and end reading to each row."`
	Query       string `query:"query" doc:"query: PromQL, in which $__interval is the length of the step."`
	Tenants     string `query:"tenants" doc:"usage: names of tenants, separated by commas; by default all that the caller may see."`
	Prices      string `query:"prices" doc:"consumption and usage: the path of a price list, which adds amounts and a total."`
	Logo        string `query:"logo" doc:"The path of a logo, or none; default /reports/logo."`
	Stored      string `query:"stored" doc:"With saved, which may then be a mounted report, and nothing else: the ID of a stored run to download. The report's function stored lists them."`
}

// reportResponse describes a report in each of its formats.
func (h *Handler) reportResponse() *huma.Response {
	content := map[string]*huma.MediaType{"application/json": {Schema: h.api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Report](), true, "Report")}}
	for _, file := range []string{"text/csv", "text/html", "application/pdf", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"} {
		content[file] = &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}
	}
	return &huma.Response{Description: "The report, in the format that was asked for.", Content: content, Headers: map[string]*huma.Param{
		"Banyan-Missing-Nodes": {Description: "How many nodes did not answer.", Schema: &huma.Schema{Type: huma.TypeInteger}},
		"Banyan-Incomplete":    {Description: "Once for each of the first problems, percent-encoded.", Schema: &huma.Schema{Type: huma.TypeString}},
	}}
}

func (h *Handler) addReport() {
	register(h, operation{
		id: "runReport", tag: "values", method: http.MethodGet, path: "/report", summary: "Run a table or a report",
		description: "A saved or ad-hoc one, with the caller's rights. It is also served at /v1/report, without the prefix /api.",
		problems: []problemCase{
			badRequest, notFound,
			{http.StatusUnprocessableEntity, "The report would exceed a limit."},
			{http.StatusServiceUnavailable, "The node cannot make it now."},
			{http.StatusGatewayTimeout, "It took too long."},
		},
		success: h.reportResponse(),
	}, func(context.Context, *reportQuery) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(ctx huma.Context) {
			r, w := humago.Unwrap(ctx)
			h.cfg.Reports.ServeHTTP(w, r)
		}}, nil
	})
}
