package rest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
	"sync"

	"banyan/access"

	"github.com/danielgtaylor/huma/v2"
)

// Version is the API version in the OpenAPI document. It increases with additions; a breaking
// change needs a new Prefix.
const Version = "1.0.0"

const aboutAPI = `One tree of contexts over many nodes, as resources. A context has settings (configuration), variables (observed values) and functions.
Most operations are also available as gRPC and as JSON methods; /help/reference/api says what each interface lacks.

**Routes with a server of their own**, such as /metrics and the Prometheus API, start at the root instead of /api/v1. Each links to the
manual, which has its fields and its errors. What follows about edits, idempotency and errors applies to the other operations.

**Authentication.** Send the header Authorization: Bearer TOKEN, with a session token (openSession) or an API token (a user's function
create_token). Operations that do not list this requirement are public.

**Concurrent edits.** Each context has a revision, which is its ETag. A change with If-Match is applied only at that revision; otherwise the
response is 412 with the current revision, and nothing changes.

**Idempotency.** A change with the header Idempotency-Key happens once, however often it is sent within a day.

**Errors** are problems (RFC 9457), with the same kinds as in the other interfaces.`

// configuration returns the OpenAPI document without its operations.
func configuration() huma.Config {
	config := huma.DefaultConfig("banyan", Version)
	config.CreateHooks = nil // no $schema in documents
	config.AllowAdditionalPropertiesByDefault = true
	config.OpenAPIPath = ""
	config.DocsPath = ""
	config.SchemasPath = ""
	config.Info.Description = aboutAPI
	config.Info.License = &huma.License{Name: "Apache License 2.0", Identifier: "Apache-2.0"}
	config.Servers = []*huma.Server{{URL: Prefix, Description: "The node that serves this document."}}
	config.Tags = []*huma.Tag{
		{Name: "contexts", Description: "The tree."},
		{Name: "values", Description: "Single settings and variables of contexts."},
		{Name: "functions", Description: "Calling the functions of contexts."},
		{Name: "requests", Description: "Queued requests, which are retried until the owner answers."},
		{Name: "events", Description: "Reading, searching and counting events."},
		{Name: "alerts", Description: "What needs attention, on all tiers."},
		{Name: "incidents", Description: "Alerts under one owner, with one timeline."},
		{Name: "session", Description: "Logging in and out."},
		{Name: "node", Description: "The node itself, and this document."},
	}
	config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		"token": {Type: "http", Scheme: "bearer", Description: "A session token or an API token."},
	}
	config.Security = []map[string][]string{{"token": {}}}
	return config
}

func public(r access.Requirement) bool { return r.Who == access.Public }

// problems returns an operation's error responses.
func problems(o operation, r access.Requirement) map[string]*huma.Response {
	cases := append([]problemCase(nil), o.problems...)
	if !public(r) {
		cases = append(cases, unauthenticated)
	}
	cases = append(cases, tooMany, internalError)
	schema := &huma.Schema{Ref: "#/components/schemas/Problem"}
	out := map[string]*huma.Response{}
	for _, c := range cases {
		response := &huma.Response{Description: c.when, Content: map[string]*huma.MediaType{problemType: {Schema: schema}}}
		if c.status == http.StatusTooManyRequests {
			response.Headers = map[string]*huma.Param{"Retry-After": {
				Description: "Seconds to wait.", Schema: &huma.Schema{Type: huma.TypeInteger},
			}}
		}
		out[strconv.Itoa(c.status)] = response
	}
	return out
}

// document holds the OpenAPI document as JSON and YAML, generated on first use.
type document struct {
	once       sync.Once
	json, yaml []byte
	err        error
}

// buildDocument returns the OpenAPI document, generating it on the first call.
func (h *Handler) buildDocument() *document {
	d := &h.document
	d.once.Do(func() {
		allowNewFields(h.api.OpenAPI().Components.Schemas.Map())
		if d.err = addOtherRoutes(h.api.OpenAPI()); d.err != nil {
			return
		}
		var compact []byte
		if compact, d.err = json.Marshal(h.api.OpenAPI()); d.err != nil {
			return
		}
		var indented bytes.Buffer
		if d.err = json.Indent(&indented, compact, "", "  "); d.err != nil {
			return
		}
		d.json = append(indented.Bytes(), '\n')
		d.yaml, d.err = h.api.OpenAPI().YAML()
	})
	return d
}

// allowNewFields lets responses gain fields in later versions. Only requests stay closed, because
// an unknown field there is a mistake.
func allowNewFields(schemas map[string]*huma.Schema) {
	for _, s := range schemas {
		if s.AdditionalProperties == true {
			s.AdditionalProperties = nil
		}
	}
}

// JSON returns the OpenAPI document as JSON.
func (h *Handler) JSON() ([]byte, error) { d := h.buildDocument(); return d.json, d.err }

// YAML returns the OpenAPI document as YAML.
func (h *Handler) YAML() ([]byte, error) { d := h.buildDocument(); return d.yaml, d.err }

// ClientDocument returns the OpenAPI document as YAML, with only the operations of this package. The
// supplied clients are generated from it, because they send every request below Prefix.
func ClientDocument() ([]byte, error) {
	own := New(Config{}).api.OpenAPI()
	allowNewFields(own.Components.Schemas.Map())
	return own.YAML()
}

// serveDocument serves the OpenAPI document. It is public, because it contains no data of the node.
func (h *Handler) serveDocument() {
	for form, render := range map[string]func() ([]byte, error){"json": h.JSON, "yaml": h.YAML} {
		h.mux.HandleFunc("GET "+Prefix+"/openapi."+form, func(w http.ResponseWriter, _ *http.Request) {
			raw, err := render()
			if err != nil {
				problemOf(err).write(w)
				return
			}
			w.Header().Set("Content-Type", "application/openapi+"+form)
			_, _ = w.Write(raw)
		})
	}
}
