package receiver

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// influxVersion is the release of InfluxDB that takes writes in the forms of both versions. Clients fail
// without a version. It is the same on every node, so it reveals nothing.
const influxVersion = "1.8.10"

// maxDatabases bounds the receivers that SHOW DATABASES looks at.
const maxDatabases = 10_000

// influxRoutes are what InfluxDB's clients ask before they write.
func (r *Receivers) influxRoutes() []controller.Route {
	public, signedIn := access.Requirement{Who: access.Public}, access.Requirement{Who: access.Authenticated}
	query := withoutDisplays(http.HandlerFunc(r.influxQuery))
	return []controller.Route{
		{Pattern: "GET /ping", Handler: http.HandlerFunc(influxPing), Requirement: public},
		{Pattern: "GET /health", Handler: http.HandlerFunc(r.influxHealth), Requirement: public},
		{Pattern: "GET /query", Handler: query, Requirement: signedIn, BasicAuth: true},
		{Pattern: "POST /query", Handler: query, Requirement: signedIn, BasicAuth: true},
	}
}

func influxPing(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("X-Influxdb-Version", influxVersion)
	w.WriteHeader(http.StatusNoContent)
}

func (r *Receivers) influxHealth(w http.ResponseWriter, _ *http.Request) {
	status := http.StatusOK
	answer := map[string]any{"name": "influxdb", "status": "pass", "message": "ready for writes", "checks": []any{}, "version": influxVersion}
	if !r.cfg.Healthy() {
		status = http.StatusServiceUnavailable
		answer["status"] = "fail"
		answer["message"] = "not ready for writes"
	}
	answerInflux(w, status, answer)
}

// influxQuery answers the statements with which clients begin. Any database can be written to without them.
func (r *Receivers) influxQuery(w http.ResponseWriter, q *http.Request) {
	result := map[string]any{"statement_id": 0}
	words := strings.Fields(strings.TrimRight(strings.ToUpper(q.FormValue("q")), "; \t\r\n"))
	switch {
	case len(words) > 2 && words[0] == "CREATE" && words[1] == "DATABASE":
	case slices.Equal(words, []string{"SHOW", "DATABASES"}):
		names, err := r.databases(q.Context(), q.FormValue("db"))
		if err != nil {
			refuseInflux(w, err)
			return
		}
		table := map[string]any{"name": "databases", "columns": []string{"name"}}
		if len(names) > 0 {
			table["values"] = slices.Collect(slices.Chunk(names, 1))
		}
		result["series"] = []any{table}
	default:
		refuseInflux(w, model.Errorf(model.KindInvalid, "InfluxQL is not supported: query with PromQL at /prometheus"))
		return
	}
	answerInflux(w, http.StatusOK, map[string]any{"results": []any{result}})
}

// databases returns the names of the receivers that the caller may write to. With the default one, they
// include the database that the client is set up for, since writes to any name arrive there.
func (r *Receivers) databases(ctx context.Context, own string) (names []string, err error) {
	children, more := r.cfg.Tree.Children(folder, "", maxDatabases)
	if more {
		return nil, model.Errorf(model.KindInvalid, "SHOW DATABASES lists at most %d receivers", maxDatabases)
	}

	for _, child := range children {
		if _, err := r.target(ctx, child.Path.String()); err != nil {
			continue
		}
		names = append(names, child.Path.Base())
		if own != "" && child.Path.String() == defaultPath {
			names = append(names, own)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func answerInflux(w http.ResponseWriter, status int, answer any) {
	w.Header().Set("Content-Type", mediaJSON)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("X-Influxdb-Version", influxVersion)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // the client has gone
}
