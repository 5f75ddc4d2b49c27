package reports

import (
	"cmp"
	"context"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

const (
	kindLogo     = "logo"
	settingImage = "image"
	noLogo       = "none"
)

var (
	logoSchema = model.Schema{
		Kind: kindLogo, Description: "A picture for the top of reports. The one at /reports/logo is the default.",
		Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed},
		Settings: []model.Setting{
			model.EmptyOption(settingImage, model.Plain, model.TypeBytes, "A PNG or JPEG file of at most 256 KiB and 2,048 pixels each way."),
		},
	}
	defaultLogo = model.MustPath("/reports/logo")
)

// logos is the controller of the kind logo.
type logos struct{ controller.Passive }

// Check refuses an image that reports cannot draw.
func (logos) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if _, err := document.ParseLogo(p.After(settingImage).Bytes()); err != nil {
		return invalid.Setting(settingImage, "give a small PNG or JPEG file, in base64", "%v", err)
	}
	return nil
}

// findLogo returns the logo at a path, if a user may see it.
func findLogo(view controller.View, rights *access.Decider, who access.Principal, text string) (tree.Context, error) {
	path, err := model.ParsePath(text)
	if err != nil {
		return tree.Context{}, invalid.In(settingLogo, err)
	}
	c, exists := view.Lookup(path)
	image := access.Entity{Path: path, Kind: kindLogo, Name: settingImage, Sort: model.EntrySetting}
	if !exists || c.Schema.Kind != kindLogo || !rights.Decide(access.Question{Principal: who, Entity: image, Need: model.RightView}).Allowed {
		return c, invalid.Setting(settingLogo, "name a context of the kind logo, or none", "there is no logo %s", path)
	}
	return c, nil
}

// addLogo puts the chosen logo on the document, or else the default of the node or of the report's
// tenant. A missing logo does not fail the report.
func (r *run) addLogo() {
	if r.logo == noLogo {
		return
	}
	standard, _ := r.tenant.home.Join(defaultLogo) // six short segments always fit
	c, err := findLogo(r.cfg.Tree, r.authorizer, r.who, cmp.Or(r.logo, standard.String()))
	if err == nil {
		r.doc.Logo, err = document.ParseLogo(c.SettingNamed(settingImage).Bytes())
	}
	if err != nil && r.logo != "" {
		r.doc.Notes = append(r.doc.Notes, "The logo "+r.logo+" is not available.")
	}
}
