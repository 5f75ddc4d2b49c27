package engine

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

const (
	maxWindow  = 1024 // unacknowledged messages, in each direction
	maxAliases = 16
)

// connect signs a client in, or refuses it.
func (c *conn) connect(ctx context.Context) error {
	body, err := c.readConnect()
	if err != nil {
		return err
	}
	asked, err := packet.DecodeConnect(body)
	c.locked(func() { c.encoder = packet.NewEncoder(&asked) })
	if err == nil {
		err = c.signIn(ctx, &asked)
	}
	if err == nil {
		return nil
	}

	why := reasonOf(err, packet.ImplementationFail)
	c.server.refusedClients.Add(1)
	c.ifOpen(func() { c.out = c.encoder.Refuse(c.out, why) })
	return packet.Failf(why.Code, "client %.64q: %s", asked.ClientID, why.Text)
}

// readConnect reads the first packet and no more, if that is a CONNECT of a sensible size.
func (c *conn) readConnect() (body []byte, err error) {
	var head [5]byte
	var h packet.Header
	for n := 1; h.Size == 0 && err == nil; n++ {
		if _, err := io.ReadFull(c.Conn, head[n-1:n]); err != nil {
			if c.tls != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
				c.server.refusedClients.Add(1)
				c.noteRefusal(err.Error())
			}
			return nil, err
		}
		h, err = packet.DecodeHeader(packet.V311, head[:n])
	}
	if h.Type != packet.TypeConnect || h.Body > connlimit.Bytes {
		c.server.refusedClients.Add(1)
		return nil, packet.Failf(packet.Malformed, "the first packet is not an MQTT CONNECT of at most %d bytes; check that both sides use TLS, or neither", connlimit.Bytes)
	}

	body = make([]byte, h.Body)
	_, err = io.ReadFull(c.Conn, body)
	return body, err
}

// signIn authenticates the client, attaches it to its session, and sends the CONNACK.
func (c *conn) signIn(ctx context.Context, asked *packet.Connect) error {
	id := asked.ClientID
	if id == "" {
		id = rand.Text()
	}
	app, err := c.authenticate(ctx, asked, id)
	if err != nil {
		return err
	}

	terms := sessions.Terms{Rights: app, Conn: c, Clean: asked.Clean, Expiry: c.server.cfg.Sessions.MaxExpiry, Will: willOf(asked.Will)}
	terms.Key.ClientID = id
	terms.Key.Owner, terms.User = app.Identity()
	if asked.Version == packet.V5 || asked.Clean {
		terms.Expiry = min(seconds(asked.Properties, packet.SessionExpiry), terms.Expiry)
	}
	c.app = app
	c.will = terms.Will
	c.bridge = bridgeOf(asked)
	c.window = min(cmp.Or(int(asked.Properties.Number(packet.ReceiveMaximum)), maxWindow), maxWindow)
	c.keepAlive = time.Duration(asked.KeepAlive) * 1500 * time.Millisecond // MQTT-3.1.2-22

	present, err := c.attachSession(terms)
	if err == nil {
		err = c.resumeFeeds(ctx)
	}
	if err == nil {
		err = c.accept(asked, &terms, present)
	}
	if err != nil && c.session != nil {
		c.undoAttach(present)
	}
	if err == nil {
		var will Message
		if c.will != nil {
			will = Message{Topic: c.will.Message.Topic, Payload: c.will.Message.Payload}
		}
		app.Connected(will)
	}
	return err
}

// undoAttach undoes attachSession for a client that was not accepted. A newly created session must
// not be present at the next attempt. Otherwise the client would neither subscribe nor learn that it
// has lost its previous session.
func (c *conn) undoAttach(present bool) {
	if !present {
		c.locked(func() { c.session.SetExpiry(0) })
	}
	replacesPending := present && c.will != nil && c.will.Delay > 0 // resuming has cancelled that will
	if !replacesPending {
		c.clean, c.will = true, nil
	}
}

