package transport

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/text/lazyregexp"
	"banyan/server/internal/alerting/notify/message"
)

const (
	presetTwilio = "twilio"
	maxNumbers   = 20   // each is a request of its own, and all share one timeout
	maxSMSBytes  = 1600 // Twilio allows as many characters
)

var (
	phoneNumber = lazyregexp.New(`^\+[1-9]\d{3,14}$`) // E.164
	accountSID  = lazyregexp.New(`^AC[0-9a-zA-Z]{32}$`)
	serviceSID  = lazyregexp.New(`^MG[0-9a-zA-Z]{32}$`)
)

// twilio sends SMS through the Messages resource of Twilio's API.
type twilio struct {
	*Endpoint
	from string
	to   []string
}

func newTwilio(get Settings) (Sender, error) {
	e, err := NewEndpoint(get, "https://api.twilio.com")
	if err != nil {
		return nil, err
	}
	t := &twilio{Endpoint: e, from: get(SettingFrom).Text()}
	for number := range strings.SplitSeq(get(SettingTo).Text(), ",") {
		if number = strings.TrimSpace(number); !phoneNumber.MatchString(number) {
			return nil, invalid.Setting(SettingTo, "write it like +15558675310, and separate numbers by commas", "%.40q is not a phone number", number)
		}
		t.to = append(t.to, number)
	}
	t.to = slices.Compact(slices.Sorted(slices.Values(t.to)))
	t.check = rejectingHTML(twilioFailure)
	switch account := get(SettingUsername).Text(); {
	case len(t.to) > maxNumbers:
		return nil, invalid.Setting(SettingTo, "remove some", "%d numbers, at most %d are allowed", len(t.to), maxNumbers)
	case t.from == "":
		return nil, invalid.Setting(SettingFrom, "set it to your Twilio number, a sender name or the SID of a messaging service", "Twilio needs a sender")
	case account == "" || get(SettingPassword).Text() == "":
		return nil, invalid.Setting(SettingPassword, "set username to the account SID, and password to the auth token", "Twilio needs credentials")
	case get(SettingTemplate).Text() != "":
		return nil, invalid.Setting(SettingTemplate, "word the SMS with title and text", "Twilio takes no other body")
	case strings.HasSuffix(e.url.Path, "/Messages.json"):
	case !accountSID.MatchString(account):
		return nil, invalid.Setting(SettingUsername, "with an API key, end url with /2010-04-01/Accounts/SID/Messages.json", "an account SID is AC and 32 more characters")
	default:
		e.url = e.url.JoinPath("2010-04-01/Accounts", account, "Messages.json")
	}
	return t, nil
}

func (t *twilio) Recipients() []string { return t.to }

func (t *twilio) form(n *message.Notification, to string) string {
	sender := "From"
	if serviceSID.MatchString(t.from) {
		sender = "MessagingServiceSid"
	}
	return url.Values{"To": {to}, sender: {t.from}, "Body": {message.Clip(message.Brief(n), maxSMSBytes)}}.Encode()
}

func (t *twilio) Body(n *message.Notification) (string, error) { return t.form(n, t.to[0]), nil }

func (t *twilio) Send(ctx context.Context, n *message.Notification) (string, error) {
	var accepted string
	var refused []string
	deferred, later := map[string]string{}, &Failure{}
	for _, to := range t.to {
		if n.Recipients != nil && !slices.Contains(n.Recipients, to) {
			continue
		}
		answer, err := t.Post(ctx, []byte(t.form(n, to)), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
		failure := &Failure{}
		switch {
		case err == nil:
			accepted = answer
		case errors.As(err, &failure) && failure.Permanent:
			refused = append(refused, to+" ("+failure.Text+")")
		default:
			deferred[to] = err.Error()
			later = &Failure{Text: err.Error(), RetryAfter: failure.RetryAfter, Deferred: &deferred}
		}
	}
	switch {
	case len(deferred) > 0:
		later.Partial = accepted != ""
		later.Refused = strings.Join(refused, ", ")
		return "", later
	case accepted == "":
		return "", &Failure{Text: strings.Join(refused, ", "), Permanent: true}
	case len(refused) > 0:
		return accepted + NotDeliveredTo + strings.Join(refused, ", "), nil
	}
	return accepted, nil
}
