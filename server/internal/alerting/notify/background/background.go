// Package background adds to a notification what its node knows besides the alert: the address of the
// device, and what users did just before. It never waits for another node,
// and does not decide who is notified.
package background

import (
	"cmp"
	"net/url"
	"strings"

	"banyan/access"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// Finder finds those facts. It is for one goroutine.
type Finder struct {
	*controller.Env
	read    uint64                          // the last row of the audit log that was searched
	changes map[model.Path][]message.Change // oldest first; see add
	fetcher *fetcher
}

// New returns a finder that has read nothing yet.
func New(env *controller.Env) *Finder {
	return &Finder{Env: env, changes: map[model.Path][]message.Change{}, fetcher: newFetcher()}
}

// Reader is whose rights limit a notification.
type Reader struct {
	Decider *access.Decider
	Who     access.Principal
}

func (r Reader) sees(e access.Entity) bool {
	return r.Decider.Decide(access.Question{Principal: r.Who, Entity: e, Need: model.RightView}).Allowed
}

// Add gives an alert the facts for one of its events, as far as a reader may see them.
func (f *Finder) Add(a *message.Alert, event string, r Reader) {
	a.Address = f.addressOf(a, r)
	all := f.visible(f.related(a, cmp.Or(a.Event, event), f.fetcher.fetched(a.ID, r.Who)), r)
	a.Changes = all[max(len(all)-maxShown, 0):]
	if len(a.Tags) > 0 && !r.Decider.Covers(r.Who, model.Everything, model.RightView) { // some may be inherited from what is hidden
		path, _ := model.ParsePath(a.Path) // this node wrote it
		a.Tags = tags.NewReader(f.Tree, r.Decider, r.Who).At(path)
	}
}

// Redact removes those facts that a further reader may not see.
func (f *Finder) Redact(a *message.Alert, r Reader) {
	if a.Address != "" && f.addressOf(a, r) == "" {
		a.Address = ""
	}
	a.Changes = f.visible(a.Changes, r)
}

// deviceOf returns the device that a path is, or is a part of.
func (f *Finder) deviceOf(path model.Path) (tree.Context, bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := f.Tree.Lookup(path); there && subjects.IsDevice(c.Schema) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// addressOf returns the address at which an alert's device is polled, or "".
func (f *Finder) addressOf(a *message.Alert, r Reader) string {
	path, _ := model.ParsePath(a.Path) // this node wrote it
	device, there := f.deviceOf(path)
	if !there {
		return ""
	}

	for _, name := range []string{"url", "address", "host", "server"} {
		i := device.Schema.SettingIndex(name)
		entity := access.Entity{Path: device.Path, Kind: device.Schema.Kind, Sort: model.EntrySetting, Name: name}
		if i >= 0 && !device.Schema.Settings[i].Secret && r.sees(entity) {
			return withoutCredentials(device.Setting(i).Text())
		}
	}
	return ""
}

// withoutCredentials removes the user, password, query and fragment of an address, and masks a key in
// its path. It returns "" for a malformed URL, in which they cannot be found.
func withoutCredentials(address string) string {
	if strings.ContainsAny(address, "/@?#") {
		u, err := url.Parse(address)
		if err != nil || u.Host == "" {
			return ""
		}
		path, _, _ := strings.Cut(u.EscapedPath(), ";") // as before a session ID
		address = u.Scheme + "://" + u.Host + path
	}
	return message.Clip(secrettext.Masked(address), message.MaxValueBytes)
}
