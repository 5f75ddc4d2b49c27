package transport

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/xmppo/go-xmpp"

	"banyan/internal/invalid"
	"banyan/internal/text/lazyregexp"
	"banyan/server/internal/alerting/notify/message"
)

const (
	// maxChatText keeps a stanza below 64 KiB, a common limit of servers, even if all of it is escaped.
	maxChatText = 8000
	// maxLogins bounds the attempts of a channel that wait for a silent server. The library cannot
	// cancel a login, so each lasts until the server or TCP ends its connection.
	maxLogins = 8
)

// bareJID matches name@domain (RFC 7622), without the characters that are special in XML.
var bareJID = lazyregexp.New(`^[^\s\pC"&'/:<>@]{1,255}@[^\s\pC"&'/:<>@]{1,255}$`)

// chat sends messages to XMPP users and rooms, on a new connection each time.
type chat struct {
	options   xmpp.Options
	domain    string
	to, rooms []string
	logins    chan struct{}
	plain     atomic.Bool // SCRAM has failed where PLAIN worked
}

// NewChat validates the settings of a channel. It opens no connection.
func NewChat(get Settings) (Sender, error) {
	c := &chat{logins: make(chan struct{}, maxLogins)}
	account := get(SettingUsername).Text()
	mode := get(SettingTLS).Text()
	if !bareJID.MatchString(account) {
		return nil, invalid.Setting(SettingUsername, "write it like banyan@example.com", "%.60q is not an XMPP address", account)
	}
	_, c.domain, _ = strings.Cut(account, "@")
	port, known := map[string]string{TLSStartTLS: "5222", TLSImplicit: "5223"}[mode]
	if !known {
		return nil, invalid.Setting(SettingTLS, "use starttls or tls", "there is no mode %.40q", mode)
	}
	config, err := tlsConfig(get)
	if err != nil {
		return nil, err
	}
	config.ServerName = c.domain // not the server's name: RFC 6120, section 13.7.2.1
	c.options = xmpp.Options{
		User: account, Password: get(SettingPassword).Text(), TLSConfig: config, NoTLS: mode == TLSStartTLS, StartTLS: mode == TLSStartTLS,
		DialTimeout: get(SettingTimeout).Duration(), Status: "xa",
	}
	if server := get(SettingServer).Text(); server != "" || mode == TLSImplicit { // otherwise the library looks up the SRV record
		host, number, err := parseServer(cmp.Or(server, c.domain), port)
		if err != nil {
			return nil, err
		}
		c.options.Host = net.JoinHostPort(host, strconv.Itoa(number))
	}
	if c.to, err = splitJIDs(SettingTo, get(SettingTo).Text()); err != nil {
		return nil, err
	}
	if c.rooms, err = splitJIDs(SettingRooms, get(SettingRooms).Text()); err == nil && len(c.to)+len(c.rooms) == 0 {
		err = invalid.Setting(SettingTo, "set to, rooms or both", "the channel needs a recipient")
	}
	return c, err
}

func splitJIDs(setting, text string) ([]string, error) {
	list := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || isBlank(r) })
	for _, jid := range list {
		if !bareJID.MatchString(jid) {
			return nil, invalid.Setting(setting, "write it like ops@example.com, and separate addresses by commas", "%.60q is not an XMPP address", jid)
		}
	}
	if len(list) > maxRecipients {
		return nil, invalid.Setting(setting, "remove some", "%d addresses, at most %d are allowed", len(list), maxRecipients)
	}
	return list, nil
}

func (*chat) Body(n *message.Notification) (string, error) {
	return message.FitWithTitle(n, maxChatText), nil
}

func (c *chat) Send(ctx context.Context, n *message.Notification) (string, error) {
	text, _ := c.Body(n)
	return "accepted by " + c.domain, c.withSession(ctx, func(talk *conversation) error { return c.deliver(talk, text, n.Recipients) })
}

// Probe signs in and sends nothing.
func (c *chat) Probe(ctx context.Context) error {
	return c.withSession(ctx, func(*conversation) error { return nil })
}

