package statuspages

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

const (
	kindNotice = isolation.KindStatusNotice

	settingType  = "type"
	settingText  = "text"
	settingFrom  = "from"
	settingUntil = "until"

	typeNotice      = "notice"
	typeIncident    = "incident"
	typeMaintenance = "maintenance"

	maxNotices = 100  // of one page
	maxText    = 2000 // characters
)

var noticeTypes = []string{typeNotice, typeIncident, typeMaintenance}

var noticeSchema = model.Schema{
	Kind: kindNotice, Description: "A notice or planned maintenance on the status page that it is directly below. Its texts are public.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: notUndone,
	},
	Form: model.Form{
		{Setting: settingTitle, Basic: true},
		{Setting: settingType, Basic: true, Choices: noticeTypes},
		{Setting: settingText, Basic: true, Syntax: model.SyntaxLines},
		{Setting: settingFrom, Basic: true},
		{Setting: settingUntil, Basic: true},
		{Setting: settingServices, Basic: true, Syntax: model.SyntaxLines},
	},
	Settings: []model.Setting{
		model.TextOption(settingTitle, model.Plain, "Its heading."),
		model.Option(settingType, model.Plain, model.String(typeNotice), "notice, incident or maintenance."),
		model.TextOption(settingText, model.Plain, "Plain text of up to 2,000 characters."),
		model.EmptyOption(settingFrom, model.Plain, model.TypeTime, "When it begins; by default when it is saved. Only maintenance is shown before."),
		model.EmptyOption(settingUntil, model.Plain, model.TypeTime, "When it ends. Maintenance needs one."),
		model.TextOption(settingServices, model.Plain, "The names of the services that it concerns, one on each line. Empty is all."),
	},
}

// notice holds the settings of a notice's context.
type notice struct {
	kind, title, text string
	from, until       time.Time // until is zero while it has no end
	services          []string
}

func noticeOf(get func(setting string) model.Value) notice {
	n := notice{kind: get(settingType).Text(), title: get(settingTitle).Text(), text: get(settingText).Text(), from: get(settingFrom).Time().Std()}
	if until := get(settingUntil).Time(); until != 0 {
		n.until = until.Std()
	}
	for line := range strings.Lines(get(settingServices).Text()) {
		if name := strings.TrimSpace(line); name != "" {
			n.services = append(n.services, name)
		}
	}
	return n
}

func (n *notice) hasEnded(now time.Time) bool { return !n.until.IsZero() && !n.until.After(now) }

func (n *notice) isActive(now time.Time) bool { return !n.from.After(now) && !n.hasEnded(now) }

func (n *notice) concerns(service string) bool {
	return len(n.services) == 0 || slices.Contains(n.services, service)
}

func noticesBelow(in controller.View, page model.Path) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(in, page), func(c tree.Context) bool { return c.Schema.Kind != kindNotice })
}

// notices is the controller of notices.
type notices struct {
	controller.Passive
	now func() time.Time
}

// Check refuses a notice that comes over a link, has no page, or cannot be shown whole.
func (c notices) Check(_ context.Context, p *controller.Proposal) error {
	if err := refuseLink(p.By); err != nil || p.Op == controller.OpRemove {
		return err
	}
	page, exists := p.Tree.Lookup(p.Path.Parent())
	if !exists || page.Schema.Kind != kindPage {
		return model.Errorf(model.KindInvalid, "a %s must be directly below a status page", kindNotice)
	}
	if p.Op == controller.OpCreate && len(noticesBelow(p.Tree, page.Path)) >= maxNotices {
		return model.Errorf(model.KindExhausted, "the page has %d notices, which is the limit: remove an old one", maxNotices)
	}

	if p.After(settingFrom).Time() == 0 {
		p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return a.Name == settingFrom })
		p.Settings = append(p.Settings, model.Argument{Name: settingFrom, Value: model.Instant(model.TimeOf(c.now()))})
	}
	n := noticeOf(p.After)
	if err := n.validate(); err != nil {
		return err
	}

	if _, given := p.Given(settingServices); !given {
		return nil // a service that was renamed since must not prevent ending the notice
	}
	services, _ := parseServices(page.SettingNamed(settingServices)) // the page's controller has accepted it
	for _, name := range n.services {
		if !slices.ContainsFunc(services, func(s service) bool { return s.name == name }) {
			return invalid.Setting(settingServices, "", "the page has no service %.100q", name)
		}
	}
	return nil
}

func (n *notice) validate() error {
	switch length := utf8.RuneCountInString(n.text); {
	case !slices.Contains(noticeTypes, n.kind):
		return invalid.Setting(settingType, "use notice, incident or maintenance", "there is no type %.20q", n.kind)
	case length > maxText:
		return invalid.Setting(settingText, "", "the text has %d characters, and the limit is %d", length, maxText)
	case n.kind == typeMaintenance && n.until.IsZero():
		return invalid.Setting(settingUntil, "", "maintenance needs an end")
	case n.hasEnded(n.from):
		return invalid.Setting(settingUntil, "", "it must end after it begins")
	}
	return checkLine(settingTitle, "the title", n.title)
}
