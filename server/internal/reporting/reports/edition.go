package reports

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

// edition is the rendered result of one run of a saved report, ready to be stored or mailed. It is
// made with the rights of the report's author.
type edition struct {
	storedRun
	mail    mailText
	sources []byte // packed; nil if there are too many
	content []byte

	locations sourceLocations
}

type mailText struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Origin  string `json:"origin"`
}

func runID(at time.Time) string { return at.UTC().Format(idLayout) }

// makeEdition makes a saved report as of a time.
func (s *Service) makeEdition(ctx context.Context, who access.Principal, c *tree.Context, at time.Time) (*edition, error) {
	e := &edition{storedRun: storedRun{ID: runID(at), Made: s.cfg.Now(), Format: c.SettingNamed(settingFormat).Text()}}
	if c.Schema.Kind == kindTable {
		at = e.Made // even a delayed table has current values, so it gets the current time
	}
	sp, err := s.specOf(c.Schema.Kind, c.SettingNamed, at)
	if err != nil {
		return nil, withSettingInText(err)
	}

	sp.title = cmp.Or(c.Label, c.Path.Base())
	sp.saved = c.Path
	sp.tenant, _ = placeOf(s.cfg.Tree, c)
	sp.traced = true
	r, content, err := s.render(ctx, who, sp, e.Format)
	if err != nil {
		// The error is shown to users who may see less than the author, so it must not name any context.
		return nil, &model.Error{
			Kind: model.KindOf(err), Detail: fmt.Sprintf("the report could not be made (%s)", model.KindOf(err)), Remedy: "`banyan report " + c.Path.String() + "` shows why",
		}
	}
	all := r.sources()
	if packed, fits := all.pack(); fits {
		e.sources, e.locations = packed, s.locateSources(all)
	}
	e.content = content
	e.Bytes = len(content)
	e.mail = mailOf(r.doc)
	e.Period = r.doc.Subtitle
	e.File = fileName(c.Path.Base(), r.doc, e.Format)
	e.Problems = len(r.doc.Problems())
	return e, nil
}

func mailOf(doc *document.Document) mailText {
	subject := doc.Title + ": " + doc.Subtitle
	lines := []string{doc.Title, doc.Subtitle, ""}
	if problems := doc.Problems(); len(problems) > 0 {
		subject += " (incomplete)"
		lines = append(lines, "This report is incomplete.", doc.Labelled(strings.Join(limitProblems(problems), "\n")), "")
	}
	for _, f := range doc.Figures {
		lines = append(lines, f.Label+": "+f.Value)
	}
	return mailText{subject, strings.Join(lines, "\n"), doc.Origin}
}

// storedEdition returns the stored run of a time, or nil if there is none that a user may see.
func (s *Service) storedEdition(ctx context.Context, who access.Principal, c *tree.Context, at time.Time) *edition {
	e := &edition{}
	described, _, err := s.cfg.Store.Record(ctx, spaceRuns, c.ID.String()+"/"+runID(at))
	if err != nil || json.Unmarshal(described, &e.storedRun) != nil {
		return nil
	}
	packed, _ := s.storedFile(ctx, c, e.ID, resultSources) // if the read fails, so do the checks below
	if s.isWithheld(packed) {                              // the recipients of its mail need not be administrators
		return nil
	}
	mail, _ := s.storedFile(ctx, c, e.ID, "mail")
	for i := range e.parts() {
		part, _ := s.storedFile(ctx, c, e.ID, i)
		e.content = append(e.content, part...)
	}
	if len(e.content) != e.Bytes || json.Unmarshal(mail, &e.mail) != nil || !maySee(s.cfg.Router.Decider(), who, model.Root, packed) {
		return nil
	}
	return e
}

// storeRun makes a saved report as of a time, and stores it.
func (s *Service) storeRun(ctx context.Context, c *tree.Context, at time.Time) error {
	who, err := s.authorOf(c)
	if err != nil {
		return err
	}
	if c.SettingNamed(settingRetention).Duration() == 0 {
		return &model.Error{Kind: model.KindInvalid, Detail: "its retention is 0, so nothing is stored", Remedy: "set its retention"}
	}
	e, err := s.makeEdition(ctx, who, c, at)
	if err != nil {
		return err
	}
	return s.saveEdition(ctx, c, e)
}
