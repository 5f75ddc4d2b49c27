package contexts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/batchid"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"

	protobuf "google.golang.org/protobuf/proto"
)

// The outcomes for one context of a selection.
const (
	outcomeChanged     = "changed"
	outcomeWouldChange = "would-change"
	outcomeUnchanged   = "unchanged" // its owner has confirmed the values that it had
	outcomeSkipped     = "skipped"   // its kind has no such setting
	outcomeQueued      = "queued"
	outcomeDenied      = "denied"
	outcomeUnreachable = "unreachable"
	outcomeUnknown     = "unknown" // it may have been changed
	outcomeFailed      = "failed"
)

// outcome is one line of the result.
type outcome struct {
	Path    string `json:"path"`
	Site    string `json:"site"`
	Outcome string `json:"outcome"` // empty until the owner has answered
	Detail  string `json:"detail,omitempty"`

	owner string
	code  int // the exit code that it calls for
}

// errorPrefix matches the start of an owner's error, which names the context by its path on that node.
var errorPrefix = regexp.MustCompile(`^set /\S+: `)

func (o *outcome) fail(err error) {
	o.Outcome = outcomeFailed
	o.Detail = errorPrefix.ReplaceAllString(causeText(err), "")
	o.code = cli.ExitCode(err)
	switch model.KindOf(err) {
	case model.KindDenied, model.KindUnauthenticated:
		o.Outcome = outcomeDenied
	case model.KindUnavailable:
		o.Outcome = outcomeUnreachable
	case model.KindTimeout, model.KindUnknownFate, model.KindCanceled:
		o.Outcome = outcomeUnknown
	}
}

// bulkChange gives many contexts the same settings, in one batch for each owner.
type bulkChange struct {
	given    cli.Named
	dryRun   bool
	queue    *cli.QueueFlags
	timeout  time.Duration // of each request
	outcomes []*outcome
	batch    *batchid.Batch // see sendOptions
}

// settingOf returns a setting of a context's kind. If an export hides it, it is described as this
// node's own kind has it, and visible is false.
func settingOf(state *settingsfile.State, c *settingsfile.Context, name string) (setting settingsfile.Setting, visible bool) {
	for _, s := range c.Kind.Settings {
		if s.Name == name {
			return s, true
		}
	}
	if own := state.Kinds[c.Kind.Name]; own != nil {
		if i := slices.IndexFunc(own.Settings, func(s settingsfile.Setting) bool { return s.Name == name }); i >= 0 {
			setting = own.Settings[i]
		}
	}
	return setting, false
}

// add describes what would change for a context. One that lacks a setting is skipped, unless the
// user has listed it by its path.
func (b *bulkChange) add(state *settingsfile.State, c *settingsfile.Context, listed bool) {
	route := strings.Split(c.Owner, " > ")
	o := &outcome{Path: c.Path.String(), Site: cmp.Or(route[len(route)-1], state.Node), owner: c.Owner}
	b.outcomes = append(b.outcomes, o)

	var changes []string
	for _, name := range b.given.Names() {
		s, visible := settingOf(state, c, name)
		switch {
		case visible:
			if text := b.difference(c, &s); text != "" {
				changes = append(changes, name+": "+text)
			}
			continue
		case s.Secret:
			o.fail(model.Errorf(model.KindDenied, "%s is a secret setting, which crosses a link only if each export on the way has `secrets: true`", name))
		case s.Name != "":
			o.fail(model.Errorf(model.KindNotFound, "%s does not offer the setting %s", o.Site, name))
		case listed:
			o.fail(model.Errorf(model.KindNotFound, "the kind %s has no setting %s", c.Kind.Name, name))
		default:
			o.Outcome = outcomeSkipped
			o.Detail = fmt.Sprintf("the kind %s has no setting %s", c.Kind.Name, name)
		}
		return
	}
	o.Detail = strings.Join(changes, ", ")
}

// difference describes how a setting changes, or returns "" if it has the value already.
func (b *bulkChange) difference(c *settingsfile.Context, s *settingsfile.Setting) string {
	var after model.Value
	var err error
	if text, typed := b.given.Texts[s.Name]; typed {
		after, err = model.ParseText(s.Type, text)
	} else if value := b.given.Values[s.Name]; value.AsInterface() != nil {
		after, err = settingsfile.TypedValue(s.Type, value)
	}
	switch {
	case err != nil:
		return "replaced" // the node parses it, and reports what is wrong
	case s.Secret && after.IsNone():
		return "secret removed"
	case s.Secret:
		return "secret set"
	}

	effective := func(v model.Value) model.Value {
		if v.IsNone() {
			return s.Default
		}
		return v
	}
	before := effective(c.Values[s.Name])
	if after = effective(after); after.Equal(before) {
		return ""
	}
	shown := func(v model.Value) string {
		if v.IsNone() {
			return "-"
		}
		return cli.OrDash(v.String())
	}
	return shown(before) + " -> " + shown(after)
}