// withSession logs in and runs say. That happens in a goroutine, which is abandoned if ctx ends,
// because the library cannot cancel a login.
func (c *chat) withSession(ctx context.Context, say func(*conversation) error) error {
	select {
	case c.logins <- struct{}{}:
	default:
		return errors.New("earlier attempts are still waiting for the server")
	}
	done := make(chan error, 1)
	go func() {
		defer func() { <-c.logins }()
		defer recoverAsError(done)
		client, err := c.login()
		if err != nil {
			done <- err
			return
		}
		talk := conversation{client: client, deferred: map[string]string{}}
		timedOut := context.AfterFunc(ctx, func() {
			defer recoverAsError(done)
			_ = client.Close() // ends a Recv that waits
		})
		if err = ctx.Err(); err == nil {
			err = say(&talk)
		}
		open := timedOut() && !talk.broken // after a failed Recv, Close can deadlock; the socket is collected
		done <- err
		if open {
			_ = client.Close()
		}
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// recoverAsError turns a panic of the library, which trusts what a server sends, into the outcome
// of the attempt, unless it has one already.
func recoverAsError(outcome chan<- error) {
	problem := recover()
	if problem == nil {
		return
	}
	select {
	case outcome <- fmt.Errorf("the server's answer is malformed: %v", problem):
	default:
	}
}

// login prefers SCRAM, and falls back to PLAIN within the verified TLS connection. With servers that
// lack XEP-0440, such as Prosody 0.12, the library sends an inconsistent channel binding and fails.
func (c *chat) login() (*xmpp.Client, error) {
	var first error
	if !c.plain.Load() {
		client, err := c.options.NewClient()
		first = err
		if err == nil || !strings.Contains(err.Error(), "auth failure") {
			return client, err
		}
	}
	options := c.options
	options.Mechanism = "PLAIN"
	client, err := options.NewClient()
	c.plain.Store(err == nil)
	if err != nil && first != nil && !strings.Contains(err.Error(), "auth failure") {
		err = first // the server does not offer PLAIN
	}
	return client, err
}

// deliver sends to every recipient, even if some refuse.
func (c *chat) deliver(talk *conversation, text string, only []string) error {
	skipped := func(jid string) bool { return only != nil && !slices.Contains(only, jid) }
	to := slices.DeleteFunc(slices.Clone(c.to), skipped)
	rooms := slices.DeleteFunc(slices.Clone(c.rooms), skipped)
	for _, jid := range to {
		talk.send(jid, "chat", text)
	}
	// The server handles stanzas in order, so its answer comes after its errors about the messages.
	talk.discover(c.domain)
	nick, _, _ := strings.Cut(c.options.User, "@")
	for _, room := range rooms {
		talk.post(room, nick, text)
	}
	switch {
	case talk.err != nil:
		return talk.err
	case len(talk.refusals) == 0:
		return nil
	}
	refused := &Failure{
		Text: strings.Join(talk.refusals, "; "), Refused: strings.Join(talk.permanent, "; "),
		Permanent: len(talk.deferred) == 0, Partial: len(talk.refusals) < len(to)+len(rooms),
	}
	deferred := map[string]string{}
	for _, jid := range slices.Concat(to, rooms) {
		if condition := talk.deferred[strings.ToLower(jid)]; condition != "" {
			deferred[jid], refused.Deferred = condition, &deferred
		}
	}
	return refused
}

func (c *chat) Recipients() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.to, c.rooms))))
}

// conversation is one connection. After an error its methods do nothing.
type conversation struct {
	client    *xmpp.Client
	err       error
	broken    bool // receiving failed
	refusals  []string
	permanent []string          // the permanent refusals
	deferred  map[string]string // the temporary ones, by bare address in lower case
}

func (t *conversation) send(to, kind, text string) {
	if t.err == nil {
		_, _, t.err = t.client.Send(xmpp.Chat{Remote: to, Type: kind, Text: text})
	}
}

// await receives until a stanza matches, and notes the messages that come back as errors.
func (t *conversation) await(matches func(stanza any) bool) {
	for t.err == nil {
		var stanza any
		if stanza, t.err = t.client.Recv(); t.err != nil {
			t.broken = true
			return
		}
		if message, ok := stanza.(xmpp.Chat); ok && message.Type == "error" {
			t.refuse(message.Remote, conditionOf(message))
		}
		if matches(stanza) {
			return
		}
	}
}

// discover sends a service discovery query (XEP-0030), and returns the error condition of the answer.
func (t *conversation) discover(jid string) (condition string) {
	id := rand.Text()
	if t.err == nil {
		_, t.err = t.client.RawInformationQuery(t.client.JID(), jid, id, xmpp.IQTypeGet, xmpp.XMPPNS_DISCO_INFO, "")
	}
	t.await(func(stanza any) bool {
		if iq, ok := stanza.(xmpp.IQ); ok && iq.ID == id {
			condition = iq.Error.Condition
			return true
		}
		result, ok := stanza.(xmpp.DiscoResult)
		return ok && result.ID == id
	})
	return condition
}

// post joins a room (XEP-0045), sends a message and waits until the room repeats it.
func (t *conversation) post(room, nick, text string) {
	condition := t.discover(room) // joining would create a room whose name is mistyped
	if condition == "" && t.err == nil {
		_, t.err = t.client.JoinMUCNoHistory(room, nick)
		t.await(func(stanza any) bool {
			presence, ok := stanza.(xmpp.Presence)
			if !ok || !strings.EqualFold(presence.From, room+"/"+nick) {
				return false
			}
			if presence.Type == "error" {
				condition = cmp.Or(presence.Error, "refused")
			}
			return true
		})
	}
	if condition != "" {
		t.refuse(room, condition)
		return
	}
	t.send(room, "groupchat", text)
	t.await(func(stanza any) bool {
		message, ok := stanza.(xmpp.Chat)
		refused := message.Type == "error" && strings.EqualFold(message.Remote, room)
		echoed := message.Text != "" && strings.EqualFold(message.Remote, room+"/"+nick)
		return ok && (refused || echoed)
	})
}

func (t *conversation) refuse(jid, condition string) {
	refusal := fmt.Sprintf("%s: %s", jid, condition)
	t.refusals = append(t.refusals, refusal)
	switch condition {
	case "resource-constraint", "internal-server-error", "remote-server-timeout", "remote-server-not-found", "recipient-unavailable":
		bare, _, _ := strings.Cut(strings.ToLower(jid), "/")
		t.deferred[bare] = condition
	default:
		t.permanent = append(t.permanent, refusal)
	}
}

var firstElement = lazyregexp.New(`<([a-z-]+)`)

// conditionOf returns the defined condition of a message of the type error (RFC 6120, section 8.3).
func conditionOf(message xmpp.Chat) string {
	for _, element := range message.OtherElem {
		if found := firstElement.FindStringSubmatch(element.InnerXML); element.XMLName.Local == "error" && found != nil {
			return found[1]
		}
	}
	return "refused"
}
