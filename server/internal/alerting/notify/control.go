package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/text/secrettext"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/pagerduty"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// channels is the controller of all kinds of channels.
type channels struct {
	controller.Passive
	service *Service
}

// Check refuses settings with which nothing could be sent.
func (c channels) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	if err := c.service.signRemote(p); err != nil {
		return err
	}
	if err := c.service.checkPersonal(p); err != nil {
		return err
	}
	get, err := c.service.proposed(ctx, p)
	if err != nil {
		return err
	}
	ch, err := newChannel(p.Schema.Kind, get)
	if err != nil {
		return err
	}
	return cmp.Or(ch.checkTemplates(), pagerduty.Check(p, get))
}

// proposed returns the settings as they would be after a proposal, with the secrets that it keeps.
func (s *Service) proposed(ctx context.Context, p *controller.Proposal) (settings, error) {
	values := map[string]model.Value{}
	for _, setting := range p.Schema.Settings {
		values[setting.Name] = p.After(setting.Name)
		if _, given := p.Given(setting.Name); setting.Secret && !given && p.At != nil {
			var err error
			values[setting.Name], err = s.cfg.Store.Secret(ctx, p.At.ID, setting.Name)
			if kind := model.KindOf(err); err != nil && kind != model.KindCorrupt && kind != model.KindNotFound {
				return nil, err
			}
		}
	}
	return func(name string) model.Value { return values[name] }, nil
}

// Call runs a function of a channel.
func (c channels) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	s := c.service
	switch function {
	case functionTest:
		return s.test(ctx, at, by)
	case functionPreview:
		return s.preview(ctx, at, given)
	case functionDeliveries:
		return s.deliveries(ctx, at.Path.String(), given)
	case functionResend:
		return s.resend(ctx, at.Path.String())
	}
	return nil, model.Errorf(model.KindUnsupported, "a channel has no function %s", function)
}

// test bypasses the queue, and works on a disabled channel too.
func (s *Service) test(ctx context.Context, at *tree.Context, by access.Principal) ([]model.Argument, error) {
	ch, err := s.channelOf(ctx, at)
	if err != nil {
		return nil, err
	}
	if ch.onlyPersonal {
		address := ch.addressOf(by.Chain.Person.Name)
		if address == "" || by.Link != "" && !s.inTenant(at.Path) {
			return nil, invalid.Input("set it with `banyan oncall contact` on the channel's node", "the test goes to your own %s address, and you have none", ch.medium)
		}
		ch = ch.to(address)
	}

	began := time.Now()
	n := sample(newID(), s.cfg.Name, eventTest, model.SeverityInfo.String(), "Test of "+at.Path.String()+" by "+by.Chain.String(), s.cfg.Now())
	answer, refused := ch.attempt(ctx, n)
	if refused != nil {
		return nil, &model.Error{Kind: model.KindUnavailable, Detail: "the test notification was not delivered: " + refused.Text, Remedy: "check the channel's address and credentials"}
	}
	took := time.Since(began).Round(time.Millisecond)
	if strings.HasPrefix(answer, transport.Accepted) {
		answer += "; check that it has arrived"
	} else {
		answer = "delivered: " + answer
	}
	if ch.stateful { // leave no incident open
		n.ID = newID()
		n.Event = eventResolved
		n.Alerts[0].Active = false
		if _, refused := ch.attempt(ctx, n); refused != nil {
			answer += "; resolving it failed: " + refused.Text
		}
	}

	if err := s.inLoop(ctx, func(d *dispatcher) { d.queue.tested(at.Path.String(), s.cfg.Now()) }); err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "outcome", Value: model.String(answer)}, {Name: "took", Value: model.Duration(took)}}, nil
}

// preview renders a sample notification without sending it.
func (s *Service) preview(ctx context.Context, at *tree.Context, given controller.Arguments) ([]model.Argument, error) {
	event := cmp.Or(given["event"].Text(), eventRaised)
	severity := cmp.Or(given["severity"].Text(), model.SeverityCritical.String())
	if event != eventDigest && !slices.Contains(events, event) {
		return nil, invalid.Setting("event", yamlfile.DidYouMean(event, events), "there is no event %.40q", event)
	}
	if _, err := model.ParseSeverity(severity); err != nil {
		return nil, err
	}
	ch, err := s.channelOf(ctx, at)
	if err != nil {
		return nil, err
	}
	text := clip(cmp.Or(given["message"].Text(), "/devices/example is at 91"), maxMessageBytes)
	n, body, err := ch.preview(message.Example("sample", s.cfg.Name, event, severity, text, s.cfg.Now()))
	if err != nil {
		return nil, err
	}
	shown := func(text string) model.Value { return model.String(secrettext.Masked(text)) } // a template may have a key
	return []model.Argument{{Name: "title", Value: shown(n.Title)}, {Name: "text", Value: shown(n.Text)}, {Name: "body", Value: shown(body)}}, nil
}

var deliveryColumns = []model.Column{
	{Name: "time", Type: model.TypeTime}, {Name: "event", Type: model.TypeString}, {Name: "route", Type: model.TypeString},
	{Name: "alerts", Type: model.TypeInt64}, {Name: "outcome", Type: model.TypeString}, {Name: "attempts", Type: model.TypeInt64},
	{Name: "detail", Type: model.TypeString}, {Name: "updated", Type: model.TypeTime}, {Name: "id", Type: model.TypeString},
}

