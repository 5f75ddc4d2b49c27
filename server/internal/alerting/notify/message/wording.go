package message

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"text/template"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/internal/text/tenantpath"
	"banyan/model"
)

// Settings of a channel's wording.
const (
	SettingTitle      = "title"
	SettingText       = "text"
	SettingTimezone   = "timezone"
	SettingConsoleURL = "console_url"
)

// NoConsole is the value of console_url that leaves links out.
const NoConsole = "none"

const maxTitleBytes = 250

// Wording is how a channel words notifications. The title and the text are plain text, which the
// sender escapes. The zero value is the default wording in UTC, without links.
type Wording struct {
	// OwnConsole returns the address for links if the channel sets none. It may be nil.
	OwnConsole func() string
	// ReaderZone returns the time zone that the only reader has chosen, or nil. It may be nil.
	ReaderZone func() *time.Location
	// Home is that of the channel's tenant, to which paths in texts are relative. It is the root for other channels.
	Home model.Path

	title, text *template.Template // nil for the default
	zone        *time.Location
	console     string
}

// NewWording validates a channel's settings.
func NewWording(get func(name string) model.Value) (w Wording, err error) {
	if source := get(SettingTitle).Text(); source != "" {
		if w.title, err = ParseTemplate(SettingTitle, source, EscapeNothing); err != nil {
			return w, err
		}
	}
	if source := get(SettingText).Text(); source != "" {
		if w.text, err = ParseTemplate(SettingText, source, EscapeNothing); err != nil {
			return w, err
		}
	}
	if w.zone, err = schedule.ParseZone(cmp.Or(get(SettingTimezone).Text(), "UTC")); err != nil {
		return w, invalid.In(SettingTimezone, err)
	}
	w.console, err = ParseConsole(get(SettingConsoleURL).Text())
	return w, err
}

// ParseConsole validates the setting console_url, and returns it without a final slash.
func ParseConsole(text string) (string, error) {
	const hint = "write it like https://banyan.example.com, or none"
	if text == "" || text == NoConsole {
		return text, nil
	}
	address, err := url.Parse(text)
	isWeb := err == nil && (address.Scheme == "https" || address.Scheme == "http")
	switch {
	case !isWeb || address.Hostname() == "" || len(text) > 200:
		return "", invalid.Setting(SettingConsoleURL, hint, "expected an http:// or https:// address of at most 200 bytes")
	case address.User != nil || strings.ContainsAny(text, "?#"):
		return "", invalid.Setting(SettingConsoleURL, hint, "every receiver gets this address, so it must have no credentials, query or fragment")
	}
	return strings.TrimSuffix(address.String(), "/"), nil
}

// Render returns a copy of n with its links, title and text.
func (w Wording) Render(n *Notification) (worded *Notification, err error) {
	worded = w.linked(n)
	local := worded.local()
	title, text := defaultTitle(local), ""
	if w.title != nil {
		if title, err = Execute(w.title, worded); err != nil {
			return nil, err
		}
	}
	if worded.custom = w.text != nil; !worded.custom {
		text = defaultText(local)
	} else if text, err = Execute(w.text, worded); err != nil {
		return nil, err
	}
	title, text = markDrill(n, title, text)
	worded.Title = Clip(OneLine(title), maxTitleBytes)
	worded.Text = strings.TrimSpace(text)
	return worded, nil
}

// RenderOrDefault uses the default wording if a template fails on this notification, and says so
// in the text: a mistake in a template must not cost an alert.
func (w Wording) RenderOrDefault(n *Notification) *Notification {
	worded, problem := w.Render(n)
	if problem != nil {
		w.title, w.text = nil, nil
		worded, _ = w.Render(n)                                                                          // only a template can fail
		worded.Text += "\n\nThe channel's template failed: " + strings.TrimPrefix(problem.Error(), "/:") // the setting has no path here
		worded.custom = true
	}
	return worded
}

// linked returns a copy of n with links. A link names the alert and grants nothing.
func (w Wording) linked(n *Notification) *Notification {
	linked, console := *n, w.console
	linked.zone, linked.home = w.zone, w.Home
	linked.Alerts = slices.Clone(n.Alerts)
	for i := range linked.Alerts {
		a := &linked.Alerts[i]
		a.Message, a.Reason = linked.shorten(a.Message), linked.shorten(a.Reason)
	}
	if w.ReaderZone != nil {
		linked.zone = cmp.Or(w.ReaderZone(), w.zone)
	}
	if console == "" && w.OwnConsole != nil {
		console = w.OwnConsole()
	}
	if console == "" || console == NoConsole {
		return &linked
	}
	linked.Link = console + "/#/alerts"
	for i := range linked.Alerts {
		if a := &linked.Alerts[i]; n.Event == EventTest {
			a.Link = linked.Link // there is no such alert
		} else if a.IsNotice() && a.NoticeOf == "" {
			a.Link = console + "/#/incident?id=" + url.QueryEscape(a.incidentID())
		} else {
			a.Link = console + "/#/alert?id=" + url.QueryEscape(cmp.Or(a.NoticeOf, a.ID))
		}
	}
	if len(n.Alerts) == 1 {
		linked.Link = linked.Alerts[0].Link
	}
	return &linked
}

// shorten makes the paths in a text relative to the home of the channel's tenant.
func (n *Notification) shorten(text string) string {
	if n.home.IsRoot() {
		return text
	}
	return tenantpath.Shorten(text, n.home)
}

// local returns a copy of n for people to read: with its times in the channel's zone, and its paths as
// the channel's tenant sees them.
func (n *Notification) local() *Notification {
	local, zone := *n, cmp.Or(n.zone, time.UTC)
	local.Time = n.Time.In(zone)
	local.Route = n.shorten(n.Route)
	local.Alerts = slices.Clone(n.Alerts)
	for i := range local.Alerts {
		a := &local.Alerts[i]
		a.Path = n.shorten(a.Path)
		a.Since = a.Since.In(zone)
		a.Ended = a.Ended.In(zone)
		a.Began = a.Began.In(zone)
		a.Ceased = a.Ceased.In(zone)
		a.Changes = slices.Clone(a.Changes)
		for j := range a.Changes {
			a.Changes[j].Time = a.Changes[j].Time.In(zone)
			a.Changes[j].Path = n.shorten(a.Changes[j].Path)
		}
		a.CurrentAt = a.CurrentAt.In(zone)
		a.FlappingSince = a.FlappingSince.In(zone)
	}
	return &local
}
