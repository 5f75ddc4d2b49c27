// Package contact defines a user's own addresses and quiet hours, and validates them. It does not
// store or send anything.
package contact

import (
	"time"

	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// Medium is a way to reach a user, and the name of the setting with that address.
type Medium string

// The media.
const (
	Email    Medium = "email"
	Phone    Medium = "phone"
	XMPP     Medium = "xmpp"
	Telegram Medium = "telegram"
	Ntfy     Medium = "ntfy"
)

// Settings of a user, besides the addresses.
const (
	SettingQuietHours = "quiet_hours"
	SettingTimezone   = "timezone"
)

// SettingPersonal is the setting with which a channel delivers to users' addresses.
const SettingPersonal = "personal"

const maxBytes = 254 // of each setting; the longest mail address

// media lists the valid addresses of each medium. A pattern admits exactly one recipient, and
// nothing that a protocol reads as syntax. Mail addresses exclude % and !, which some servers route
// by. Telegram IDs must be positive, because negative ones are groups.
var media = []struct {
	Medium
	pattern       *lazyregexp.Regexp
	what, example string
}{
	{Email, lazyregexp.New(`^\w[\w'+&=-]*(\.[\w'+&=-]+)*@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*$`), "mail address", "name@example.com"},
	{Phone, lazyregexp.New(`^\+[1-9]\d{3,14}$`), "phone number", "+15555550100"},
	{XMPP, lazyregexp.New(`^[\pL\pN._+-]+@[\pL\pN.-]+$`), "XMPP address", "name@example.com"},
	{Telegram, lazyregexp.New(`^[1-9]\d{0,18}$`), "private Telegram chat ID", "123456789"},
	{Ntfy, lazyregexp.New(`^[\w-]{1,64}$`), "ntfy topic", "pager-7f3k9q"},
}

// Example returns a valid address.
func (m Medium) Example() string {
	for _, known := range media {
		if known.Medium == m {
			return known.example
		}
	}
	return ""
}

// MediumOf returns the medium of a channel by its kind and preset, or "" if it cannot address a user.
func MediumOf(kind, preset string) Medium {
	switch kind {
	case "email", "xmpp":
		return Medium(kind)
	case "webhook":
		return map[string]Medium{"twilio": Phone, "telegram": Telegram, "ntfy": Ntfy}[preset]
	}
	return ""
}

// Settings returns the contact settings of a user's schema. Addresses are secrets, which hides them
// from those who may view the user, and keeps them out of mirrors, settings files and the audit
// log.
func Settings() (all []model.Setting) {
	for _, m := range media {
		all = append(all, model.Setting{
			Name: string(m.Medium), Type: model.TypeString, Secret: true, Right: model.RightAdminister,
			Description: "The user's " + m.what + " for notifications, like " + m.example + ".",
		})
	}
	return append(all, model.TextOption(SettingQuietHours, model.Plain, "When notifications wait unless the user is on call, like 22:00-07:00; sat,sun. Empty is never.").ForAdministrators(), model.TextOption(SettingTimezone, model.Plain, "The time zone of quiet_hours, like Europe/Berlin. Without it, the node's is stored.").ForAdministrators())
}

// Card is how and when a user can be reached. It is immutable.
type Card struct {
	Addresses map[Medium]string

	quiet schedule.Weekly
	zone  *time.Location
}

// Parse validates the settings. Its errors do not repeat an address, because they are audited.
func Parse(get func(setting string) string) (*Card, error) {
	for _, s := range Settings() {
		if size := len(get(s.Name)); size > maxBytes {
			return nil, invalid.Setting(s.Name, "", "it has %d bytes, at most %d are allowed", size, maxBytes)
		}
	}

	c := &Card{Addresses: map[Medium]string{}}
	for _, m := range media {
		switch address := get(string(m.Medium)); {
		case address == "":
		case m.pattern.MatchString(address):
			c.Addresses[m.Medium] = address
		default:
			return nil, invalid.Setting(string(m.Medium), "write it like "+m.example, "expected one %s, without spaces", m.what)
		}
	}

	var err error
	if c.zone, err = schedule.ParseZone(get(SettingTimezone)); err != nil {
		return nil, invalid.In(SettingTimezone, err)
	}
	if c.quiet, err = schedule.ParseWeekly(get(SettingQuietHours)); err != nil {
		return nil, invalid.In(SettingQuietHours, err)
	}
	return c, nil
}

// Quiet reports whether a time is in the user's quiet hours.
func (c *Card) Quiet(at time.Time) bool { return len(c.quiet) > 0 && c.quiet.Covers(at.In(c.zone)) }

// Zone returns the user's time zone, or nil if they have left the default.
func (c *Card) Zone() *time.Location {
	if c.zone == time.UTC {
		return nil
	}
	return c.zone
}
