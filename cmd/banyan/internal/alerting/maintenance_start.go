package alerting

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newMaintenanceStart(c *cli.Invocation) *cobra.Command {
	var length time.Duration
	var from, comment string
	cmd := &cobra.Command{
		Use:   "start PATH... --for DURATION",
		Short: "Put devices or sites into maintenance",
		Long: `Create a window with the same name on each node that can raise or notify an alert about the paths:
this node, the nodes on the way, the owner, and the nodes below a site. Each needs the right to
configure its /maintenance/** or have operate+related on the paths,
and silences only the alerts that you may operate. A node that
refuses does not stop the others. For an unreachable node the window is queued. The exit code is 0
only if every node has it.`,
		Example: `  banyan maintenance start /sites/berlin --for 2h --comment "new core switch"
  banyan maintenance start /sites/berlin/devices/ups --for 30m --from 2030-01-31T18:00:00Z`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			begin := time.Now()
			if from != "" {
				t, err := model.ParseTime(from)
				if err != nil {
					return cli.Usagef(cmd, "--from %q: write a time like 2030-01-31T18:00:00Z", from)
				}
				begin = t.Std()
			}
			until := begin.Add(length)
			if length <= 0 || time.Until(until) <= 0 {
				return cli.Usagef(cmd, "give --for, like --for 2h, so that the window ends in the future")
			}
			return createWindows(c, cmd, args, from, until, comment)
		},
	}
	cmd.Flags().DurationVar(&length, "for", 0, "how long the window lasts")
	cmd.Flags().StringVar(&from, "from", "", "when it starts, as an RFC 3339 `TIME` (default now)")
	cmd.Flags().StringVar(&comment, "comment", "", "what the window is for")
	return cmd
}

// createWindows creates a window with the same name on each node that the paths in args concern.
func createWindows(c *cli.Invocation, cmd *cobra.Command, args []string, from string, until time.Time, comment string) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	targets, err := windowTargets(ctx, client, cmd, args)
	if err != nil {
		return err
	}

	var random [3]byte
	_, _ = rand.Read(random[:]) // it never fails
	name := fmt.Sprintf("%s-%x", time.Now().UTC().Format("20060102-150405"), random)
	label := []rune(path.Base(args[0]))
	if len(args) > 1 {
		label = []rune(fmt.Sprint(len(args), " items"))
	}
	wait := maxQueued
	if left := time.Until(until); left > 0 {
		wait = min(max(left, time.Second), maxQueued)
	}

	o := &windowOutcomes{Invocation: c}
	if len(targets) > 1 {
		client.BeginBatch()
	}
	for _, t := range targets {
		q := &apiv1.CreateRequest{
			Id:   client.NextID(),
			Path: path.Join(t.root, "maintenance", name), Kind: "maintenance", Label: string(label[:min(len(label), 60)]),
			Texts: cli.Texts("paths", strings.Join(t.paths, ", "), "from", from, "until", model.TimeOf(until).String(), "comment", comment),
		}
		if len(t.via) > 0 {
			q.Until = wait.String()
		}
		createWindow(cmd.Context(), client, q, t.via, o) // --timeout applies to each request
	}
	return o.result()
}

func createWindow(ctx context.Context, client *cli.Client, q *apiv1.CreateRequest, via []string, o *windowOutcomes) {
	done, err := cli.AskPage(ctx, client, "create", model.Address{}, client.Trees.Create, q)
	if model.KindOf(err) == model.KindNotFound {
		err = &model.Error{
			Kind: model.KindNotFound, Detail: "you may not create windows on this node",
			Remedy: "your rule and each export on the way need operate and related; an export of only alerts allows none",
		}
	}
	if err == nil && done.GetRevision() != "" && !slices.Equal(done.GetVia(), via) { // it was created on another node, where its paths mean something else
		_, err = cli.AskPage(ctx, client, "remove", model.Address{}, client.Trees.Remove, &apiv1.RemoveRequest{Path: q.GetPath()})
		err = cmp.Or[error](err, model.Errorf(model.KindUnsupported, "the export of its node does not include it"))
	}
	o.add("created", q.GetPath(), done.GetRequest(), cli.DoneJSON{ID: done.GetId(), Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}, err)
}

