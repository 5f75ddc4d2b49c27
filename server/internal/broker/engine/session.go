package engine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"time"

	"banyan/doorstep"
	"banyan/model"

	mochi "github.com/mochi-mqtt/server/v2"
	"github.com/mochi-mqtt/server/v2/packets"
)

// serve runs one connection to its end.
func (s *Server) serve(running context.Context, c *conn) {
	defer close(c.done)
	ctx, cancel := context.WithCancel(running)
	c.lifetime = func() context.Context { return ctx }
	stop := context.AfterFunc(running, func() { c.disconnect(packets.ErrServerShuttingDown, "the broker is stopping") })
	err := s.establish(c)
	stop()
	if c.oversized || errors.Is(err, packets.ErrPacketTooLarge) {
		c.discardInput()
	}
	c.end()
	cancel()
	c.feeds.Wait()
	if c.app != nil {
		s.leave(running, c)
	}
	c.await(nil, func() bool { return !c.flushing })
	_ = c.Conn.Close()
	_ = c.socket.Close()
	c.timer.Stop()
}

// establish hands the connection to the library, if it begins with a CONNECT of a sensible size.
// The library would allocate whatever size an unauthenticated client announces.
func (s *Server) establish(c *conn) (err error) {
	defer c.recoverInto(&err)
	var head [5]byte
	for n := 1; n <= len(head) && (n <= 2 || head[n-2] >= 0x80); n++ {
		if _, err := io.ReadFull(c.Conn, head[n-1:n]); err != nil {
			if c.tls != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
				s.refusedClients.Add(1)
				c.note(err.Error())
			}
			return err
		}
		c.input = head[:n]
	}
	size, _, err := packets.DecodeLength(bytes.NewReader(c.input[1:]))
	if err != nil || head[0] != packets.Connect<<4 || size > doorstep.Bytes {
		s.refusedClients.Add(1)
		c.note(fmt.Sprintf("the first packet is not an MQTT CONNECT of at most %d bytes; check that both sides use TLS, or neither", doorstep.Bytes))
		return err
	}
	return s.mochi.EstablishConnection("", c)
}

// discardInput reads on for a moment after an oversized packet, or the client would fail in its
// write and never see the reason.
func (c *conn) discardInput() {
	c.await(nil, func() bool { return !c.flushing })
	_ = c.SetReadDeadline(time.Now().Add(closeTimeout / 4))
	_, _ = io.Copy(io.Discard, c.Conn)
}

func (s *Server) leave(running context.Context, c *conn) {
	if running.Err() == nil { // otherwise it is the broker that went away
		clean := errors.Is(c.client.StopCause(), packets.CodeDisconnect)
		if clean {
			c.will = nil
		}
		c.app.Disconnected(clean, c.will)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.clients, c.client.ID)
}

// OnConnect signs a client in, or sends the CONNACK that refuses it.
func (h *hooks) OnConnect(cl *mochi.Client, pk packets.Packet) error {
	c := connOf(cl)
	err := h.s.signIn(c, cl, &pk)
	if err == nil {
		return nil
	}
	h.s.refusedClients.Add(1)
	c.note(fmt.Sprintf("client %.64q: %v", pk.Connect.ClientIdentifier, err))
	code := codeOf(err)
	if cl.Properties.ProtocolVersion < 5 {
		if code = packets.ErrBadUsernameOrPassword; !isForbidden(err) {
			code = packets.ErrServerUnavailable
		}
	}
	return errors.Join(err, h.s.mochi.SendConnack(cl, code, false, nil))
}

// OnConnectAuthenticate lets in whom OnConnect has signed in.
func (h *hooks) OnConnectAuthenticate(cl *mochi.Client, _ packets.Packet) bool {
	return connOf(cl).app != nil
}

func (s *Server) signIn(c *conn, cl *mochi.Client, pk *packets.Packet) error {
	credentials := Credentials{Address: c.socket.RemoteAddr().String(), ClientID: cl.ID, Password: string(pk.Connect.Password), Browser: c.browser}
	if c.tls != nil {
		if chains := c.tls.ConnectionState().VerifiedChains; len(chains) > 0 {
			credentials.Certificate = chains[0][0]
		}
	}
	app, err := s.cfg.SignIn(c.lifetime(), credentials)
	if err != nil {
		return err
	}
	if will := &cl.Properties.Will; will.Flag != 0 {
		if err := app.CheckWill(will.TopicName); err != nil {
			return fmt.Errorf("last will: %w", err)
		}
		if c.emptyWill {
			will.Payload = nil
		}
		c.will = &Message{will.TopicName, will.Payload}
	}
	if !c.socket.LetIn() {
		return model.Errorf(model.KindUnavailable, "too many clients are signing in at once")
	}
	cl.ID = app.Owner() + " " + cl.ID
	if err := s.enter(c, cl, app); err != nil {
		return err
	}
	c.takeOverFlowControl(cl)
	return nil
}

