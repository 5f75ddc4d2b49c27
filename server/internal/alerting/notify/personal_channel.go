package notify

import (
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
)

// Each user has a separate lane at a personal channel, and so separate digests, retries and rate
// limit. The lane's recipient is userMark plus the user's name: the queue never stores an address.
const userMark = "@"

const detailOnlyPersonal = "the channel has no recipients of its own, and delivers only to rotas and users"

var personalSetting = model.Option(contact.SettingPersonal, model.Plain, model.Bool(false),
	"Whether it delivers to users' own addresses, for routes that name a rota or a user. It then needs no recipients of its own.").ForAdministrators()

// newChannel validates the settings of a channel. It opens no connection.
func newChannel(kind string, get settings) (*channel, error) {
	c, err := newSharedChannel(kind, get)
	if !get(contact.SettingPersonal).Bool() {
		return c, err
	}

	medium := contact.MediumOf(kind, get(transport.SettingPreset).Text())
	if medium == "" || get(transport.SettingTemplate).Text() != "" {
		return nil, invalid.Setting(contact.SettingPersonal, "use the preset twilio, telegram or ntfy, without a template", "this webhook cannot address a user")
	}

	lacksRecipient := err != nil && get(transport.SettingTo).Text() == ""
	if lacksRecipient {
		c, err = newSharedChannel(kind, func(name string) model.Value {
			if name == transport.SettingTo {
				return model.String(medium.Example()) // for previews; nothing is sent to it
			}
			return get(name)
		})
	}
	if err != nil {
		return nil, err
	}
	c.medium = medium
	c.onlyPersonal = lacksRecipient
	return c, nil
}

// checkPersonal restricts who may set where a personal channel connects, since that server gets
// every user's address and pages.
func (s *Service) checkPersonal(p *controller.Proposal) error {
	if !redirects(p) || !p.After(contact.SettingPersonal).Bool() {
		return nil
	}

	switch _, inTenant := isolation.Above(p.Tree, p.Path); {
	case inTenant && !s.cfg.Releases.AllRun(releases.Format7):
		return invalid.Setting(contact.SettingPersonal, "finish the upgrade first", "an older release would send the node's notifications through a tenant's channel")
	case inTenant: // it gets only the tenant's users, whom its administrators manage
		return nil
	case isolation.Root.Contains(p.Path):
		return invalid.Setting(contact.SettingPersonal, "", "a channel below %s delivers only to the users of its tenant", isolation.Root)
	}
	users := access.Entity{Path: controller.UsersPath, Kind: controller.KindFolder}
	if !p.Rights.Decide(access.Question{Principal: p.By, Entity: users, Need: model.RightAdminister}).Allowed {
		return model.Errorf(model.KindDenied, "a personal channel needs administer on %s, because it is given users' addresses", controller.UsersPath)
	}
	return nil
}

// to returns the channel for one user's address, which it masks in the receiver's answers.
func (c *channel) to(address string) *channel {
	own := *c
	own.sender = c.sender.(transport.Personal).To(address)
	own.recipients = nil
	own.onlyPersonal = false
	own.secrets = append(slices.Clone(c.secrets), address, strings.ToLower(address), strings.TrimPrefix(address, "+"))
	return &own
}

// personal holds the fields that only a user's lane uses.
type personal struct {
	user         string
	address      string
	source       *channel        // the shared channel from which the lane's channel was derived
	decider      *access.Decider // the authorizer with which its deliveries were last checked
	inQuietHours bool            // quiet hours hold it
}

// syncUser gives a user's lane the channel's present settings and the user's present address.
func (l *lane) syncUser() {
	source, address := l.parent.channel, ""
	if source != nil {
		address = source.addressOf(l.user)
	}

	switch {
	case source == nil:
		l.channel, l.unusable = nil, l.parent.unusable
	case address == "":
		l.channel = nil
		l.unusable = "the user is disabled or removed, or has no address for this channel"
	case source != l.source || address != l.address:
		l.channel = source.to(address)
		l.channel.wording.ReaderZone = func() *time.Location { return source.zoneOf(l.user) }
	}
	if corrected := l.address != "" && address != l.address; corrected {
		l.notBefore, l.undeliveredRetryAt = time.Time{}, time.Time{}
	}
	l.source, l.address = source, address
}
