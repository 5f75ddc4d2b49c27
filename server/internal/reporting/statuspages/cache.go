package statuspages

import (
	"bytes"
	"compress/gzip"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/reporting/reports"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// Nothing that is served is older than uptimeTTL plus pageTTL, which must stay under 60 s.
const (
	pageTTL = 5 * time.Second
	// uptimeRefresh is the age at which uptime is read again, so that the new value is ready in time.
	uptimeRefresh = 30 * time.Second
	uptimeTTL     = 50 * time.Second
	// uptimeWait is how long visitors wait for uptime before they get the page without it.
	uptimeWait = 2 * time.Second
)

// cache holds the last rendering of a page. Visitors cause work only when it has expired, and a page
// without visitors causes none.
type cache struct {
	changes atomic.Uint64 // counts the changes of the page and its notices

	mu       sync.Mutex // guards the rest, and is held while the page is rendered
	rendered *rendering
	uptime   *uptimeRequest // the latest completed request, or nil
	reading  *uptimeRequest // the request in progress, or nil
	logoFile model.Value
	logo     []byte
}

// rendering is a page as it is served. It does not change.
type rendering struct {
	at            time.Time
	changes       uint64
	html, gzipped []byte
	logo          []byte
}

// isYounger reports whether something is younger than an age. It is false for a time in the future,
// which occurs after the clock was set back.
func isYounger(made, now time.Time, age time.Duration) bool {
	return !now.Before(made) && now.Sub(made) < age
}

func (s *Service) cacheOf(page model.Path) *cache {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.caches[page] == nil {
		s.caches[page] = &cache{}
	}
	return s.caches[page]
}

// renderingOf returns a page from the cache, or renders it.
func (s *Service) renderingOf(path model.Path) (*rendering, error) {
	c := s.cacheOf(path)
	c.mu.Lock()
	defer c.mu.Unlock()
	now, changes := s.cfg.Now(), c.changes.Load()
	if r := c.rendered; r != nil && r.changes == changes && isYounger(r.at, now, pageTTL) {
		return r, nil
	}

	page, exists := s.cfg.Tree.Lookup(path) // after reading changes, so that none is missed
	if !exists || s.visibilityOf(&page) != published {
		return nil, model.Errorf(model.KindNotFound, "the page has just been withdrawn")
	}
	zone, err := schedule.ParseZone(page.SettingNamed(settingTimezone).Text())
	if err != nil {
		return nil, err
	}

	r := &rendering{at: now, changes: changes, logo: c.logoOf(&page)}
	shown := s.factsOf(&page, c, now.Truncate(time.Millisecond).In(zone))
	shown.hasLogo = r.logo != nil
	if r.html, err = render(viewOf(shown)); err != nil {
		return nil, err
	}
	r.gzipped = compress(r.html)
	c.rendered = r
	return r, nil
}

// factsOf reads what a page shows, with its author's rights. c.mu must be held.
func (s *Service) factsOf(page *tree.Context, c *cache, now time.Time) *facts {
	visible := s.visibleServicesOf(page)
	uptime := s.uptimeOf(c, visible, now)

	f := &facts{title: page.SettingNamed(settingTitle).Text(), now: now}
	for i := range visible.services {
		svc := &visible.services[i]
		states := make([]tally.State, svc.missing) // a missing device has the zero state, Unknown
		for j := range svc.devices {
			reading, _ := s.cfg.Tree.Read(model.Address{Path: svc.devices[j].Path, Name: devices.VariableState})
			states = append(states, reports.StateOf(reading.Sample))
		}
		f.services = append(f.services, serviceFacts{name: svc.name, states: states, days: uptime[svc.key()]})
	}
	for _, below := range noticesBelow(s.cfg.Tree, page.Path) {
		f.notices = append(f.notices, noticeOf(below.SettingNamed))
	}
	return f
}

// uptimeOf returns the daily uptime of the services by their keys, or nil if no recent result exists.
// c.mu must be held.
func (s *Service) uptimeOf(c *cache, visible visibleServices, now time.Time) map[string][]day {
	serves := func(age time.Duration) bool {
		if c.reading != nil && c.reading.isDone() {
			c.uptime, c.reading = c.reading, nil
		}
		return c.uptime != nil && isYounger(c.uptime.at, now, age) && c.uptime.covers(visible, now.Location())
	}

	if !serves(uptimeRefresh) && c.reading == nil {
		q := newUptimeRequest(visible, now)
		select {
		case s.reads <- q:
			c.reading = q
		default: // the next rendering tries again
		}
	}

	// Only the visitor who has started a read waits for it, so a slow one delays the page once.
	if !serves(uptimeTTL) && c.reading != nil && c.reading.at.Equal(now) {
		select {
		case <-c.reading.done:
		case <-time.After(uptimeWait):
		}
	}

	if !serves(uptimeTTL) {
		return nil
	}
	return c.uptime.days
}

// logoOf returns the page's re-encoded logo, or nil. c.mu must be held.
func (c *cache) logoOf(page *tree.Context) []byte {
	if file := page.SettingNamed(settingLogo); !file.Equal(c.logoFile) {
		c.logoFile, c.logo = file, nil
		if logo, err := document.ParseLogo(file.Bytes()); err == nil {
			c.logo = logo.PNG()
		}
	}
	return c.logo
}

func compress(content []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(content) // a Buffer does not fail
	_ = w.Close()
	return out.Bytes()
}
