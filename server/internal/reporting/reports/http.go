package reports

import (
	"cmp"
	"encoding/json"
	"errors"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

// maxProblemHeaders bounds the problems that are repeated in headers, for clients that save a file.
const maxProblemHeaders = 12

// ServeHTTP runs a saved or ad-hoc report with the caller's rights. It is a route rather than a
// function of the context, because a function runs at the context's owner, which does not know the
// caller's rights at this node.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	who := auth.CallerOf(r.Context()).Principal
	if given := r.URL.Query(); given.Has(functionStored) {
		if err := s.serveStored(w, r, who, given); err != nil {
			refuse(w, err)
		}
		return
	}

	sp, name, format, err := s.request(who, r.URL.RawQuery)
	if err != nil {
		refuse(w, err)
		return
	}
	result, content, err := s.render(r.Context(), isolation.Confine(s.cfg.Tree, who, sp.tenant.own), sp, format)
	if err != nil {
		refuse(w, err)
		return
	}

	doc := result.doc
	for _, problem := range limitProblems(doc.Problems()) {
		h.Add("Banyan-Incomplete", url.PathEscape(controller.Clip(problem, 600)))
	}
	h.Set("Banyan-Missing-Nodes", strconv.Itoa(len(doc.Missing)))
	h.Set("Content-Type", document.MediaTypes[format])
	h.Set("Content-Length", strconv.Itoa(len(content)))
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": fileName(name, doc, format)}))
	_, _ = w.Write(content) // it fails only when the client has gone
}

// limitProblems returns the first maxProblemHeaders problems, and says how many more there are.
func limitProblems(problems []string) []string {
	if more := len(problems) - maxProblemHeaders; more > 0 {
		return append(problems[:maxProblemHeaders:maxProblemHeaders], "The report lists "+strconv.Itoa(more)+" more.")
	}
	return problems
}

func fileName(name string, doc *document.Document, format string) string {
	return name + "-" + cmp.Or(doc.From, doc.Until).Format(time.DateOnly) + "." + format
}

// request reads the parameters: saved or type, format, and settings that replace the saved ones.
func (s *Service) request(who access.Principal, rawQuery string) (sp *spec, name, format string, err error) {
	given, err := url.ParseQuery(rawQuery)
	if err != nil {
		return nil, "", "", model.Errorf(model.KindInvalid, "the parameters are malformed: %w", err)
	}
	if format = cmp.Or(given.Get(settingFormat), "json"); document.MediaTypes[format] == "" {
		return nil, "", "", invalid.Setting(settingFormat, "use json, csv, xlsx, html or pdf", "there is no format %.20q", format)
	}
	schema, known := schemas[given.Get("type")]
	c := tree.Context{Schema: &schema}
	name = given.Get("type")
	if given.Has("saved") {
		if c, err = s.lookup(who, given.Get("saved")); err != nil {
			return nil, "", "", err
		}
		name = c.Path.Base()
	} else if !known {
		return nil, "", "", invalid.Setting("type", "use table, availability, alerts, consumption, query or usage, or the path of a saved report", "there is no report %.40q", name)
	}

	var place tenantPlace
	if given.Has("saved") {
		place, _ = placeOf(s.cfg.Tree, &c)
	}
	values, err := parseSettings(c.Schema, given)
	if err != nil {
		return nil, "", "", err
	}
	s.resolveForTenant(who, values)
	sp, err = s.specOf(c.Schema.Kind, func(name string) model.Value {
		if v, replaced := values[name]; replaced {
			return v
		}
		return place.setting(&c, name)
	}, s.cfg.Now())
	if err == nil && given.Has("saved") {
		sp.title, sp.saved = cmp.Or(c.Label, name), c.Path
		sp.tenant = place
	}
	if logo := values[settingLogo].Text(); err == nil && logo != "" && logo != noLogo {
		_, err = findLogo(s.cfg.Tree, s.cfg.Router.Decider(), who, logo)
	}
	return sp, name, format, err
}

func parseSettings(schema *model.Schema, given url.Values) (map[string]model.Value, error) {
	values, names := map[string]model.Value{}, ""
	own := schema.Settings[:len(schema.Settings)-len(delivery)]
	for _, setting := range own {
		names += " " + setting.Name
	}
	for name, texts := range given {
		i := slices.IndexFunc(own, func(s model.Setting) bool { return s.Name == name })
		switch {
		case len(texts) > 1:
			return nil, model.Errorf(model.KindInvalid, "%.60q is given twice", name)
		case name == "saved" || name == "type" || name == settingFormat:
		case i < 0:
			return nil, &model.Error{Kind: model.KindInvalid, Detail: "there is no setting " + strconv.Quote(controller.Clip(name, 60)), Remedy: "use one of:" + names}
		default:
			var err error
			if values[name], err = model.ParseText(own[i].Type, texts[0]); err != nil {
				return nil, invalid.In(name, err)
			}
		}
	}
	return values, nil
}

// lookup finds a saved report whose settings the user may read.
func (s *Service) lookup(who access.Principal, text string) (tree.Context, error) {
	const op = "report"
	path, err := model.ParsePath(text)
	if err != nil {
		return tree.Context{}, err
	}
	c, err := s.cfg.Router.Look(who, op, model.Address{Path: path})
	if err != nil {
		return c, err
	}
	switch _, inTenant := placeOf(s.cfg.Tree, &c); {
	case !isReport(c.Schema.Kind):
		return c, model.Errorf(model.KindInvalid, "%s is of kind %s, not a table or a report", path, c.Schema.Kind)
	case !controller.Own(&c) && !inTenant:
		return c, &model.Error{
			Kind: model.KindUnsupported, Detail: text + " belongs to another node, and its paths are that node's",
			Remedy: "run it at that node, download one of its stored runs, or call its function send",
		}
	}

	for _, setting := range c.Schema.Settings {
		if setting.Name == settingTo { // a run does not show its recipients
			continue
		}
		entity := access.Entity{Path: path, Kind: c.Schema.Kind, Name: setting.Name, Sort: model.EntrySetting}
		if err := s.cfg.Router.Decide(who, entity, model.RightView, false).Err(op, model.Address{Path: path}); err != nil {
			return c, err
		}
	}
	return c, nil
}

// refuse answers with a problem document, as the REST API does.
func refuse(w http.ResponseWriter, err error) {
	kind := model.KindOf(err)
	status := cmp.Or(map[model.ErrorKind]int{
		model.KindInvalid: http.StatusBadRequest, model.KindUnsupported: http.StatusBadRequest, model.KindDenied: http.StatusForbidden,
		model.KindNotFound: http.StatusNotFound, model.KindExhausted: http.StatusUnprocessableEntity, model.KindTimeout: http.StatusGatewayTimeout,
	}[kind], http.StatusServiceUnavailable)
	problem := map[string]any{
		"type": "urn:banyan:problem:" + kind.String(), "status": status, "title": http.StatusText(status), "kind": kind.String(), "detail": err.Error(),
	}
	if known := (*model.Error)(nil); errors.As(withSettingInText(err), &known) {
		bare := model.Error{Kind: kind, Detail: known.Detail, Err: known.Err}
		problem["detail"] = bare.Error()
		problem["remedy"] = known.Remedy
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(problem) // it fails only when the client has gone
}
