package config

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"banyan/devices"
	"banyan/internal/fault"
	"banyan/internal/logging/keptlog"
	"banyan/internal/release"
	"banyan/model"
	"banyan/peering/dialing"
	"banyan/pki"

	"github.com/hashicorp/go-hclog"
)

// File is a node's configuration file. It holds only what is needed before the tree can be read;
// all other settings are in the tree.
type File struct {
	Name      string // the node's name; must be a valid path segment
	Data      string // the node's directory, absolute
	Listeners Listeners
	API       APIFiles
	ACME      ACME
	// TrustedProxies are the addresses and networks whose X-Forwarded-For is trusted, separated by
	// commas.
	TrustedProxies string
	Log            LogOptions
	Ceilings       Ceilings
	// Certificates sets the lifetimes of the node's own certificates.
	Certificates Certificates
	Upgrades     Upgrades
	Source       string // the file's text, for backups; empty if it was not read from a file
}

// Listeners are the addresses to listen on, as HOST:PORT. Port 0 lets the system choose.
type Listeners struct {
	Links string // for other nodes; default 127.0.0.1:7443
	API   string // for users and programs; default 127.0.0.1:8443
	// HTTP serves the API without TLS, for a browser or a reverse proxy on this machine. It must be a
	// loopback address; empty, the default, opens no listener.
	HTTP string
	// Status serves the public status pages and nothing else, without TLS. Empty, the default, opens
	// no listener.
	Status string
	// ProxyProtocol lists the load balancers, as addresses and networks separated by commas, whose
	// connections to Links and API must begin with the PROXY protocol.
	ProxyProtocol string
}

// APIFiles names the PEM files of the administrator's own API certificate. Set both or neither.
// Without them, the node's root signs one.
type APIFiles struct{ Certificate, Key string }

// Certificates holds the lifetimes of the node's root and link certificates. Each is renewed after
// two thirds of its lifetime. A peer that is offline for more than a third of the root's lifetime
// can miss a rotation and lose its link. A link certificate is refused if its lifetime is shorter
// than the clock skew.
type Certificates struct {
	Root time.Duration // default 10 years, at least three times Link
	Link time.Duration // default 24 h, at least 2 s
}

func (c *Certificates) validate() error {
	if c.Link == 0 {
		c.Link = pki.LinkLifetime
	}
	if c.Root == 0 {
		c.Root = pki.RootLifetime
	}
	if c.Link < 2*time.Second || c.Link > 366*24*time.Hour {
		return model.Errorf(model.KindInvalid, "the lifetime of link certificates must be 2s to 8784h, not %s: set certificates.link", c.Link)
	}
	if c.Root < 3*c.Link || c.Root > 100*366*24*time.Hour {
		return model.Errorf(model.KindInvalid, "the root's lifetime must be at least three times that of link certificates (%s) and at most 878400h, not %s: set certificates.root", 3*c.Link, c.Root)
	}
	return nil
}

// LogOptions sets the log level and format.
type LogOptions struct {
	Level  string // trace, debug, info (default), warn, error or off; per component as in info,peering=debug
	Format string // text (the default) or json
}

// validate fills in defaults and checks the file.
func (f *File) validate() error {
	if err := model.CheckName(f.Name); err != nil {
		return model.Errorf(model.KindInvalid, "the node's name: %w", err)
	}
	if f.Data == "" {
		return model.Errorf(model.KindInvalid, "the node needs a directory: give data")
	}

	if f.Listeners.Links == "" {
		f.Listeners.Links = "127.0.0.1:7443"
	}
	if f.Listeners.API == "" {
		f.Listeners.API = "127.0.0.1:8443"
	}
	for _, address := range []string{f.Listeners.Links, f.Listeners.API} {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return model.Errorf(model.KindInvalid, "listener %q is not HOST:PORT: %w", address, err)
		}
	}
	if err := f.Listeners.CheckPorts(); err != nil {
		return err
	}
	if _, err := ParseProxies(f.Listeners.ProxyProtocol); err != nil {
		return model.Errorf(model.KindInvalid, "listeners.proxy_protocol: %w", err)
	}
	if err := CheckLoopback(f.Listeners.HTTP); err != nil {
		return err
	}
	if _, _, err := net.SplitHostPort(f.Listeners.Status); f.Listeners.Status != "" && err != nil {
		return model.Errorf(model.KindInvalid, "listeners.status %q is not HOST:PORT: %w", f.Listeners.Status, err)
	}

	if (f.API.Certificate == "") != (f.API.Key == "") {
		return model.Errorf(model.KindInvalid, "set both the API's certificate and its key, or neither")
	}
	if err := f.ACME.validate(f.API); err != nil {
		return err
	}
	if _, err := ParseProxies(f.TrustedProxies); err != nil {
		return model.Errorf(model.KindInvalid, "api.trusted_proxies: %w", err)
	}

	if f.Log.Level == "" {
		f.Log.Level = "info"
	}
	if err := f.Ceilings.validate(); err != nil {
		return err
	}
	if err := f.Certificates.validate(); err != nil {
		return err
	}
	return f.Log.Validate()
}

