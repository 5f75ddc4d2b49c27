package peering

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"banyan/doorstep"
	"banyan/model"
	"banyan/pki"
)

// Destination is where to connect, and through which proxy.
type Destination struct {
	Addresses []string // host:port, the preferred one first
	Proxy     Proxy
}

// Proxy is the proxy of a link.
type Proxy struct {
	URL            string // http(s)://HOST:PORT; "none" for direct; empty to use the environment
	User, Password string // if the proxy requires them
}

// Dialled is a connection that is not yet authenticated.
type Dialled struct {
	Conn    net.Conn
	Address string // the destination address that answered
	Route   string // for display; never contains a password
}

// Dialer opens connections within a few seconds. Its error is of kind unavailable, and gives the
// cause for each address.
type Dialer interface {
	Dial(ctx context.Context, to Destination) (Dialled, error)
}

// DialEach adapts a function that connects to one address into a Dialer. It tries the addresses in
// order and uses no proxy. In-memory networks use it.
type DialEach func(ctx context.Context, address string) (net.Conn, error)

var _ Dialer = DialEach(nil)

// Dial connects to the first of the addresses that answers.
func (d DialEach) Dial(ctx context.Context, to Destination) (Dialled, error) {
	var problems []string
	for _, address := range to.Addresses {
		one, cancel := context.WithTimeout(ctx, dialTimeout)
		conn, err := d(one, address)
		cancel()
		if err == nil {
			return Dialled{Conn: conn, Address: address, Route: address}, nil
		}
		problems = append(problems, "dialling "+address+": "+err.Error())
	}
	return Dialled{}, &model.Error{Kind: model.KindUnavailable, Detail: strings.Join(problems, "; ")}
}

// handshakeTimeout limits authentication at one address while others remain to be tried.
const handshakeTimeout = 3 * time.Second

// connectTo connects to the first address where the expected peer authenticates. Addresses are
// raced only until one answers, so the peer never sees a redundant authenticated connection. link
// selects the fault injection and byte counter that apply; it is empty while joining.
func (h *Hub) connectTo(ctx context.Context, link string, to Destination, config pki.Config) (*peerConn, string, error) {
	config.Admit = func(pki.Peer) error { return nil }
	left := slices.Clone(to.Addresses)
	var problems []error
	for len(left) > 0 {
		dialled, err := h.dialOver(ctx, link, Destination{left, to.Proxy})
		if err != nil {
			problems = append(problems, err)
			break
		}
		left = slices.DeleteFunc(left, func(address string) bool { return address == dialled.Address })
		config.Timeout = 0
		if len(left) > 0 {
			config.Timeout = handshakeTimeout
		}
		metered := &meteredConn{Conn: dialled.Conn}
		if link != "" {
			metered.attach(h.meters.of(link))
		}
		secured, who, err := pki.Connect(ctx, doorstep.Gather(metered), config)
		if err == nil {
			if err = h.succeed(ctx, who); err != nil {
				_ = secured.Close()
			}
		}
		if err == nil {
			who.Address = dialled.Address
			return h.newPeerConn(secured, who), dialled.Route, nil
		}
		problems = append(problems, failedAt{err, dialled.Address})
	}
	return nil, "", bestError(problems)
}

// addresses returns the addresses of a link in the order in which they are to be dialled.
func (l *link) addresses() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.allAddresses()
	first := l.first % max(1, len(all))
	return slices.Concat(all[first:], all[:first])
}

// noteAddress is called when a connection has ended. If it did not last, as when either end refuses
// the other after the handshake, the next attempt starts at the next address.
func (l *link) noteAddress(address string, lasted time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.first = 0
	if l.cfg.Dials && lasted < steadyTime {
		l.first = slices.Index(l.allAddresses(), address) + 1
	}
}

// failedAt is the error of a handshake at one address.
type failedAt struct {
	error
	address string
}

// Unwrap returns the handshake's error.
func (f failedAt) Unwrap() error { return f.error }

// otherServer lists the refusals that any server at an address can cause, such as the one that has
// taken over the peer's former address.
var otherServer = []pki.Refusal{pki.NoCertificate, pki.UnknownNode, pki.WrongFingerprint, pki.WrongClass, pki.WrongProtocol, pki.Plaintext}

// bestError returns the peer's own refusal if there is one, and otherwise all the errors combined.
func bestError(problems []error) error {
	var texts []string
	for _, err := range problems {
		text := err.Error()
		if at := (failedAt{}); errors.As(err, &at) {
			err, text = at.error, at.address+": "+text
		}
		reason, refused := pki.RefusalOf(err)
		if len(problems) == 1 || refused && !slices.Contains(otherServer, reason) {
			return err
		}
		texts = append(texts, text)
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: strings.Join(texts, "; "), Err: quiet{errors.Join(problems...)}}
}

// quiet wraps an error whose text is already shown elsewhere.
type quiet struct{ error }

func (quiet) Error() string   { return "" }
func (q quiet) Unwrap() error { return q.error }
