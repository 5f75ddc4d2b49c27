package statuspages

import (
	"context"
	"strings"
	"unicode/utf8"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

const (
	kindPage = isolation.KindStatusPage

	settingTitle       = "title"
	settingServices    = "services"
	settingLogo        = "logo"
	settingTimezone    = "timezone"
	settingPublication = "publication"
	settingChosen      = "chosen"

	variableVisibility = "visibility"
	variableURL        = "url"
	variableProblem    = "problem"

	functionPublish   = "publish"
	functionUnpublish = "unpublish"

	maxTitle = 100 // characters, also of a service's name
)

// folder holds the node's own pages. A tenant's one page is the child tenantPage of the tenant.
var folder = model.MustPath("/status-pages")

const tenantPage = "status-page"

const notUndone = "an undo publishes nothing"

var pageSchema = model.Schema{
	Kind: kindPage, Description: "A public page with the state and uptime of chosen services. It is off until it is published.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "the page goes offline",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: notUndone, Watches: true,
	},
	Form: model.Form{
		{Setting: settingTitle, Basic: true},
		{Setting: settingServices, Basic: true},
		{Setting: settingLogo, Basic: true},
		{Setting: settingTimezone, Basic: true, Syntax: model.SyntaxTimeZone},
		{Setting: settingPublication, Internal: true},
		{Setting: settingChosen, Internal: true},
	},
	Settings: append([]model.Setting{
		model.Option(settingTitle, model.Plain, model.String("Status"), "The page's heading.").ForAdministrators(),
		model.Option(settingServices, model.HoldsPaths, model.TableValue(&model.Table{Columns: serviceColumns}),
			"What it shows, in this order: a public name and a device in each row. Rows with the same name are one service.").ForAdministrators(),
		model.EmptyOption(settingLogo, model.Plain, model.TypeBytes, "A PNG or JPEG file of at most 256 KiB and 2,048 pixels each way.").ForAdministrators(),
		model.TextOption(settingTimezone, model.Plain, "The time zone of its days and times, like Europe/Berlin. Without it, the node's is stored.").ForAdministrators(),
		model.TextOption(settingPublication, model.Plain, "Written by the node when the page is published.").ForAdministrators(),
		model.TextOption(settingChosen, model.Plain, "Written by the node: the IDs of the devices that were chosen.").ForAdministrators(),
	}, runas.Settings...),
	Variables: []model.Variable{
		{Name: variableVisibility, Type: model.TypeString, Description: "published, unpublished, or not-allowed while the provider does not allow a tenant's page."},
		{Name: variableURL, Type: model.TypeString, Description: "Where it is served while it is published."},
		{Name: variableProblem, Type: model.TypeString, Description: "Says so if a service is unknown because one of its devices cannot be read."},
		runas.Variable,
	},
	Functions: []model.Function{{
		Name: functionPublish, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Shows the page to anybody who knows its URL.",
		Results: []model.Field{{Name: variableURL, Type: model.TypeString, Description: "Where it is served."}},
	}, {
		Name: functionUnpublish, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Takes the page offline at once, and keeps its settings.",
	}},
}

// implied keeps the publication, the IDs of the devices and the author out of settings files.
func implied(c *tree.Context, setting string) bool {
	return setting == settingPublication || setting == settingChosen || runas.Implied(c, setting)
}

// Check lets only this node's administrators change a page, validates it, and records its author.
func (s *Service) Check(_ context.Context, p *controller.Proposal) error {
	if err := refuseLink(p.By); err != nil {
		return err
	}
	question := access.Question{Principal: p.By, Entity: access.Entity{Path: p.Path, Kind: kindPage}, Need: model.RightAdminister}
	if err := p.Rights.Decide(question).Err(p.Op.String(), model.Address{Path: p.Path}); err != nil || p.Op == controller.OpRemove {
		return err
	}
	if err := checkPlace(p); err != nil {
		return err
	}
	if _, given := p.Given(settingPublication); given {
		return invalid.Setting(settingPublication, "call publish or unpublish", "this setting is written by the node")
	}
	if _, given := p.Given(settingChosen); given {
		return invalid.Setting(settingChosen, "set "+settingServices, "this setting is written by the node")
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}

	if err := checkLine(settingTitle, "the title", p.After(settingTitle).Text()); err != nil {
		return err
	}
	if _, err := schedule.ParseZone(p.After(settingTimezone).Text()); err != nil {
		return invalid.In(settingTimezone, err)
	}
	if logo, _ := p.Given(settingLogo); len(logo.Bytes()) > 0 {
		if _, err := document.ParseLogo(logo.Bytes()); err != nil {
			return invalid.Setting(settingLogo, "give a small PNG or JPEG file", "%v", err)
		}
	}
	if err := checkServices(p); err != nil {
		return err
	}
	recordDeviceIDs(p)
	return runas.Sign(p)
}

func refuseLink(who access.Principal) error {
	if who.Link == "" {
		return nil
	}
	return &model.Error{Kind: model.KindDenied, Detail: "a status page cannot be changed over a link", Remedy: "sign in at the node that serves it"}
}

func checkPlace(p *controller.Proposal) error {
	tenant, inside := isolation.Above(p.Tree, p.Path)
	switch {
	case !inside && p.Path.Parent() != folder:
		return controller.Misplaced(kindPage, folder)
	case inside && p.Path.String() != tenant.Path.String()+"/"+tenantPage:
		return model.Errorf(model.KindInvalid, "a tenant has one status page, at %s/%s", tenant.Path, tenantPage)
	}
	return nil
}

// checkLine refuses a heading or a name that is blank, too long, or has several lines.
func checkLine(setting, what, text string) error {
	switch length := utf8.RuneCountInString(text); {
	case strings.TrimSpace(text) == "":
		return invalid.Setting(setting, "", "%s is empty", what)
	case length > maxTitle:
		return invalid.Setting(setting, "", "%s has %d characters, and the limit is %d", what, length, maxTitle)
	case strings.ContainsAny(text, "\r\n"):
		return invalid.Setting(setting, "", "%s has a line break", what)
	}
	return nil
}
