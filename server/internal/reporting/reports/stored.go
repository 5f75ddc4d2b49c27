package reports

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

// The functions for stored runs. Their results carry the sources of each run from node to node, and
// every node on the route checks them, because the owner knows only its export, not the user.
const (
	functionStore    = "store"
	functionStored   = "stored"
	functionDownload = "download"

	resultRuns     = "runs"
	resultSources  = "sources"
	resultOrigin   = "origin"
	resultWithheld = "withheld"
	// relayed is an argument that only a node can add, and that an older node refuses. A request that
	// has it has therefore passed no node that would skip the check.
	relayed = "relayed"
)

var (
	runColumns = []model.Column{
		{Name: "id", Type: model.TypeString}, {Name: "made", Type: model.TypeTime}, {Name: "period", Type: model.TypeString},
		{Name: "file", Type: model.TypeString}, {Name: "bytes", Type: model.TypeInt64}, {Name: "complete", Type: model.TypeBool},
	}
	sourceFields = []model.Field{
		{Name: resultSources, Type: model.TypeTable, Optional: true, Description: "Only between nodes: what the runs were made from."},
		{Name: resultOrigin, Type: model.TypeString, Optional: true, Description: "Only between nodes: the report's path at its owner."},
	}
	storedFunctions = []model.Function{{
		Name: functionStore, Right: model.RightConfigure, Description: "Makes it now, with its author's rights, and stores it.",
		Results: []model.Field{{Name: "id", Type: model.TypeString, Description: "Of the stored run."}},
	}, {
		Name: functionStored, Right: model.RightView, Idempotent: true, Description: "Lists the stored runs whose content you may see, newest first.",
		Parameters: []model.Field{{Name: "before", Type: model.TypeString, Optional: true, Description: "The result next of the page before."}},
		Results: append([]model.Field{
			{Name: resultRuns, Type: model.TypeTable, Description: "One row for each run."},
			{Name: "next", Type: model.TypeString, Description: "Empty on the last page."},
			{Name: resultWithheld, Type: model.TypeString, Optional: true, Description: "The IDs of the runs that hold withdrawn data, separated by spaces. Only this node's administrators can read those."},
		}, sourceFields...),
	}, {
		Name: functionDownload, Right: model.RightView, Idempotent: true, Description: "Returns a part of a stored run, if you may see all of its content.",
		Parameters: []model.Field{
			{Name: "id", Type: model.TypeString, Description: "Of the run."},
			{Name: "part", Type: model.TypeInt64, Optional: true, Description: "Counted from 0, in steps of 256 KiB."},
		},
		Results: append([]model.Field{
			{Name: resultRuns, Type: model.TypeTable, Description: "The run's row."},
			{Name: "content", Type: model.TypeBytes, Description: "The part."},
		}, sourceFields...),
	}}
)

func errNoRun() error {
	return &model.Error{Kind: model.KindInvalid, Detail: "there is no such stored run, or it has content that you may not see", Remedy: "`banyan report PATH --list` shows those that you may"}
}

// answerSources holds the distinct sources of the runs in an answer, each with the IDs of its runs.
type answerSources struct {
	ids   map[string][]string // by packed sources
	bytes int
}

func (p *answerSources) table() model.Value {
	t := &model.Table{Columns: []model.Column{{Name: "ids", Type: model.TypeString}, {Name: resultSources, Type: model.TypeBytes}}}
	for packed, ids := range p.ids {
		t.Rows = append(t.Rows, []model.Value{model.String(strings.Join(ids, " ")), model.Bytes([]byte(packed))})
	}
	return model.TableValue(t)
}

// answerStored answers the functions stored and download at the owner.
func (s *Service) answerStored(ctx context.Context, c *tree.Context, function string, given controller.Arguments, who access.Principal) ([]model.Argument, error) {
	if who.Link != "" && !given[relayed].Bool() {
		return nil, &model.Error{Kind: model.KindUnsupported, Detail: "a node on the way is too old to check the rights to a stored report", Remedy: "upgrade it"}
	}
	all, err := s.storedRuns(ctx, c.ID.String()+"/")
	if err != nil {
		return nil, err
	}
	rows := &model.Table{Columns: runColumns}
	known := &answerSources{ids: map[string][]string{}}
	last := ""
	other := model.Argument{Name: "next", Value: model.String("")}
	var withheld []string
	for _, r := range slices.Backward(all[c.ID.String()]) {
		before := given.Text("before", "")
		onEarlierPage := before != "" && r.ID >= before
		notRequested := function == functionDownload && r.ID != given.Text("id", "")
		if onEarlierPage || notRequested {
			continue
		}
		packed, err := s.storedFile(ctx, c, r.ID, resultSources)
		if model.KindOf(err) == model.KindInvalid { // it has just been deleted
			continue
		} else if err != nil {
			return nil, err
		}
		if s.isWithheld(packed) {
			if !s.mayReadWithheld(who) {
				continue
			}
			withheld = append(withheld, r.ID)
		}
		if known.ids[string(packed)] == nil {
			known.bytes += len(packed)
			if known.bytes > maxSourcesBytes {
				other.Value = model.String(last)
				break
			}
		}
		known.ids[string(packed)] = append(known.ids[string(packed)], r.ID)
		last = r.ID
		rows.Rows = append(rows.Rows, []model.Value{
			model.String(r.ID), model.Instant(model.TimeOf(r.Made)), model.String(r.Period), model.String(r.File), model.Int64(int64(r.Bytes)), model.Bool(r.Problems == 0),
		})
	}
	if function == functionDownload {
		part, err := s.storedFile(ctx, c, last, given["part"].Int64())
		if err != nil {
			return nil, err
		}
		other = model.Argument{Name: "content", Value: model.Bytes(part)}
	}

	results, err := s.filter(who, c.Path, function, []model.Argument{
		{Name: resultRuns, Value: model.TableValue(rows)}, other,
		{Name: resultSources, Value: known.table()}, {Name: resultOrigin, Value: model.String(c.Path.String())},
	})
	if err == nil && function == functionStored && len(withheld) > 0 {
		results = append(results, model.Argument{Name: resultWithheld, Value: model.String(strings.Join(withheld, " "))})
	}
	return results, err
}

