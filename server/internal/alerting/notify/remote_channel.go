package notify

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/alerting/notify/pagerduty"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// A remote channel is one that a user of another node has created, as its stored author shows. It
// stays remote after any edit, because an address that this user has set must never be able to
// reach this node's own host.

const problemNotExported = "the channel was created over a link whose export does not include the alert"

const resolveTimeout = 2 * time.Second

// reader is a principal who gets notifications, with the authorizer that says what they may view.
type reader struct {
	decider *access.Decider
	who     access.Principal
}

// signRemote applies the limits of remote channels to a proposal, whose rights the router has checked.
// The user who sets its destination over a link becomes its author.
func (s *Service) signRemote(p *controller.Proposal) error {
	_, ofTenant := isolation.Above(p.Tree, p.Path)
	fromAbove := p.By.Link != "" && !ofTenant
	signs := fromAbove && (p.At == nil || redirects(p))
	switch {
	case !signs && runas.LinkOf(p.After) == "":
		return runas.SignDestination(p, &s.cfg.Env)
	case p.After(contact.SettingPersonal).Bool():
		return invalid.Setting(contact.SettingPersonal, "name the recipients in the channel", "a channel that was created over a link cannot deliver to users")
	case p.After(pagerduty.SettingURL).Text() != "":
		return invalid.Setting(pagerduty.SettingURL, "leave it empty", "a channel that was created over a link cannot read acknowledgements back")
	case !signs:
		return nil
	}
	return runas.Sign(p)
}

func (s *Service) isDismissed(c *tree.Context) bool {
	return runas.Dismissal(s.cfg.Router.Decider(), c) != nil
}

// redirects reports whether a proposal changes where a channel sends, or who can read it on the way.
func redirects(p *controller.Proposal) bool {
	return slices.ContainsFunc(p.Schema.Settings, func(s model.Setting) bool {
		_, given := p.Given(s.Name)
		return given && s.Right == model.RightAdminister
	})
}

// readerOf returns the rights that limit what a remote channel may carry, or an error if it has
// stopped. It returns nil for any other channel.
func (s *Service) readerOf(c *tree.Context) (*reader, error) {
	if err := runas.Dismissal(s.cfg.Router.Decider(), c); err != nil {
		return nil, err
	}

	author, err := runas.ParseWatcher(c.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil || runas.LinkOf(c.SettingNamed) == "" {
		return nil, nil //nolint:nilnil,nilerr // it is not remote
	}

	decider, decision := s.cfg.Router.Decider().ForChannel(author.Principal, c.Path, c.Schema.Kind)
	if decider == nil {
		return nil, model.Errorf(model.KindDenied, "it has stopped, because %s could no longer create it: %s", author.Principal.Chain.Person, decision.Explain())
	}
	return &reader{decider, author.Principal}, nil
}

// otherHosts returns the addresses that a remote channel may reach. A member whose name cannot be resolved
// is not left out, or its failure would stop the paging.
func (s *Service) otherHosts() *egress.List {
	if s.cfg.Members == nil {
		return egress.OtherHosts()
	}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()

	var members []netip.Addr
	for _, listener := range s.cfg.Members() {
		host, _, _ := net.SplitHostPort(listener) // the cluster has checked it
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		members = append(members, found...)
	}
	return egress.OtherHosts(members...)
}

// reviewRemote stops and starts channels when their authors' rights have changed. It reports whether
// any has an author.
func (d *dispatcher) reviewRemote(ctx context.Context) (exist bool) {
	decider := d.cfg.Router.Decider()
	for path, b := range d.channels {
		exist = exist || b.context.SettingNamed(runas.SettingPrincipal).Text() != ""
		if b.reviewed == decider {
			continue
		}

		b.reviewed = decider
		if !b.remote && b.dismissed == d.isDismissed(&b.context) {
			continue
		}
		if current, _ := d.readerOf(&b.context); current != nil && b.reader != nil {
			b.reader = current
			continue
		}
		delete(d.channels, path)
		d.reconcileChannel(ctx, &b.context)
		d.channels[path].usedBy = b.usedBy
	}
	return exist
}

// readerAt returns nil unless a remote channel that works is at the path.
func (d *dispatcher) readerAt(path string) *reader {
	if b := d.channels[path]; b != nil {
		return b.reader
	}
	return nil
}

// restrictToRemote removes from a notification what its channel, if remote, may not carry.
func (d *dispatcher) restrictToRemote(next delivery) delivery {
	r := d.readerAt(next.Channel)
	if r == nil {
		return next
	}

	hidden := d.hiddenFrom(*r, &next)
	visible := next.narrowed(func(id string) bool { return !hidden(id) })
	d.redact(visible, *r)
	return *visible
}

// applyRemoteRights applies a remote channel's present rights to what waits in one of its lanes. That may
// have been queued before they were narrowed, or for an earlier channel at the same path.
func (d *dispatcher) applyRemoteRights(l *lane, now time.Time) {
	r := d.readerAt(l.path)
	if r == nil || l.inFlight != nil || l.decider == r.decider {
		return
	}

	l.decider = r.decider
	l.refreshes, l.refreshAt = nil, time.Time{}
	d.applyRights(l, *r, problemNotExported, now)
}