// Text returns the file's text, or a minimal equivalent if it was not read from a file.
func (f *File) Text() []byte {
	if f.Source != "" {
		return []byte(f.Source)
	}
	return fmt.Appendf(nil, "name: %q\ndata: .\nlisteners:\n  api: %q\n  links: %q\n", f.Name, f.Listeners.API, f.Listeners.Links)
}

// LoadFile reads a configuration file. Relative paths in it are relative to its folder. An error
// names file, line and column.
func LoadFile(path string) (File, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return File{}, &model.Error{Kind: model.KindNotFound, Op: "read " + path, Err: err, Remedy: "`banyan init` makes one"}
	}
	f, err := ParseFile(path, raw)
	if err != nil {
		return File{}, err
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return File{}, err
	}
	for _, p := range []*string{&f.Data, &f.API.Certificate, &f.API.Key, &f.ACME.CA, &f.ACME.EABKeyFile} {
		if *p != "" && !filepath.IsAbs(*p) {
			*p = filepath.Join(folder, *p)
		}
	}
	return f, nil
}

// Config is everything needed to create a node: the configuration file, and what the embedding
// program supplies.
type Config struct {
	File
	// Version is the program's version, as Info reports it.
	Version string
	// Logger receives the node's log. If nil, nothing is logged.
	Logger hclog.Logger
	// Serving is called once, when the node starts serving requests. It may be nil.
	Serving func()
	// Reached is a test hook, called at each step of a durable request (made, sent, passed,
	// started, done, recorded, answered) so that a test can stop the node there. It may be nil.
	Reached func(step string)
	// LogTail is how many entries of its log a cluster member keeps at least, default 20,000. A member
	// that misses more copies all data again.
	LogTail uint64
	// Now is the node's clock; time.Now when nil.
	Now func() time.Time
	// WatchClock keeps jumps of the clock from expiring data. It is always on if Now is nil. Without
	// it, tests can move Now to let time pass.
	WatchClock bool
	// Listen opens the listeners; net.Listen on TCP if nil. Tests use it to supply their own
	// network.
	Listen func(address string) (net.Listener, error)
	// Beat is the heartbeat interval of links, default 2 s. A link is down after two missed
	// heartbeats.
	Beat time.Duration
	// Reconnect is the maximum backoff between a link's connection attempts, default 10 s.
	Reconnect time.Duration
	// Dial opens connections to other nodes. If nil, package dialing does, through a link's proxy
	// if it has one.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Dialling configures package dialing. Tests use it to supply their own names and addresses.
	Dialling dialing.Config
	// Drivers are the device drivers that the node can run; the built-in ones if nil.
	Drivers []devices.Driver
	// Console serves the browser application and /help. When nil the node has no routes for browsers.
	Console http.Handler
	// Host lets the nodes above upgrade this one. Only `banyan serve` sets it.
	Host *release.Host
	// KeptLog is the log that support reads. Only `banyan serve` has one.
	KeptLog *keptlog.Log
	// StopWithin is the shutdown timeout for services, default 6 s. That leaves 4 s of a 10 s grace
	// period for closing files.
	StopWithin time.Duration
}

// Validate fills in defaults and checks the configuration.
func (c *Config) Validate() error {
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Now == nil {
		c.Now, c.WatchClock = fault.Now, true
	}
	if c.Listen == nil {
		c.Listen = listenTCP
	}
	if c.Reached == nil {
		c.Reached = func(string) {}
	}
	if c.Serving == nil {
		c.Serving = func() {}
	}
	if c.StopWithin == 0 {
		c.StopWithin = 6 * time.Second
	}
	return c.File.validate()
}

// RootDue is how long before the root's expiry users are warned. Leaves need no warning, because
// they renew themselves.
const RootDue = 180 * 24 * time.Hour