// filter removes from an answer the runs whose sources a principal may not see at this node.
func (s *Service) filter(who access.Principal, report model.Path, function string, results []model.Argument) ([]model.Argument, error) {
	g := controller.ArgumentsOf(results)
	above, found := strings.CutSuffix(report.String(), g[resultOrigin].Text())
	root, err := model.ParsePath("/" + strings.TrimPrefix(above, "/"))
	runs := g[resultRuns].Table()
	sourceTable := g[resultSources].Table()
	validOrigin := found && err == nil && g[resultOrigin].Text() != ""
	validRuns := runs != nil && slices.Equal(runs.Columns, runColumns)
	validSources := sourceTable != nil && len(sourceTable.Columns) == 2
	if !validOrigin || !validRuns || !validSources {
		return nil, model.Errorf(model.KindCorrupt, "the answer does not say what the stored reports were made from")
	}

	allowed := map[string]bool{}
	visibleSources := slices.DeleteFunc(slices.Clone(sourceTable.Rows), func(row []model.Value) bool {
		visible := maySee(s.cfg.Router.Decider(), who, root, row[1].Bytes())
		for id := range strings.FieldsSeq(row[0].Text()) {
			allowed[id] = visible
		}
		return !visible
	})
	rows := slices.DeleteFunc(slices.Clone(runs.Rows), func(row []model.Value) bool { return !allowed[row[0].Text()] })
	out := []model.Argument{{Name: resultRuns, Value: model.TableValue(&model.Table{Columns: runColumns, Rows: rows})}, {Name: "next", Value: g["next"]}}
	if function == functionDownload {
		out[1] = (model.Argument{Name: "content", Value: g["content"]})
		if len(rows) != 1 {
			return nil, errNoRun()
		}
	}
	if who.Link != "" {
		out = append(out,
			model.Argument{Name: resultSources, Value: model.TableValue(&model.Table{Columns: sourceTable.Columns, Rows: visibleSources})},
			model.Argument{Name: resultOrigin, Value: g[resultOrigin]})
	}
	return out, nil
}

// Relay applies this node's rules to the stored runs of a mounted report.
func (s *Service) Relay(who access.Principal, q *router.Request, forward func() (router.Response, error)) (router.Response, error) {
	if q.Name != functionStored && q.Name != functionDownload {
		return forward()
	}
	if q.Until != 0 { // a queued request is answered without passing here
		return router.Response{}, model.Errorf(model.KindInvalid, "reading stored reports cannot be queued")
	}
	if given := q.Arguments; who.Link == "" {
		q.Arguments = append(slices.Clip(given), model.Argument{Name: relayed, Value: model.Bool(true)})
		defer func() { q.Arguments = given }()
	}
	response, err := forward()
	if err != nil && strings.Contains(err.Error(), strconv.Quote(relayed)) {
		return router.Response{}, &model.Error{Kind: model.KindUnsupported, Detail: "a node on the way is too old to check the rights to a stored report", Remedy: "upgrade it"}
	} else if err == nil {
		response.Results, err = s.filter(who, q.Path, q.Name, response.Results)
	}
	return response, err
}

// serveStored sends a stored run of a local or a mounted report as one file.
func (s *Service) serveStored(w http.ResponseWriter, r *http.Request, who access.Principal, given url.Values) error {
	path, err := model.ParsePath(given.Get("saved"))
	if err != nil || len(given) != 2 {
		return model.Errorf(model.KindInvalid, "stored takes the path of a report in saved, and no other parameter: the file is as it was made")
	}
	if c, err := s.cfg.Router.Look(who, "report", model.Address{Path: path}); err != nil {
		return err
	} else if !isReport(c.Schema.Kind) || c.Schema.FunctionIndex(functionDownload) < 0 {
		return model.Errorf(model.KindInvalid, "%s is not a report that stores its runs", path)
	}

	var content []byte
	var row []model.Value
	for part := int64(0); part == 0 || int64(len(content)) < row[4].Int64(); part++ {
		answer, err := s.cfg.Router.Execute(r.Context(), who, router.Request{Op: controller.OpCall, Path: path, Name: functionDownload, Arguments: []model.Argument{
			{Name: "id", Value: model.String(given.Get(functionStored))}, {Name: "part", Value: model.Int64(part)},
		}})
		if err != nil {
			return err
		}
		g := controller.ArgumentsOf(answer.Results)
		row = g[resultRuns].Table().Rows[0]
		content = append(content, g["content"].Bytes()...)
		if part >= maxFileBytes/partBytes || len(content) > maxFileBytes {
			return model.Errorf(model.KindCorrupt, "the stored report is larger than any can be")
		}
	}

	name, h := row[3].Text(), w.Header()
	mediaType, known := document.MediaTypes[name[strings.LastIndexByte(name, '.')+1:]]
	if !known {
		return model.Errorf(model.KindUnsupported, "the stored report has a format that this node does not know")
	}
	if !row[5].Bool() {
		h.Set("Banyan-Incomplete", url.PathEscape("The report lists what it lacks."))
	}
	h.Set("Content-Type", mediaType)
	h.Set("Content-Security-Policy", "sandbox") // another node wrote it
	h.Set("Content-Length", fmt.Sprint(len(content)))
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	_, _ = w.Write(content) // it fails only when the client has gone
	return nil
}
