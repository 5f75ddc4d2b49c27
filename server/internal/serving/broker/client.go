package broker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/serving/broker/engine"
	"banyan/server/internal/serving/broker/sessions"
	"banyan/store"
)

// maxCachedTopics bounds each of a client's two caches of decisions.
const maxCachedTopics = 2048

// A session's owner is the path of a token, or one of these. The values are stored.
const (
	ownerAnonymous   = "anonymous"    // followed by the user's name
	ownerCertificate = "certificate:" // before the user's name
)

// client is one signed-in connection. Every message is decided by the rights that hold at that
// moment; decisions are cached only as long as the node's decider stays the same.
type client struct {
	broker *broker
	caller auth.Caller
	owner  string
	id     string

	checked atomic.Pointer[access.Decider] // the decider under which the credential was last found valid
	begun   atomic.Bool                    // Gateway.Begin has been called for sender

	// For the connection's own goroutine.
	sender    mqtt.Sender
	routes    map[string]*mqtt.Route // of topics that it may publish to
	routedBy  *access.Decider        // the decider for which routes is valid
	lastNoted time.Time              // see noteInterval

	mu        sync.Mutex      // guards the rest
	visible   map[string]bool // cached results of MayReceive, by topic
	visibleBy *access.Decider // the decider for which visible is valid
}

var _ engine.Client = (*client)(nil)

// signIn authenticates a client by its password, by its certificate, or as the anonymous user.
func (b *broker) signIn(ctx context.Context, given engine.Credentials) (engine.Client, error) {
	if b.Cluster != nil { // a deposed leader does not know which tokens were revoked
		if err := b.Cluster.Confirm(ctx); err != nil {
			return nil, err
		}
	}
	c := &client{broker: b, id: given.ClientID}
	var ok bool
	why := "give an API token as the password"
	switch {
	case given.Password != "":
		var err error
		switch c.caller, err = b.passwordCaller(ctx, given); {
		case err == nil:
			c.owner, ok = c.caller.Token.Path.String(), true
		case model.KindOf(err) == model.KindUnauthenticated:
			why = err.Error()
		default:
			return nil, err
		}
	case given.Browser:
	case given.Certificate != nil:
		why = "the certificate's common name is not an enabled user"
		name := given.Certificate.Subject.CommonName
		c.caller, ok = b.Auth.UserCaller(name, given.Address, "certificate "+given.Certificate.SerialNumber.Text(16), model.TimeOf(given.Certificate.NotAfter))
		c.owner = ownerCertificate + name
	case b.anonymous != "":
		why = "the broker's anonymous_user is not an enabled user"
		c.caller, ok = b.Auth.UserCaller(b.anonymous, given.Address, "anonymous", 0)
		c.owner = ownerAnonymous
	}
	if !ok {
		b.Audit.Refused(ctx, store.Audit{From: audit.Text(given.Address), Operation: "mqtt", Path: b.path.String(), Outcome: audit.OutcomeRefused + ": " + why})
		return nil, model.Errorf(model.KindUnauthenticated, "%s", why)
	}
	return c, nil
}

// passwordCaller takes a password as an API token, or else as that of a device login.
func (b *broker) passwordCaller(ctx context.Context, given engine.Credentials) (auth.Caller, error) {
	hash := sha256.Sum256([]byte(given.Password))
	if caller, valid := b.Auth.Tokens.Caller(ctx, hash, given.Address); valid {
		return caller, nil
	}
	own, _ := b.Tree.Lookup(b.path)
	caller, err := b.Auth.Tokens.LoginCaller(ctx, own.ID, given.User, given.Password, given.Address)
	if model.KindOf(err) == model.KindUnauthenticated {
		b.noteLockedOut(ctx, hash, given.Address, err)
	}
	return caller, err
}

// offlineRights returns the rights of a session whose client is not connected. They are not valid if
// its owner no longer exists.
func (b *broker) offlineRights(ctx context.Context, owner string) (_ sessions.Rights, err error) {
	c := &client{broker: b, owner: owner}
	switch name, byCertificate := strings.CutPrefix(owner, ownerCertificate); {
	case byCertificate:
		c.caller, _ = b.Auth.UserCaller(name, "", owner, 0)
	case owner == ownerAnonymous:
		c.caller, _ = b.Auth.UserCaller(b.anonymous, "", owner, 0)
	default:
		path, _ := model.ParsePath(owner) // a bad one is the root, which is no token
		c.caller, err = b.Auth.Tokens.CallerAt(ctx, path)
	}
	return c, err
}

// Identity implements engine.Client.
func (c *client) Identity() (owner, user string) {
	return c.owner, c.caller.Principal.Chain.Person.Name
}

// Valid implements engine.Client.
func (c *client) Valid() bool {
	valid := c.caller.Alive != nil && c.caller.Alive()
	if !valid {
		c.checked.Store(nil)
	}
	return valid
}

// decider returns the decider that holds now. Removing a token or disabling a user makes a new one,
// so that is when the credential is checked again.
func (c *client) decider() (*access.Decider, error) {
	d := c.broker.Router.Decider()
	if c.checked.Load() != d {
		if !c.Valid() {
			return nil, model.Errorf(model.KindUnauthenticated, "the token, certificate or user is no longer valid")
		}
		c.checked.Store(d)
	}
	return d, nil
}

// isHeld reports whether the client may only publish readings and events. Its subscriptions to device
// topics are accepted, so that it stays connected, and get messages once it is released.
func (c *client) isHeld() bool { return c.broker.Auth.IsHeld(&c.caller) }