// send has each owner make its part of the change. It also sends what seems unchanged, because
// this node's copy may be out of date.
func (b *bulkChange) send(ctx context.Context, c *cli.Invocation, client *cli.Client) {
	owned := map[string][]*outcome{}
	for _, o := range b.outcomes {
		if o.Outcome == "" {
			owned[o.owner] = append(owned[o.owner], o)
		}
	}
	change := &apiv1.ChangeEdit{Texts: b.given.Texts, Settings: b.given.Values}
	perRequest := max(1, min(editsPerRequest, maxApplyBytes/2/(protobuf.Size(change)+model.MaxPathBytes)))
	if len(owned) > 1 || len(b.outcomes) > perRequest {
		b.batch = new(batchid.New(batchid.Bulk))
	}

	eachOwner(client, slices.Sorted(maps.Keys(owned)), func(client *cli.Client, owner string) {
		for batch := range slices.Chunk(owned[owner], perRequest) {
			for len(batch) > 0 { // a batch is atomic, so it is sent again without what was refused
				b.sendBatch(ctx, c, client, change, batch)
				batch = slices.DeleteFunc(batch, func(o *outcome) bool { return o.Outcome != "" })
			}
		}
	})
}

// sendBatch sends one atomic request, and sets the outcome of at least one of the contexts.
func (b *bulkChange) sendBatch(ctx context.Context, c *cli.Invocation, client *cli.Client, change *apiv1.ChangeEdit, batch []*outcome) {
	request := sendOptions{b.dryRun, b.queue.Until, b.batch}.request()
	for _, o := range batch {
		request.Edits = append(request.Edits, &apiv1.Edit{Path: o.Path, Operation: &apiv1.Edit_Change{Change: change}})
	}
	limited, stop := withTimeout(ctx, client, b.timeout)
	defer stop()
	done, err := cli.Ask(limited, client, "set", model.Address{}, client.Trees.Apply, request)
	queued := done.GetRequest()
	if err == nil && queued != nil && b.queue.Wait {
		if finished, err := c.Await(ctx, client, queued); err == nil {
			queued = finished
		}
	}
	if failRefused(batch, err) {
		return
	}

	for _, o := range batch {
		switch {
		case err != nil:
			o.fail(err)
		case queued != nil && queued.GetFate() != model.FateDone.String():
			o.setFromQueued(queued)
		case o.Detail == "":
			o.Outcome = outcomeUnchanged
		case b.dryRun:
			o.Outcome = outcomeWouldChange
		default:
			o.Outcome = outcomeChanged
		}
	}
}

// failRefused marks the contexts whose edits an error names, and reports whether there are any.
func failRefused(batch []*outcome, err error) (found bool) {
	first, is := errors.AsType[*model.Error](err)
	if !is || cli.ExitCode(err) == cli.ExitUnavailable {
		return false
	}
	for _, refusal := range append([]*model.Error{first}, first.Also...) {
		if refusal.Edit >= 1 && refusal.Edit <= len(batch) {
			batch[refusal.Edit-1].fail(refusal)
			found = true
		}
	}
	return found
}

// setFromQueued sets the outcome from the state of a queued request that is not done.
func (o *outcome) setFromQueued(info *apiv1.RequestInfo) {
	o.Outcome = outcomeFailed
	o.Detail = info.GetFate() + ": " + info.GetProblem()
	o.code = cli.OutcomeCode(info)
	switch {
	case o.code == cli.ExitQueued:
		o.Outcome = outcomeQueued
		o.Detail = "until " + cli.WholeSeconds(info.GetUntil()) + ", request " + info.GetId()
	case info.GetFate() == model.FateUnknown.String():
		o.Outcome = outcomeUnknown
	}
}

func printOutcomes(c *cli.Invocation, outcomes []*outcome) error {
	t := &cli.Table{}
	t.Add("PATH", "SITE", "OUTCOME", "DETAIL")
	for _, o := range outcomes {
		t.Add(o.Path, o.Site, o.Outcome, o.Detail)
		if c.JSON {
			if err := c.PrintJSON(o); err != nil {
				return err
			}
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}

// result is nil if every context that has the settings got them. Otherwise it names the sites, and
// has the exit code that all their failures share, or else 1.
func (b *bulkChange) result() error {
	sites, codes := map[string]bool{}, map[int]bool{}
	tried, missed := 0, 0
	for _, o := range b.outcomes {
		if o.Outcome != outcomeSkipped {
			tried++
		}
		if o.code != cli.ExitOK {
			missed++
			sites[o.Site], codes[o.code] = true, true
		}
	}
	switch {
	case tried == 0:
		return model.Errorf(model.KindNotFound, "nothing that is selected has the settings %s", strings.Join(b.given.Names(), ", "))
	case missed == 0:
		return nil
	}

	code, what := cli.ExitFailed, "are not confirmed"
	if len(codes) == 1 {
		code = slices.Collect(maps.Keys(codes))[0]
	}
	if b.dryRun {
		what = "would not be changed"
	}
	return cli.EndedWith{Code: code, Err: fmt.Errorf("%d of %d %s, at %s", missed, tried, what, strings.Join(slices.Sorted(maps.Keys(sites)), ", "))}
}