// enter counts a client in. An older connection of its session has ended by then, so that its last
// will comes before the new connection's messages.
func (s *Server) enter(c *conn, cl *mochi.Client, app Client) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for older := s.clients[cl.ID]; older != nil; older = s.clients[cl.ID] {
		s.mu.Unlock()
		older.disconnect(packets.ErrSessionTakenOver, "another connection has this client ID")
		<-older.done
		s.mu.Lock()
	}
	if len(s.clients) >= s.cfg.MaxClients {
		return model.Errorf(model.KindExhausted, "%d clients are connected, which is the broker's max_clients", s.cfg.MaxClients)
	}
	persistent := !cl.Properties.Clean || cl.Properties.Props.SessionExpiryInterval > 0
	if _, known := s.mochi.Clients.Get(cl.ID); persistent && !known && s.mochi.Clients.Len() > 2*s.cfg.MaxClients {
		return model.Errorf(model.KindExhausted, "the broker has %d sessions, twice its max_clients; use a clean session", 2*s.cfg.MaxClients)
	}
	c.client, c.app, s.clients[cl.ID] = cl, app, c
	return nil
}

// takeOverFlowControl switches off the library's keep-alive, send quota and topic aliases.
func (c *conn) takeOverFlowControl(cl *mochi.Client) {
	c.mu.Lock()
	c.version, c.window = cl.Properties.ProtocolVersion, min(cmp.Or(int(cl.Properties.Props.ReceiveMaximum), maxWindow), maxWindow)
	c.mu.Unlock()
	c.keepAlive = time.Duration(cl.State.Keepalive) * 1500 * time.Millisecond // MQTT-3.1.2-22
	c.outbound = reflect.ValueOf(&cl.State).Elem().FieldByName("outbound")
	cl.State.Keepalive, cl.Properties.Props.ReceiveMaximum, cl.Properties.Props.TopicAliasMaximum = 0, 0, 0
	cl.State.Inflight.ResetSendQuota(0)
}

// OnSessionEstablish prepares a stored session: it drops the queued messages that the client may no
// longer receive, and numbers the others, since the library sorts them by whole seconds.
func (h *hooks) OnSessionEstablish(cl *mochi.Client, _ packets.Packet) {
	stored, ok := h.s.mochi.Clients.Get(cl.ID)
	if !ok {
		return
	}
	c := connOf(cl)
	c.subscriptions = connOf(stored).subscriptions
	queued := stored.State.Inflight.GetAll(false)
	slices.SortFunc(queued, func(a, b packets.Packet) int {
		return cmp.Or(cmp.Compare(a.Created, b.Created), cmp.Compare(a.PacketID, b.PacketID))
	})
	for i := range queued {
		pk := &queued[i]
		if pk.Created = int64(i); pk.FixedHeader.Type == packets.Publish && !c.app.MayReceive(pk.TopicName) {
			stored.State.Inflight.Delete(pk.PacketID)
		} else {
			stored.State.Inflight.Set(*pk)
		}
	}
}

// OnSessionEstablished serves the client. The library's own read loop then finds the connection ended.
func (h *hooks) OnSessionEstablished(cl *mochi.Client, _ packets.Packet) {
	c := connOf(cl)
	c.resume(cl)
	c.receive()
}

// resume restarts the subscriptions of a stored session.
func (c *conn) resume(cl *mochi.Client) {
	before := c.subscriptions
	c.subscriptions = nil
	for filter, sub := range cl.State.Subscriptions.GetAll() {
		position := ""
		if old := before[filter]; old != nil {
			position = old.Position()
		}
		sub.RetainHandling = 0 // values may have changed meanwhile
		if err := c.subscribe(&sub, position); err != nil && !isForbidden(err) {
			c.subscriptions = before
			c.disconnect(codeOf(err), err.Error())
			return
		}
	}
	c.startFeeds()
}

// OnClientExpired removes a session's subscriptions, which the library leaves behind.
func (h *hooks) OnClientExpired(cl *mochi.Client) { h.s.mochi.UnsubscribeClient(cl) }

// OnWill drops a will that the client may no longer publish.
func (h *hooks) OnWill(cl *mochi.Client, will mochi.Will) (mochi.Will, error) {
	if connOf(cl).app.CheckWill(will.TopicName) != nil {
		return mochi.Will{}, nil // nobody is subscribed to the empty topic
	}
	will.Retain = will.Retain && h.s.retain(will.TopicName, len(will.Payload)) == nil
	return will, nil
}

func isForbidden(err error) bool {
	kind := model.KindOf(err)
	return kind == model.KindUnauthenticated || kind == model.KindDenied || kind == model.KindNotFound
}

// codeOf is an error as a reason code that is valid in CONNACK and PUBACK.
func codeOf(err error) packets.Code {
	code := packets.ErrImplementationSpecificError
	switch kind := model.KindOf(err); {
	case isForbidden(err):
		code = packets.ErrNotAuthorized
	case kind == model.KindExhausted:
		code = packets.ErrQuotaExceeded
	case kind == model.KindInvalid:
		code = packets.ErrPayloadFormatInvalid
	}
	code.Reason = fmt.Sprintf("%.500s", err.Error())
	return code
}
