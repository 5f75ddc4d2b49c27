package receiver

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
)

// influxVersion is a release of InfluxDB that accepts writes in the formats of versions 1 and 2.
// Clients fail without a version. It is the same on every node, so it reveals nothing.
const influxVersion = "1.8.10"

// maxDatabases bounds the receivers that SHOW DATABASES looks at.
const maxDatabases = 10_000

// influxRoutes returns the routes that InfluxDB's clients call before they write.
func (r *Receivers) influxRoutes() []controller.Route {
	public := access.Requirement{Who: access.Public}
	signedIn := access.Requirement{Who: access.Authenticated}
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

// influxQuery answers the statements that clients send at startup. Writing to a database does not
// require them.
func (r *Receivers) influxQuery(w http.ResponseWriter, q *http.Request) {
	result := map[string]any{"statement_id": 0}
	statement := strings.TrimRight(q.FormValue("q"), "; \t\r\n")
	words := strings.Fields(strings.ToUpper(statement))
	user := auth.CallerOf(q.Context()).Principal.Chain.Person.Name
	switch {
	case len(words) > 2 && words[0] == "CREATE" && words[1] == "DATABASE":
		r.created.add(user, strings.Trim(strings.Fields(statement)[2], `"`))
	case slices.Equal(words, []string{"SHOW", "DATABASES"}):
		names, err := r.databases(q.Context(), append(r.created.namesOf(user), q.FormValue("db")))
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

// databases returns the names of the receivers that the caller may write to. If those include the
// default receiver, it adds the client's own database names, since writes to any name arrive there.
func (r *Receivers) databases(ctx context.Context, own []string) (names []string, err error) {
	children, more := r.cfg.Tree.Children(folder, "", maxDatabases)
	if more {
		return nil, model.Errorf(model.KindInvalid, "SHOW DATABASES lists at most %d receivers", maxDatabases)
	}

	for _, child := range children {
		if _, err := r.target(ctx, child.Path.String()); err != nil {
			continue
		}
		names = append(names, child.Path.Base())
		if child.Path.String() == defaultPath {
			names = append(names, own...)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	slices.Sort(names)
	return slices.Compact(names), nil
}

// createdDatabases remembers the latest names that each user has created, until the node stops. Clients
// look for such a name before they use it, and create it again if it is missing.
type createdDatabases struct {
	mu     sync.Mutex // guards byUser
	byUser map[string][]string
}

const maxCreated, maxCreatedBytes = 16, 255

func (c *createdDatabases) add(user, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	names := c.byUser[user]
	if len(name) > maxCreatedBytes || slices.Contains(names, name) {
		return
	}
	if c.byUser == nil {
		c.byUser = map[string][]string{}
	}
	c.byUser[user] = append(names[max(0, len(names)+1-maxCreated):], strings.Clone(name))
}

func (c *createdDatabases) namesOf(user string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.byUser[user])
}

func answerInflux(w http.ResponseWriter, status int, answer any) {
	w.Header().Set("Content-Type", mediaJSON)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("X-Influxdb-Version", influxVersion)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // the client has gone
}
