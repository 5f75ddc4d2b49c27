package cabling

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strconv"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
)

const functionNeighbours = "neighbours"

// SystemFunctions are the functions that the module adds to /system.
var SystemFunctions = []model.Function{{
	Name: functionNeighbours, Right: model.RightView, Local: true, Idempotent: true,
	Description: "Lists the cables that the devices of this node and of all nodes below it report by LLDP or CDP.",
	Parameters: []model.Field{
		{Name: "path", Type: model.TypeString, Optional: true, Description: "Only the cables with an end at or below this path."},
		{Name: "offset", Type: model.TypeInt64, Optional: true, Description: "next of the previous page."},
	},
	Results: []model.Field{
		{Name: "cables", Type: model.TypeTable, Description: "One row for each cable. Its state is seen, remembered (no device that answers reports it) or stale (its site is unreachable)."},
		{Name: "sites", Type: model.TypeTable, Description: "One row for each site. Its state is ok, stale, unavailable or hidden; detail says what is wrong."},
		{Name: "next", Type: model.TypeInt64, Description: "The offset of the next page; 0 on the last."},
	},
}}

// Calls implements SystemFunctions.
func (t *Topology) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{functionNeighbours: t.neighbours}
}

func (t *Topology) neighbours(ctx context.Context, who access.Principal, args controller.Arguments) ([]model.Argument, error) {
	cables, sites, err := t.report(ctx, who, selection{path: args.Text("path", "")})
	if err != nil {
		return nil, err
	}
	next := page(cables, args["offset"].Int64())
	return []model.Argument{{Name: "cables", Value: model.TableValue(cables)}, {Name: "sites", Value: model.TableValue(sites)}, {Name: "next", Value: model.Int64(next)}}, nil
}

// maxPageBytes keeps a table well below the limit of a value.
const maxPageBytes = 512 << 10

// page trims a table to the rows that fit, starting at offset. It returns the offset of the next
// page, or 0 if there is none.
func page(table *model.Table, offset int64) (next int64) {
	offset = min(max(offset, 0), int64(len(table.Rows)))
	table.Rows = table.Rows[offset:]
	size := 0
	for i, row := range table.Rows {
		for _, cell := range row {
			size += 16 + cell.Size()
		}
		if size > maxPageBytes && i > 0 {
			table.Rows = table.Rows[:i]
			return offset + int64(i)
		}
	}
	return 0
}

// routes returns the HTTP routes for all cables, unpaged, and for the ports. Unlike the function,
// they also answer users who may not view /system, such as those of one site or tenant.
func (t *Topology) routes() []controller.Route {
	return []controller.Route{
		route("GET /v1/neighbours", func(r *http.Request, who access.Principal, selected selection) (map[string]any, error) {
			cables, sites, err := t.report(r.Context(), who, selected)
			if err != nil {
				return nil, err
			}
			return map[string]any{"cables": jsonRows(cables), "sites": jsonRows(sites)}, nil
		}),
		route("GET /v1/ports", func(r *http.Request, who access.Principal, selected selection) (map[string]any, error) {
			limit, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("limit"), "100"))
			if err != nil || limit < 0 {
				return nil, model.Errorf(model.KindInvalid, "limit must be a number of ports, or 0 for all")
			}
			list, err := t.ports(r.Context(), who, selected, limit)
			if err != nil {
				return nil, err
			}
			return map[string]any{"ports": jsonRows(list.ports), "sites": jsonRows(list.sites), "total": list.total, "not_current": list.notCurrent}, nil
		}),
	}
}

func route(pattern string, answer func(*http.Request, access.Principal, selection) (map[string]any, error)) controller.Route {
	serve := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		body, err := answer(r, auth.CallerOf(r.Context()).Principal, selection{r.URL.Query().Get("path"), r.URL.Query().Get("site")})
		if err != nil {
			refuse(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(body) // it fails only when the client has gone
	}
	return controller.Route{Pattern: pattern, Requirement: access.Requirement{Who: access.Filtered, Right: model.RightView}, Handler: http.HandlerFunc(serve)}
}

// jsonRows converts each row of a table to a JSON object.
func jsonRows(table *model.Table) []map[string]json.RawMessage {
	all := make([]map[string]json.RawMessage, len(table.Rows))
	for i, row := range table.Rows {
		all[i] = map[string]json.RawMessage{}
		for j, cell := range row {
			all[i][table.Columns[j].Name] = cell.JSON()
		}
	}
	return all
}

func refuse(w http.ResponseWriter, err error) {
	kind := model.KindOf(err)
	status := http.StatusServiceUnavailable
	switch kind {
	case model.KindInvalid:
		status = http.StatusBadRequest
	case model.KindNotFound:
		status = http.StatusNotFound
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{
		"type": "urn:banyan:problem:" + kind.String(), "status": status, "title": http.StatusText(status), "kind": kind.String(), "detail": err.Error(),
	})
}
