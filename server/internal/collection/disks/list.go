package disks

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// diskRow is a disk in the list. Values that are not current are left out, so that they cannot mislead.
type diskRow struct {
	Path        string   `json:"path"`
	Name        string   `json:"name"`
	Site        string   `json:"site"`
	Device      string   `json:"device"`
	DeviceLabel string   `json:"device_label,omitempty"`
	Current     bool     `json:"current"`
	UsedPercent *float64 `json:"used_percent,omitempty"`
	Size        *float64 `json:"size_bytes,omitempty"`
	Days        *float64 `json:"days_until_full,omitempty"`
	Provisional bool     `json:"provisional,omitempty"`
}

type list struct {
	Disks      []diskRow `json:"disks"`
	Total      int       `json:"total"`
	NotCurrent int       `json:"not_current"`
	// NotForecast counts the devices that are left out because their node is too old to forecast.
	NotForecast int `json:"not_forecast"`
}

func (s *Service) routes() []controller.Route {
	return []controller.Route{{
		Pattern: "GET /v1/disks", Requirement: access.Requirement{Who: access.Filtered, Right: model.RightView}, Handler: http.HandlerFunc(s.serve),
	}}
}

func (s *Service) serve(w http.ResponseWriter, r *http.Request) {
	below, err := model.ParsePath(cmp.Or(r.URL.Query().Get("path"), "/"))
	if err != nil {
		rest.Refuse(w, err)
		return
	}
	limit, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("limit"), "100"))
	if err != nil || limit < 0 {
		rest.Refuse(w, model.Errorf(model.KindInvalid, "limit must be a number of disks, or 0 for all"))
		return
	}
	found, err := s.list(r.Context(), auth.CallerOf(r.Context()).Principal, below)
	if err != nil {
		rest.Refuse(w, err)
		return
	}

	if limit > 0 {
		found.Disks = found.Disks[:min(limit, found.Total)]
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(found) // it fails only when the client has gone
}

// list returns the disks that a user may see, from this node's tree and its mirrors. It asks no site.
func (s *Service) list(ctx context.Context, who access.Principal, below model.Path) (list, error) {
	found := list{Disks: []diskRow{}}
	if err := s.cfg.Tree.AwaitLoaded(ctx); err != nil {
		return found, err
	}
	var rows []tree.Context
	s.cfg.Tree.Walk(below, nil, func(c *tree.Context) bool {
		if mayBeDisk(c.Schema) {
			rows = append(rows, *c)
		}
		return true
	})

	v := viewer{s.cfg.Tree, s.cfg.Router.Decider(), who}
	older := map[model.Path]bool{}
	for i := range rows {
		row := &rows[i]
		switch {
		case !v.sees(row, variableUsed), v.isMemory(row):
		case row.Schema.VariableIndex(VariableDays) < 0:
			older[row.Path.Parent().Parent()] = true
		case v.sample(row, VariableDays).Quality.Reason != model.ReasonUnsupported:
			found.Disks = append(found.Disks, v.describe(row, s.cfg.Name))
		}
	}
	if len(found.Disks)+len(older) == 0 && !below.IsRoot() && !v.seesAnything(below) {
		return found, access.NotFound("list", model.Address{Path: below})
	}

	slices.SortFunc(found.Disks, fullFirst)
	found.Total = len(found.Disks)
	found.NotForecast = len(older)
	for _, disk := range found.Disks {
		if !disk.Current {
			found.NotCurrent++
		}
	}
	return found, nil
}

// fullFirst orders by the forecast, and the disks without one by how full they are.
func fullFirst(a, b diskRow) int {
	or := func(n *float64, otherwise float64) float64 { return *cmp.Or(n, &otherwise) }
	return cmp.Or(
		cmp.Compare(or(a.Days, math.Inf(1)), or(b.Days, math.Inf(1))),
		cmp.Compare(or(b.UsedPercent, -1), or(a.UsedPercent, -1)),
		cmp.Compare(a.Path, b.Path),
	)
}

// viewer reads the tree with the rights of one user.
type viewer struct {
	tree    *tree.Tree
	decider *access.Decider
	who     access.Principal
}

func (v viewer) sees(row *tree.Context, name string) bool {
	entity := access.Entity{Path: row.Path, Kind: row.Schema.Kind, Name: name, Sort: model.EntryVariable}
	return v.decider.Decide(access.Question{Principal: v.who, Entity: entity, Need: model.RightView}).Allowed
}

// seesAnything reports whether the user sees a context at or below a path. It looks below because a
// site or a folder need not be a context.
func (v viewer) seesAnything(path model.Path) (found bool) {
	v.tree.Walk(path, nil, func(c *tree.Context) bool {
		found = controller.Sees(v.decider, v.who, c)
		return !found
	})
	return found
}

// sample returns a variable's sample, which has no value if the variable is absent or hidden.
func (v viewer) sample(row *tree.Context, name string) model.Sample {
	if row.Schema.VariableIndex(name) < 0 || !v.sees(row, name) {
		return model.Sample{}
	}
	r, _ := v.tree.Read(model.Address{Path: row.Path, Name: name})
	return r.Sample
}

// isMemory recognizes most rows that are not disks by their last hrStorageType. While their device or
// site does not answer, the quality of their forecast no longer shows that.
func (v viewer) isMemory(row *tree.Context) bool {
	r, _ := v.tree.Read(model.Address{Path: row.Path, Name: "kind"})
	storageType, known := strings.CutPrefix(r.Sample.Value.Text(), "1.3.6.1.2.1.25.2.1.")
	return known && slices.Contains([]string{"1", "2", "3", "8"}, storageType) // other, RAM, virtual memory, RAM disk
}

func (v viewer) number(row *tree.Context, name string) *float64 {
	s := v.sample(row, name)
	n := condition.NumberOf(s.Value)
	if s.Quality.Level != model.Good || math.IsNaN(n) || math.IsInf(n, 0) {
		return nil
	}
	return &n
}

func (v viewer) describe(row *tree.Context, node string) diskRow {
	device := row.Path.Parent().Parent()
	disk := diskRow{
		Path: row.Path.String(), Name: cmp.Or(row.Label, row.Path.Base()), Site: node, Device: device.String(),
		UsedPercent: v.number(row, variableUsed), Size: cmp.Or(v.number(row, "size"), v.number(row, "total")), Days: v.number(row, VariableDays),
	}
	forecast := v.sample(row, VariableDays)
	if disk.Provisional = forecast.Quality == Provisional; disk.Provisional {
		disk.Days = new(forecast.Value.Float64())
	}
	disk.Current = disk.UsedPercent != nil && (forecast.Quality.Level == model.Good || disk.Provisional)
	if !controller.Own(row) {
		disk.Site = subjects.OwnerOf(row).Name
	}
	if c, exists := v.tree.Lookup(device); exists && controller.Sees(v.decider, v.who, &c) {
		disk.DeviceLabel = c.Label
	}
	return disk
}
