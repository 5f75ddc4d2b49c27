package server

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// undescribedRoutes lists the routes that the OpenAPI document leaves out, each with the reason.
var undescribedRoutes = map[string]string{
	"GET /{$}":                   "the console's page",
	"GET /console/assets/{file}": "the console's scripts, styles and fonts",
	"POST /console/session":      "only the console signs in with a cookie; programs use /api/v1/session",
	"DELETE /console/session":    "it ends the console's cookie",
	"GET /console/live":          "it bundles the console's streams; programs open each stream themselves",
	"POST /console/live/{id}":    "it changes the streams of /console/live",
	"GET /console/display":       "the console reads a display's playlist from it",
	"GET /help":                  "it redirects a browser to the manual",
	"GET /help/{address...}":     "the manual's pages, and the search and topics that the console uses",
	"GET /link":                  "only a peer opens it, as a WebSocket that carries a link",
	"GET /v1/report":             "a second URL of /api/v1/report, whose description names it",

	"POST /opentelemetry.proto.collector.logs.v1.LogsService/Export":       "a gRPC method that OpenTelemetry defines",
	"POST /opentelemetry.proto.collector.metrics.v1.MetricsService/Export": "a gRPC method that OpenTelemetry defines",
	"POST /opentelemetry.proto.collector.trace.v1.TraceService/Export":     "a gRPC method that OpenTelemetry defines",
}

// describedRoute is an operation of the OpenAPI document.
type describedRoute struct {
	Servers    []struct{ URL string }
	Security   []map[string]any
	Parameters []struct {
		Name, In string
		Example  any
		Schema   struct{ Enum []string }
	}
	RequestBody struct {
		Content map[string]struct{ Example any }
	}
	Responses map[string]struct{ Content map[string]any }
}

// otherRoutes returns the operations that are described by hand, by patterns such as "GET /metrics".
func (r *running) otherRoutes() map[string]describedRoute {
	r.t.Helper()
	var document struct {
		Paths map[string]map[string]describedRoute
	}
	if err := json.Unmarshal(r.rest("", http.MethodGet, "/openapi.json", "").raw, &document); err != nil {
		r.t.Fatal(err)
	}

	routes := map[string]describedRoute{}
	for path, methods := range document.Paths {
		for method, route := range methods {
			if len(route.Servers) == 1 && route.Servers[0].URL == "/" {
				routes[strings.ToUpper(method)+" "+path] = route
			}
		}
	}
	return routes
}

// patterns returns the route's pattern, or one for each value of an enumeration in its path.
func (d describedRoute) patterns(pattern string) (all []string) {
	for _, p := range d.Parameters {
		if p.In == "path" {
			for _, value := range p.Schema.Enum {
				all = append(all, strings.Replace(pattern, "{"+p.Name+"}", value, 1))
			}
		}
	}
	if all == nil {
		return []string{pattern}
	}
	return all
}

// TestEveryRouteIsDescribed checks that each route is either in the OpenAPI document or in
// undescribedRoutes, and that neither has a route that the node does not serve.
func TestEveryRouteIsDescribed(t *testing.T) {
	t.Parallel()
	n := startConsoleNode(t)
	unserved := map[string]bool{}
	for pattern, route := range n.otherRoutes() {
		for _, one := range route.patterns(pattern) {
			unserved[one] = !strings.Contains(one, " /api/v1/") // package rest checks its own routes
		}
	}
	for pattern := range undescribedRoutes {
		if unserved[pattern] {
			t.Errorf("%s is described: remove it from undescribedRoutes", pattern)
		}
		unserved[pattern] = true
	}

	for _, pattern := range n.Node.api.Routes().Served {
		if undescribedRoutes[pattern] == "" {
			pattern = strings.Replace(pattern, "...}", "}", 1)
		}
		if !unserved[pattern] {
			t.Errorf("describe %s in internal/rest/other_routes.yaml, or give a reason in undescribedRoutes", pattern)
		}
		delete(unserved, pattern)
	}
	for pattern, left := range unserved {
		if left {
			t.Errorf("%s is listed, but not served", pattern)
		}
	}
}

// askAsDescribed sends a request that is made of the route's examples. It returns the status and the
// media type of the response.
func (r *running) askAsDescribed(pattern string, route describedRoute, authorization string) (int, string) {
	r.t.Helper()
	method, path, _ := strings.Cut(pattern, " ")
	query := url.Values{}
	for _, p := range route.Parameters {
		example := strings.Trim(fmt.Sprint(p.Example), "[]") // a list has one member
		if p.In == "path" {
			path = strings.Replace(path, "{"+p.Name+"}", url.PathEscape(example), 1)
		} else if p.Example != nil {
			query.Set(p.Name, example)
		}
	}

	var media, body string
	if content := route.RequestBody.Content; content != nil {
		media = slices.Min(slices.Collect(maps.Keys(content)))
		switch example := content[media].Example.(type) {
		case string:
			body = example
		case map[string]any:
			encoded, _ := json.Marshal(example) // it was decoded from JSON
			body = string(encoded)
		default:
			body = "{}"
		}
	}

	request, err := http.NewRequestWithContext(r.t.Context(), method, r.url()+path+"?"+query.Encode(), strings.NewReader(body))
	if err != nil {
		r.t.Fatal(err)
	}
	request.Header = http.Header{"Authorization": {authorization}, "Content-Type": {media}}
	response, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	answered, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	return response.StatusCode, answered
}

// TestOtherRoutesAnswerAsDescribed calls each route that is described by hand, and compares its
// authentication, its status and its media type with the document.
func TestOtherRoutesAnswerAsDescribed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startConsoleNode(t)
	n.ok(n.token, "create /metrics/default metrics-receiver")
	n.ok(n.token, "create /devices/boiler push")
	n.ok(n.token, "create /rotas/ops rota", "users=admin")
	n.ok(n.token, "create /tasks/setback task", "script=result = 1", "shared=true")
	n.ok(n.token, "create /status-pages/main status-page", serviceRows("Boiler,/devices/boiler"))
	n.ok(n.token, "call /status-pages/main:publish")

	token := n.senderToken("admin", "described")
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("any:"+token))
	for pattern, route := range n.otherRoutes() {
		isPublic := route.Security != nil && len(route.Security) == 0
		takesBasic := slices.ContainsFunc(route.Security, func(schemes map[string]any) bool { return schemes["basic"] != nil })
		for authorization, admitted := range map[string]bool{"": isPublic, basic: isPublic || takesBasic, "Bearer " + n.token: true} {
			status, media := n.askAsDescribed(pattern, route, authorization)
			response, listed := route.Responses[fmt.Sprint(status)]
			switch {
			case admitted == (status == http.StatusUnauthorized), !listed:
				t.Errorf("%s with the authorization %.6q answers %d", pattern, authorization, status)
			case response.Content != nil && response.Content[media] == nil:
				t.Errorf("%s answers %d as %s", pattern, status, media)
			}
		}
	}
}
