package transport

import netmail "net/mail"

// Personal is a Sender that can address one user instead of its own recipients.
type Personal interface {
	// To returns a sender for one address, which the caller has validated.
	To(address string) Sender
}

// To implements Personal.
func (e *email) To(address string) Sender {
	return e.withRecipients([]*netmail.Address{{Address: address}})
}

func (e *email) withRecipients(to []*netmail.Address) *email {
	return &email{
		host: e.host, port: e.port, mode: e.mode, tls: e.tls, username: e.username, password: e.password, oauth: e.oauth,
		from: e.from, to: to,
	}
}

// To implements Personal.
func (c *chat) To(address string) Sender {
	return &chat{options: c.options, domain: c.domain, logins: c.logins, to: []string{address}}
}

// To implements Personal.
func (t *twilio) To(address string) Sender {
	return &twilio{Endpoint: t.Endpoint, from: t.from, to: []string{address}}
}

// To implements Personal, for the presets whose payload names the recipient.
func (w *webhook) To(address string) Sender {
	personal := *w
	personal.to = address
	return &personal
}