// deliveries lists what is stored of a channel. It shows nothing of the alerts themselves, because
// the right to view a channel is not the right to view them.
func (s *Service) deliveries(ctx context.Context, path string, given controller.Arguments) ([]model.Argument, error) {
	limit, alert := int64(50), given["alert"].Text()
	if v := given["limit"]; !v.IsNone() {
		if limit = v.Int64(); limit < 1 || limit > 1000 {
			return nil, invalid.Setting("limit", "use 1 to 1000", "%d is out of range", limit)
		}
	}

	found := map[string]*delivery{}
	tenant := s.tenantOf(path)
	// The log comes last: a delivery that finishes in between is then seen twice, and not missed.
	for _, prefix := range []string{queuePrefix, logPrefix} {
		err := s.cfg.Store.Records(ctx, space, prefix, func(_ string, value []byte) error {
			d := &delivery{}
			ofChannel := json.Unmarshal(value, d) == nil && d.Channel == path && d.Tenant == tenant
			if ofChannel && slices.ContainsFunc(d.AlertIDs, func(id string) bool { return strings.HasPrefix(id, alert) }) {
				d.Alerts, found[d.ID+d.Recipient] = nil, d
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	all := make([]*delivery, 0, len(found))
	for _, d := range found {
		all = append(all, d)
	}
	slices.SortFunc(all, func(a, b *delivery) int { return cmp.Or(b.Time.Compare(a.Time), b.Updated.Compare(a.Updated)) })
	table := &model.Table{Columns: deliveryColumns}
	for _, d := range all[:min(len(all), int(limit))] {
		table.Rows = append(table.Rows, []model.Value{
			model.Instant(model.TimeOf(d.Time)), model.String(d.Event), model.String(d.Route), model.Int64(int64(len(d.AlertIDs))), model.String(d.Outcome),
			model.Int64(int64(d.Attempts)), model.String(d.Detail), model.Instant(model.TimeOf(d.Updated)), model.String(d.ID),
		})
	}
	return []model.Argument{{Name: "deliveries", Value: model.TableValue(table)}, {Name: "total", Value: model.Int64(int64(len(all)))}}, nil
}

// resend retries a channel's queue and sends a reminder of its active alerts. It is for a receiver
// that has refused or lost notifications and works again.
func (s *Service) resend(ctx context.Context, path string) ([]model.Argument, error) {
	var alerts []Alert
	err := s.inLoop(ctx, func(d *dispatcher) {
		alerts = d.firing(path)
		d.queue.retryNow(d.queue.lane(path))
		d.queue.add(d.restrictToRemote(delivery{Notification: Notification{Event: eventReminder, Sender: s.cfg.Name, Alerts: alerts}, Channel: path}), s.cfg.Now())
	})
	return []model.Argument{{Name: "alerts", Value: model.Int64(int64(len(alerts)))}}, err
}

// routes is the controller of routes.
type routes struct {
	controller.Passive
	service *Service
}

// Check refuses a route that is malformed, or names a channel that its author may not operate.
func (c routes) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := c.service.signRoute(p); err != nil {
		return err
	}
	if err := recordWay(p); err != nil {
		return err
	}
	r, err := newRoute(p.Path.String(), p.After)
	if err != nil {
		return err
	}
	for _, use := range r.targetRefs() {
		if _, given := p.Given(use.setting); !given {
			continue
		}
		path, places := rota.SplitTarget(use.channel)
		if places > 0 && (use.setting != settingEscalate || !oncall.IsRota(path)) {
			return invalid.Setting(use.setting, "write it like escalate='15m /rotas/ops:next'", "only a step of escalate can name the next user, and only of a rota")
		}
		if places > 0 && !c.service.cfg.Releases.AllRun(releases.Format7) {
			return invalid.Setting(use.setting, "finish the upgrade first", "an older release would not notify the next user of a rota")
		}
		if oncall.IsExpected(ctx, path) {
			continue
		}
		if err := c.service.checkChannel(p, targetRef{use.setting, path}, isTarget); err != nil {
			return err
		}
	}
	return nil
}

// isTarget reports whether a route can name a kind.
func isTarget(kind string) bool {
	return isChannel(kind) || oncall.IsTarget(kind)
}

// checkChannel refuses a target that does not exist on this node, has the wrong kind, or may not be
// operated by the caller.
func (s *Service) checkChannel(p *controller.Proposal, use targetRef, accepts func(kind string) bool) error {
	path, err := model.ParsePath(use.channel)
	if err != nil || path.String() != use.channel {
		return invalid.Setting(use.setting, "write the channel's full path, like /channels/ops", "%.80q is not a path", use.channel)
	}
	c, there := p.Tree.Lookup(path)
	if !there && s.isTenantUser(path) { // it takes the rights on a rota, since a worker's export hides users
		c, there = tree.Context{Schema: s.cfg.Kinds[oncall.Kind].Schema}, true
	}
	var decision access.Decision
	if there {
		decision = p.Rights.Decide(access.Question{Principal: p.By, Entity: access.Entity{Path: path, Kind: c.Schema.Kind}, Need: model.RightOperate})
	}
	switch {
	case !decision.Visible && (oncall.IsRota(use.channel) || oncall.IsUser(use.channel)):
		return invalid.Setting(use.setting, "create it first", "there is no rota or user %s", path)
	case !decision.Visible:
		return invalid.Setting(use.setting, isolation.ChannelRemedy(p.Tree, p.Path), "there is no channel %s", path)
	case !accepts(c.Schema.Kind):
		return invalid.Setting(use.setting, "name a context of kind webhook, email, xmpp or alertmanager; a route also takes a rota or a user", "%s is of kind %s", path, c.Schema.Kind)
	case oncall.IsTarget(c.Schema.Kind) && !samePlace(p.Path.String(), use.channel):
		return invalid.Setting(use.setting, "create the route in the tenant", problemOtherPlace)
	case !controller.Own(&c):
		return invalid.Setting(use.setting, "create a channel on this node, or create the route on that node", "%s belongs to another node", path)
	}
	return decision.Err("route to", model.Address{Path: path})
}