func (c *conn) authenticate(ctx context.Context, asked *packet.Connect, id string) (Client, error) {
	credentials := Credentials{Address: c.socket.RemoteAddr().String(), ClientID: id, User: asked.User, Password: asked.Password, Browser: c.browser}
	if c.tls != nil {
		if chains := c.tls.ConnectionState().VerifiedChains; len(chains) > 0 {
			credentials.Certificate = chains[0][0]
		}
	}
	app, err := c.server.cfg.SignIn(ctx, credentials)
	if err != nil {
		return nil, err
	}

	if asked.Will != nil && !isBridgeState(asked.Will.Topic) {
		if err := app.CheckWill(asked.Will.Topic, asked.Will.Payload); err != nil {
			return nil, reasonOf(fmt.Errorf("last will: %w", err), packet.BadPayload)
		}
	}
	if !c.socket.LetIn() {
		return nil, model.Errorf(model.KindUnavailable, "too many clients are signing in at once")
	}
	return app, nil
}

func seconds(p *packet.Properties, id packet.Property) time.Duration {
	return time.Duration(p.Number(id)) * time.Second
}

func willOf(p *packet.Publish) *sessions.Will {
	if p == nil {
		return nil
	}
	return &sessions.Will{
		Message: sessions.Message{Topic: p.Topic, Payload: bytes.Clone(p.Payload), Properties: p.Properties.Forwarded, QoS: p.QoS, Retain: p.Retain},
		Delay:   seconds(p.Properties, packet.WillDelay), Lifetime: seconds(p.Properties, packet.MessageExpiry),
	}
}

// attachSession starts or resumes the session. It first ends an older connection with the same key
// and waits for it, so that its last will comes before the new connection's messages.
func (c *conn) attachSession(terms sessions.Terms) (present bool, err error) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	await := func(done <-chan struct{}) {
		s.mu.Unlock()
		<-done
		s.mu.Lock()
	}
	for older := s.clients[terms.Key]; older != nil; older = s.clients[terms.Key] {
		older.End(packet.Reason{Code: packet.TakenOver, Text: "another connection has this client ID"})
		await(older.detached)
	}

	adds := terms.Expiry > 0 && s.state.Find(terms.Key) == nil
	switch {
	case c.ended.Load() || s.stopped:
		return false, model.Errorf(model.KindUnavailable, "the broker is stopping")
	case len(s.clients) >= s.cfg.MaxClients:
		return false, model.Errorf(model.KindExhausted, "%d clients are connected, which is the broker's max_clients", s.cfg.MaxClients)
	case adds && s.state.Counts().Sessions >= 2*int64(s.cfg.MaxClients):
		return false, model.Errorf(model.KindExhausted, "the broker has %d sessions, twice its max_clients; use a clean session", 2*s.cfg.MaxClients)
	}

	s.clients[terms.Key] = c
	c.session, present = s.state.Attach(terms)
	if dying := s.pendingWills[terms.Key]; dying != nil {
		await(dying)
	}
	return present, s.awaitStored(c.socket.Gone(), c.session.Needs())
}

// accept sends the CONNACK, and starts the delivery of messages.
func (c *conn) accept(asked *packet.Connect, terms *sessions.Terms, present bool) error {
	properties := packet.AppendNumber(nil, packet.ReceiveMaximum, maxWindow)
	properties = packet.AppendNumber(properties, packet.MaxPacketSize, uint32(c.server.cfg.MaxPacket))
	properties = packet.AppendNumber(properties, packet.AliasMaximum, maxAliases)
	if terms.Expiry != seconds(asked.Properties, packet.SessionExpiry) {
		properties = packet.AppendNumber(properties, packet.SessionExpiry, uint32(terms.Expiry/time.Second))
	}
	if asked.ClientID == "" {
		properties = packet.AppendText(properties, packet.AssignedID, terms.Key.ClientID)
	}
	connack, fits := c.encoder.Accept(nil, present, properties)
	if !fits {
		return packet.Failf(packet.TooLarge, "the client's Maximum Packet Size is too small for a CONNACK")
	}

	if c.ended.Load() {
		return model.Errorf(model.KindUnavailable, "the connection was ended during its sign-in")
	}
	if err := c.send(connack); err != nil {
		return err
	}
	c.ifOpen(func() {
		c.accepted = true
		c.Wake()
	})
	return nil
}