// windowTarget is a node that needs a window. The console's maintenance/plan.ts follows the same rules.
type windowTarget struct {
	root      string // where its tree is on this node
	via       []string
	paths     []string // in its own tree
	ownerPath string   // for a tenant's home, the path of root on its owner
}

// belowRoot matches the suffix that Status appends to the root of a site that is only partly visible.
var belowRoot = regexp.MustCompile(`(.)/(devices|alerts|system|tenants|maintenance)(/.*)?$`)

// rootOfSite returns where a site has its tree on this node.
func rootOfSite(site *apiv1.SiteStatus) string {
	if len(site.GetVia()) == 0 {
		return "/"
	}
	return cmp.Or(cli.ProbeRoot.FindString(site.GetPath()), belowRoot.ReplaceAllString(site.GetPath(), "$1"))
}

// nodesForWindows returns this node and all sites. For a tenant's user, who sees only that tenant on
// this node, it returns the tenant's home and its probes.
func nodesForWindows(sites []*apiv1.SiteStatus) []windowTarget {
	targets := []windowTarget{{root: "/"}}
	if len(sites) > 0 && len(sites[0].GetVia()) == 0 && cli.TenantRoot.MatchString(sites[0].GetPath()) {
		targets[0] = windowTarget{root: sites[0].GetPath(), ownerPath: sites[0].GetPath()}
	}
	for _, site := range sites {
		switch tenant := targets[0].ownerPath; {
		case len(site.GetVia()) == 0:
		case tenant != "" && len(site.GetVia()) == 1 && strings.HasSuffix(site.GetPath(), tenant):
			targets[0].root = site.GetPath()
			targets[0].via = site.GetVia()
		default:
			targets = append(targets, windowTarget{root: rootOfSite(site), via: site.GetVia()})
		}
	}
	return targets
}

// windowTargets returns the nodes that need a window for the paths in args, each with those paths as
// they are in its own tree.
func windowTargets(ctx context.Context, client *cli.Client, cmd *cobra.Command, args []string) ([]windowTarget, error) {
	var paths []model.Path
	for i := range args {
		p, err := cli.ParsePath(cmd, args[i:])
		if err != nil {
			return nil, err
		}
		// A mistyped path must not look as if it were in maintenance.
		if _, err := cli.AskPage(ctx, client, "maintenance", model.Address{Path: p}, client.Status.Status, &apiv1.StatusRequest{Path: p.String(), Limit: 1}); err != nil {
			return nil, err
		}
		paths = append(paths, p)
	}
	status, err := cli.AskPage(ctx, client, "maintenance", model.Address{}, client.Status.Status, &apiv1.StatusRequest{Limit: 1})
	if err != nil {
		return nil, err
	}
	targets := nodesForWindows(status.GetSites())
	for _, site := range status.GetSites() {
		for i, root := range site.GetMaintenanceVia()[:min(len(site.GetVia()), len(site.GetMaintenanceVia()))] {
			if root != "" && !slices.ContainsFunc(targets, func(t windowTarget) bool { return t.root == root }) {
				targets = append(targets, windowTarget{root: root, via: site.GetVia()[:i+1]})
			}
		}
	}
	for i := range targets {
		t := &targets[i]
		root, err := model.ParsePath(t.root)
		if err != nil {
			return nil, err
		}
		for _, p := range paths {
			if p.Contains(root) {
				t.paths = []string{path.Join("/", t.ownerPath)}
				break
			} else if root.Contains(p) {
				t.paths = append(t.paths, path.Join("/", t.ownerPath, strings.TrimPrefix(p.String(), t.root)))
			}
		}
	}
	return slices.DeleteFunc(targets, func(t windowTarget) bool { return len(t.paths) == 0 }), nil
}
