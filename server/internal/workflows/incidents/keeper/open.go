package keeper

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

// idLength makes 50 bits: short enough to read out, and unique among a million incidents.
const idLength = 10

// pathFor returns the path of a new incident. Equal parts give the same one.
func (k *Keeper) pathFor(folder model.Path, parts ...any) model.Path {
	if scope := folder.Parent(); !scope.IsRoot() { // IDs are unique across folders
		parts = append(parts, scope)
	}
	sum := sha256.Sum256(fmt.Appendln(nil, k.ID, parts))
	path, _ := folder.Child(strings.ToLower(base32.StdEncoding.EncodeToString(sum[:]))[:idLength])
	return path
}

// NoAlert is the error for an alert that is not open, or is hidden. Its kind is not "not found",
// because a node on the route would then conclude that the incident is missing.
func NoAlert(id string) error {
	return invalid.Input("`banyan alerts` lists them; each occurrence has a new ID", "there is no open alert %.64q", id)
}

// open opens an incident for a user, and returns its ID.
func (k *Keeper) open(ctx context.Context, by access.Principal, folder model.Path, given controller.Arguments) (string, error) {
	opened := timeline.Entry{ID: timeline.CallerID(), Kind: timeline.KindTitle, Value: given.Text("title", ""), Text: given.Text("note", "")}
	if err := opened.Validate(); err != nil {
		return "", err
	}
	opened.By, opened.Via = controller.Actor(by, k.Name)

	k.mu.Lock()
	defer k.mu.Unlock()
	d := &draft{path: k.pathFor(folder, opened.By, given.Text("nonce", rand.Text()))}
	if _, repeated := k.Tree.Lookup(d.path); repeated {
		return d.path.Base(), nil
	}

	members, severity, err := k.alertsFor(by, controller.SplitList(given["alerts"].Text()))
	if err != nil {
		return "", err
	}
	if severity, err = model.ParseSeverity(given.Text("severity", severity.String())); err != nil {
		return "", err
	}
	if d.Incident, err = timeline.Begin(opened, severity, members, k.now()); err != nil {
		return "", err
	}
	if err := cmp.Or(k.checkOperable(by, d), k.checkCapacity(d.scope(), loadsOf(draftsOf(k.Index.Snapshot()))[d.scope()], true)); err != nil {
		return "", err
	}

	if name := given.Text("procedure", ""); name != "" {
		if err := k.attachFirst(by, d, d.scope(), name); err != nil {
			return "", err
		}
	}
	return d.path.Base(), k.commit(ctx, d)
}

// alertsFor describes open alerts that a user may see, and returns the severity that they suggest.
func (k *Keeper) alertsFor(by access.Principal, ids []string) (members []*timeline.Alert, highest model.Severity, err error) {
	for _, id := range ids {
		a, open := k.Alerts.Lookup(id)
		if !open || !alerts.Visible(k.Router.Decider(), by, a) {
			return nil, 0, NoAlert(id)
		}
		members = append(members, index.Describe(k.Tree, model.Root, a))
		highest = max(highest, a.Severity)
	}
	return members, cmp.Or(highest, model.SeverityError), nil
}

// checkOperable refuses an incident on which its writer could not act afterwards.
func (k *Keeper) checkOperable(by access.Principal, d *draft) error {
	entity := access.Entity{Path: d.path, Kind: access.KindIncident, Subject: d.About.Subject(access.KindIncident, model.Root)}
	if k.Router.Decide(by, entity, model.RightOperate, true).Allowed {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Detail: "denied by " + k.Name + ": this incident needs the right operate on " + d.path.Parent().String() + "/**",
		Remedy: "operate+related on a device is enough for one that begins with that device's alert, and stays within one site",
	}
}