func (c *client) has(d *access.Decider, right model.Right, e access.Entity) bool {
	return d.Decide(access.Question{Principal: c.caller.Principal, Entity: e, Need: right}).Allowed
}

// place finds where a device topic belongs, and the path whose rights apply to it.
func (b *broker) place(topic string) (mqtt.Place, model.Path, error) {
	if isReserved(topic) || strings.HasPrefix(topic, "$") {
		return mqtt.Place{}, model.Root, model.Errorf(model.KindInvalid, "topics that begin with %s/ or $ are reserved", reserved)
	}
	place, err := b.mapping.Place(topic)
	if err != nil {
		return place, model.Root, err
	}
	path, err := b.pathOf(place.Segments)
	return place, path, err
}

// checkPublish returns the place of a device topic that the client may publish to.
func (c *client) checkPublish(d *access.Decider, topic string) (mqtt.Place, error) {
	place, path, err := c.broker.place(topic)
	if err == nil && !c.has(d, place.Need, access.Entity{Path: path}) {
		err = model.Errorf(model.KindDenied, "%s needs %s on %s", c.caller.Principal.Chain.Person.Name, place.Need, path)
	}
	return place, err
}

// mayReport reports whether the client may publish the values of the device at some segments.
func (c *client) mayReport(segments []string) bool {
	path, err := c.broker.pathOf(segments)
	return err == nil && c.has(c.broker.Router.Decider(), model.RightOperate, access.Entity{Path: path})
}

// CheckWill implements engine.Client.
func (c *client) CheckWill(topic string, payload []byte) error {
	d, err := c.decider()
	if err != nil {
		return err
	}
	place, err := c.checkPublish(d, topic)
	request, isCommand := c.broker.gateway.Request(&mqtt.Route{Topic: topic, Place: place}, payload)
	if isCommand && err == nil {
		err = c.checkCommand(&request)
	}
	if isCommand && err != nil {
		c.auditCommand(topic, formWillSet, &request, err)
	}
	return err
}

// route returns the route of a topic. If the client may not publish to it, there is also an error.
func (c *client) route(topic string) (*mqtt.Route, error) {
	d, err := c.decider()
	if err != nil {
		return &mqtt.Route{Topic: topic}, err
	}
	if r := c.routes[topic]; r != nil && c.routedBy == d {
		return r, nil
	}
	place, err := c.checkPublish(d, topic)
	r := &mqtt.Route{Topic: topic, Place: place}
	if err != nil {
		return r, err
	}
	if c.routedBy != d || len(c.routes) >= maxCachedTopics {
		c.routes, c.routedBy = map[string]*mqtt.Route{}, d
	}
	c.routes[r.Topic] = r
	return r, nil
}

// MayReceive implements engine.Client.
func (c *client) MayReceive(topic string) bool {
	d, err := c.decider()
	if err != nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.visibleBy != d || len(c.visible) >= maxCachedTopics {
		c.visible, c.visibleBy = map[string]bool{}, d
	}
	visible, known := c.visible[topic]
	if !known {
		place, path, err := c.broker.place(topic)
		visible = err == nil && (place.Public || !c.isHeld() && c.has(d, model.RightView, access.Entity{Path: path}))
		c.visible[topic] = visible
	}
	return visible
}

// Publish implements engine.Client.
func (c *client) Publish(ctx context.Context, m engine.Message, acknowledged bool) engine.Result {
	if isReserved(m.Topic) {
		return c.trackedRequest(ctx, m)
	}

	result := c.ingest(m, acknowledged)
	c.note(result.Err)
	if result.Relay && mqtt.MayListLocks(m.Topic) { // before the list is acknowledged, or another can replace it
		c.broker.saveLocks(ctx)
	}
	return result
}

// ingest hands a device's message to the gateway.
func (c *client) ingest(m engine.Message, acknowledged bool) (result engine.Result) {
	r, err := c.route(m.Topic)
	if request, isCommand := c.broker.gateway.Request(r, m.Payload); isCommand {
		if err == nil {
			err = c.checkCommand(&request)
		}
		defer func() { c.auditCommand(m.Topic, "", &request, result.Err) }()
	}
	if err != nil {
		return engine.Result{Err: err}
	}

	c.sender.Replays = m.Replayed
	c.sender.Repeats = m.Dup
	if !acknowledged {
		return engine.Result{Relay: true, Err: c.broker.gateway.Take(&c.sender, r, m.Payload)}
	}
	delivery := &devices.Delivery{}
	unstored, err := c.broker.gateway.TakeInto(delivery, &c.sender, r, m.Payload)
	result = engine.Result{Relay: err == nil, Err: cmp.Or(err, unstored), Final: unstored != nil && model.KindOf(unstored) != model.KindUnavailable}
	if delivery.Pending() {
		result.Stored = delivery.Wait
	}
	return result
}

// Disconnected implements engine.Client.
func (c *client) Disconnected(clean bool, will *engine.Message) {
	how := mqtt.Broken
	if clean {
		how = mqtt.Disconnected
	} else if will != nil {
		how = mqtt.Died
	}
	c.broker.gateway.End(&c.sender, how)
	if will != nil {
		if r, err := c.route(will.Topic); err == nil {
			_ = c.broker.gateway.Take(nil, r, will.Payload) // it is counted as left out
			c.auditWill(r, will.Payload, formWillSent)
		}
	}
	c.routes, c.routedBy = nil, nil

	c.mu.Lock()
	defer c.mu.Unlock()
	c.visible, c.visibleBy = nil, nil // free the cache, since the client's devices still refer to the client
}
