package contexts

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"
)

const (
	// secretsTimeout leaves time for the rest of a command if an owner does not answer.
	secretsTimeout = 10 * time.Second
	// editsPerRequest keeps a batch far below the limits of a request.
	editsPerRequest = 1000
	ownersAtOnce    = 16
)

// compareFile computes the plan for a file, and prints notes about what the plan could not find out
// about mounted contexts.
func compareFile(ctx context.Context, c *cli.Invocation, client *cli.Client, file *settingsfile.File, state *settingsfile.State, options settingsfile.Options) (*settingsfile.Plan, error) {
	reasons := askSecrets(ctx, client, state, file.MountedSecrets(state))
	plan, err := file.Plan(state, options)
	if err != nil {
		return nil, err
	}

	var unchecked []model.Path
	for _, secret := range plan.Unchecked {
		unchecked = append(unchecked, secret.Path)
	}
	noteUnknownSecrets(c, state, slices.Compact(unchecked), reasons, "they are left as they are, unless you give them with --renew-secrets")
	if len(plan.Masked) > 0 {
		c.Note("Masked secrets are not compared, as in %s (%d in all). `banyan apply` sets them again.", plan.Masked[0], len(plan.Masked))
	}
	for _, list := range plan.EmptyLists {
		c.Note("Warning: %s has no rows, so --prune removes all that it once listed.", cli.Clean(list))
	}
	for _, owner := range plan.Unpruned {
		c.Note("--prune removes contexts at %s, which owns %s, and none at %s.",
			cli.Clean(cmp.Or(state.OwnerOf(plan.Scope), state.Node)), plan.Scope, cli.Clean(cmp.Or(owner, state.Node)))
	}

	owners := []string{state.OwnerOf(file.Scope)}
	for _, path := range file.Paths() {
		if present := state.Contexts[path]; present != nil {
			owners = append(owners, present.Owner)
		}
	}
	noteUnreachable(ctx, c, client, owners)
	return plan, nil
}

// askSecrets asks the owners of mounted contexts which secrets are set, and adds the answers to the
// state. It returns the errors by owner.
func askSecrets(ctx context.Context, client *cli.Client, state *settingsfile.State, paths []model.Path) map[string]error {
	owned := map[string][]*apiv1.Edit{}
	for _, path := range paths {
		if c := state.Contexts[path]; c != nil && c.Owner != "" {
			owned[c.Owner] = append(owned[c.Owner], &apiv1.Edit{Path: path.String()})
		}
	}

	var mu sync.Mutex // guards reasons and the state
	reasons := map[string]error{}
	eachOwner(client, slices.Collect(maps.Keys(owned)), func(client *cli.Client, owner string) {
		for edits := range slices.Chunk(owned[owner], editsPerRequest) {
			ctx, stop := withTimeout(ctx, client, secretsTimeout)
			answer, err := cli.Ask(ctx, client, "export", model.Address{}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: edits, DryRun: true, ListSecrets: true})
			stop()

			mu.Lock()
			reasons[owner] = err
			for text, set := range answer.GetSecrets() {
				if secret, _ := model.ParseAddress(text); state.Contexts[secret.Path] != nil {
					state.Contexts[secret.Path].Secrets[secret.Name] = set
				}
			}
			mu.Unlock()
			if err != nil {
				return
			}
		}
	})
	return reasons
}

// eachOwner calls do for several owners concurrently, so that one that does not answer does not delay
// the others. Each call has its own copy of the client.
func eachOwner(client *cli.Client, owners []string, do func(client *cli.Client, owner string)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, ownersAtOnce)
	for _, owner := range owners {
		copied := *client
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			do(&copied, owner)
		})
	}
	running.Wait()
}

// withTimeout starts a new timeout for one request; 0 waits indefinitely.
func withTimeout(ctx context.Context, client *cli.Client, timeout time.Duration) (context.Context, func()) {
	client.Limit, client.Until = timeout, time.Time{}
	if timeout > 0 {
		client.Until = time.Now().Add(timeout)
	}
	return client.Bound(ctx)
}

// noteUnknownSecrets names the owners that have not said whether the secrets of some contexts are set.
func noteUnknownSecrets(c *cli.Invocation, state *settingsfile.State, paths []model.Path, reasons map[string]error, consequence string) {
	owned := map[string][]model.Path{}
	for _, path := range paths {
		owner := state.Contexts[path].Owner
		owned[owner] = append(owned[owner], path)
	}
	for _, owner := range slices.Sorted(maps.Keys(owned)) {
		reason := "that needs the right to set them, and `secrets: true` in each export on the way"
		if err := reasons[owner]; err != nil {
			reason = causeText(err)
		}
		which := owned[owner][0].String()
		if more := len(owned[owner]) - 1; more > 0 {
			which += " and " + strconv.Itoa(more) + " more"
		}
		c.Note("%s has not said whether the secrets of %s are set (%s); %s.", cli.Clean(owner), which, cli.Clean(reason), consequence)
	}
}

// causeText is an error's text without its operation and target, which the caller names itself.
func causeText(err error) string {
	known, is := errors.AsType[*model.Error](err)
	if !is {
		return err.Error()
	}
	bare := *known
	bare.Op = ""
	bare.Path = model.Root
	bare.Name = ""
	bare.Edit = 0
	bare.Also = nil
	return cli.ErrorText(&bare)
}

// noteUnreachable names the owners that are unreachable, whose settings may therefore be stale.
func noteUnreachable(ctx context.Context, c *cli.Invocation, client *cli.Client, owners []string) {
	if !slices.ContainsFunc(owners, func(owner string) bool { return owner != "" }) {
		return
	}
	noteStaleSites(ctx, c, client, "its settings are the last known", func(site *apiv1.SiteStatus) bool { return slices.Contains(owners, cli.Route(site.GetVia())) })
}

// noteStaleSites prints a note, ending in consequence, for each unreachable site that matters selects.
func noteStaleSites(ctx context.Context, c *cli.Invocation, client *cli.Client, consequence string, matters func(*apiv1.SiteStatus) bool) {
	status, err := cli.Ask(ctx, client, "status", model.Address{}, client.Status.Status, &apiv1.StatusRequest{Limit: 1})
	if err != nil {
		c.Note("It is not known whether all sites are reachable: %s", cli.Clean(causeText(err)))
	}
	for _, site := range status.GetSites() {
		if site.GetStale() != "" && matters(site) {
			c.Note("%s has not answered for %s; %s.", cli.Clean(site.GetName()), cli.Age(site.GetStale(), time.Now()), consequence)
		}
	}
}
