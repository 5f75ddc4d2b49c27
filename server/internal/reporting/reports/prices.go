package reports

import (
	"context"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/reporting/reports/pricing"
)

const (
	kindPriceList = "price-list"
	settingPrices = "prices"
)

var prices = model.TextOption(settingPrices, model.HoldsPaths, "The path of a price list, which adds amounts and a total. Empty is none.")

var priceListSchema = model.Schema{
	Kind: kindPriceList, Description: "A currency, a monthly fee and prices with their dates, for consumption and usage reports.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "the reports that name it fail",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: model.Form{
		{Setting: pricing.SettingCurrency, Basic: true, Example: "EUR"},
		{Setting: pricing.SettingFee, Basic: true, Syntax: model.SyntaxLines, Example: "12.50"},
		{Setting: pricing.SettingPrices, Basic: true, Syntax: model.SyntaxLines, Example: "0.30 per kWh; 0.32 per kWh from 2027-01-16"},
	},
	Settings: []model.Setting{
		model.TextOption(pricing.SettingCurrency, model.Plain, "The code of the currency, like EUR or USD."),
		model.TextOption(pricing.SettingFee, model.Plain, "The fixed fee for a month, like 12.50; 14 from 2027-01-01. Empty is none."),
		model.TextOption(pricing.SettingPrices, model.Plain, "Entries like 0.30 per kWh from 2027-01-01 until 2027-12-31, on lines or separated by semicolons. "+
			"The dates are optional. Those per device, probe, user or GiB are for a month."),
	},
}

// priceLists is the controller of the kind price-list.
type priceLists struct{ controller.Passive }

func priceListKind() controller.Declaration {
	return controller.Declaration{Schema: priceListSchema, Kind: controller.Kind{Controller: priceLists{}, Folder: model.MustPath("/prices")}}
}

// Check refuses a list that cannot be read in exactly one way.
func (priceLists) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	_, err := parsePriceList(p.After)
	return err
}

func parsePriceList(get settings) (*pricing.List, error) {
	return pricing.Parse(get(pricing.SettingCurrency).Text(), get(pricing.SettingFee).Text(), get(pricing.SettingPrices).Text())
}

// findPriceList returns the price list at a path, if a user may read all of it.
func findPriceList(view controller.View, rights *access.Decider, who access.Principal, text string) (*pricing.List, model.Path, error) {
	path, err := model.ParsePath(text)
	if err != nil {
		return nil, path, invalid.In(settingPrices, err)
	}
	if tenant, inside := isolation.Above(view, path); inside { // at a front node, the list is on the tenant's worker
		path, _ = isolation.Home(tenant.Path, tenant.SettingNamed(isolation.SettingWorker).Text()).Join(isolation.Relative(view, path))
	}
	c, exists := view.Lookup(path)
	readable := exists && c.Schema.Kind == kindPriceList
	for _, setting := range priceListSchema.Settings {
		readable = readable && sourceEntry{kindPriceList, setting.Name, model.EntrySetting}.visible(rights, who, path)
	}
	if !readable {
		return nil, path, invalid.Setting(settingPrices, "name a context of the kind price-list", "there is no price list %s", text)
	}
	list, err := parsePriceList(c.SettingNamed)
	return list, path, err
}

// loadPrices reads the report's price list, if it names one.
func (r *run) loadPrices() error {
	if r.prices == "" {
		return nil
	}
	list, path, err := findPriceList(r.cfg.Tree, r.authorizer, r.who, r.prices)
	if err != nil {
		return err
	}
	for _, setting := range priceListSchema.Settings {
		r.addSource(path, kindPriceList, setting.Name, model.EntrySetting)
	}
	r.bill = &bill{list: list}
	if _, stale := r.cfg.Tree.Staleness(path); stale {
		r.doc.Warn("The node with the price list %s is not connected, so the prices may be out of date.", path)
	}
	return nil
}
