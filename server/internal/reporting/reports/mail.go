package reports

import (
	"context"
	"fmt"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

// authorOf returns the user who last changed a report, and with whose current rights it is mailed.
func (s *Service) authorOf(c *tree.Context) (access.Principal, error) {
	a, err := runas.ParseWatcher(c.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil || !a.Present(s.cfg.Tree, s.cfg.Router.Decider(), c.Path, c.Schema.Kind) {
		return access.Principal{}, &model.Error{
			Kind: model.KindDenied, Detail: runas.Gone, Remedy: "set one of its settings again to take it over",
		}
	}
	return a.Principal, nil
}

// authorProblem says why a report's schedule cannot run, or is empty.
func (s *Service) authorProblem(c *tree.Context) string {
	scheduled := c.SettingNamed(settingSchedule).Text() != "" && c.SettingNamed(settingEnabled).Bool()
	if _, err := s.authorOf(c); scheduled && err != nil {
		return runas.Gone
	}
	return ""
}

func checkDelivery(p *controller.Proposal, now time.Time) error {
	if format := p.After(settingFormat).Text(); document.MediaTypes[format] == "" {
		return invalid.Setting(settingFormat, "use pdf, xlsx, csv or html", "there is no format %.20q", format)
	}
	expression := p.After(settingSchedule).Text()
	channel := p.After(settingChannel).Text()
	if expression != "" {
		first, err := schedule.Next(expression, now)
		if err != nil {
			return invalid.In(settingSchedule, err)
		}
		if second, err := schedule.Next(expression, first); err == nil && second.Sub(first) < time.Minute {
			return invalid.Setting(settingSchedule, "write @every 1m or longer", "a report is made at most once a minute")
		}
	}

	switch retention := p.After(settingRetention).Duration(); {
	case retention < 0:
		return invalid.Setting(settingRetention, "use 0 to store nothing", "it is negative")
	case expression != "" && channel == "" && retention == 0:
		return invalid.Setting(settingRetention, "set a retention or a channel", "scheduled runs would be neither stored nor mailed")
	case channel == "" && p.After(settingTo).Text() == "":
		return nil
	}
	_, err := mailChannel(p.Tree, p.Rights, p.By, p.Path, p.After)
	return err
}

// mailChannel returns a report's channel, which must be a local email channel that the user may
// operate. Mailing to other addresses than the channel's needs the right to administer it.
func mailChannel(view controller.View, rights *access.Decider, who access.Principal, report model.Path, get settings) (tree.Context, error) {
	need := model.RightOperate
	if to := get(settingTo).Text(); to != "" {
		need = model.RightAdminister
		if err := notify.CheckAddresses(to); err != nil {
			return tree.Context{}, err
		}
	}

	path, err := model.ParsePath(get(settingChannel).Text())
	if err != nil {
		return tree.Context{}, invalid.Setting(settingChannel, "write the path of an email channel, like /channels/mail", "mail needs a channel")
	}
	c, exists := view.Lookup(path)
	var decision access.Decision
	if exists {
		decision = rights.Decide(access.Question{Principal: who, Entity: access.Entity{Path: path, Kind: c.Schema.Kind}, Need: need})
	}

	switch {
	case !decision.Visible:
		return c, invalid.Setting(settingChannel, isolation.ChannelRemedy(view, report), "there is no channel %s", path)
	case c.Schema.Kind != notify.KindEmail || !controller.Own(&c):
		return c, invalid.Setting(settingChannel, "name a channel of kind email on this node", "%s cannot send this node's mail", path)
	}
	return c, decision.Err("mail through", model.Address{Path: path})
}

// mailing is one mail of a report.
type mailing struct {
	at         time.Time // the report is as of this time
	scheduled  bool      // the file that was stored is sent, if there is one
	remark     string    // goes into the text
	recipients []string  // nil means all of the channel's
}

// mail makes one attempt to send a report.
func (s *Service) mail(ctx context.Context, c *tree.Context, m mailing) (sent notify.Receipt, err error) {
	who, err := s.authorOf(c)
	if err != nil {
		return sent, err
	}
	channel, err := mailChannel(s.cfg.Tree, s.cfg.Router.Decider(), who, c.Path, c.SettingNamed)
	if err != nil {
		return sent, withSettingInText(err)
	}
	var e *edition
	if m.scheduled {
		e = s.storedEdition(ctx, who, c, m.at)
	}
	if e == nil {
		if e, err = s.makeEdition(ctx, who, c, m.at); err != nil {
			return sent, err
		}
	}
	return s.cfg.Notify.Mail(ctx, &channel, notify.Letter{
		ID: fmt.Sprintf("%s.%d", c.ID, m.at.UnixMilli()), Subject: e.mail.Subject, Text: strings.Join([]string{e.mail.Text, m.remark, e.mail.Origin}, "\n"),
		FileName: e.File, MediaType: document.MediaTypes[e.Format], Content: e.content, To: c.SettingNamed(settingTo).Text(), Recipients: m.recipients,
	})
}
