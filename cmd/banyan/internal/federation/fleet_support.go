package federation

import (
	"context"
	"encoding/base64"
	"os"
	"strings"
	"time"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/peering"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

const supportNeeds = `

SITE is the path at which the site is mounted, or / for this node. You need administer on all of
the site, and each export on the way needs allow_support and the right configure.`

// site calls the remote support functions in the /system of one mounted node.
type site struct {
	client  *cli.Client
	root    model.Path
	timeout time.Duration // of one request
}

func (s *site) address(name string) model.Address {
	system, _ := s.root.Join(cli.SystemPath) // the root if it is too long, where nothing is found
	return model.Address{Path: system, Name: name}
}

// onSite returns a command's RunE. The first argument is the site.
func onSite(c *cli.Invocation, run func(cmd *cobra.Command, s *site, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		root, err := cli.ParsePath(cmd, args[:1])
		if err != nil {
			return err
		}
		_, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		return run(cmd, &site{client, root, c.Timeout}, args[1:])
	}
}

// call gives one request the usual timeout, and extra on top.
func (s *site) call(ctx context.Context, extra time.Duration, function string, pairs ...string) (*apiv1.CallResponse, error) {
	bounded, stop := s.client.Within(ctx, s.timeout+extra)
	defer stop()
	answer, err := s.client.Call(bounded, s.address(function), cli.Named{Texts: cli.Texts(pairs...)})
	if model.KindOf(err) != model.KindNotFound {
		return answer, err
	}

	missing := &model.Error{
		Kind: model.KindNotFound, Detail: s.root.String() + " is no site whose /system you may see", Remedy: "`banyan fleet` lists the sites",
	}
	if version, _ := s.variable(ctx, "version"); version != "" {
		missing.Detail = s.root.String() + " runs " + version + ", and does not offer " + function
		missing.Remedy = "upgrade it, or see whether an export hides its functions"
	}
	return nil, missing
}

// variable returns a text of the site's /system, which is empty if it cannot be read.
func (s *site) variable(ctx context.Context, name string) (text string, good bool) {
	ctx, stop := s.client.Within(ctx, s.timeout)
	defer stop()
	address := s.address(name)
	got, _ := cli.Ask(ctx, s.client, "get", address, s.client.Trees.Get, &apiv1.GetRequest{Address: address.String()}) // an error has no quality
	return got.GetValue().GetStringValue(), got.GetQuality() == "good"
}

func newFleetRestart(c *cli.Invocation) *cobra.Command {
	var noWait bool
	cmd := &cobra.Command{
		Use:   "restart SITE",
		Short: "Restart a site's node",
		Long: `Restart a node, and wait until it is back. It first checks its configuration file, and refuses if
it would not start again, or while it tries a new version. Nobody is notified if it is back
within two minutes.` + supportNeeds,
		Example: "  banyan fleet restart /sites/berlin",
		Args:    cobra.ExactArgs(1),
	}
	cmd.RunE = onSite(c, func(cmd *cobra.Command, s *site, _ []string) error {
		answer, err := s.call(cmd.Context(), 0, access.FunctionRestart)
		if err != nil {
			return err
		}
		done := cli.DoneJSON{Mirrored: true, Via: answer.GetVia()}
		if noWait || s.root.IsRoot() {
			return c.PrintDone(cli.Clean(s.root.String())+" is restarting", done)
		}
		if err := s.awaitEpochAfter(cmd.Context(), cli.Result(answer, "epoch")); err != nil {
			return err
		}
		return c.PrintDone(cli.Clean(s.root.String())+" has restarted, and is back", done)
	})
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until it is back")
	return cmd
}

func (s *site) awaitEpochAfter(ctx context.Context, before string) error {
	ctx, stop := context.WithTimeout(ctx, peering.RestartGrace)
	defer stop()
	for backoff.Sleep(ctx, 500*time.Millisecond) {
		if epoch, good := s.variable(ctx, "epoch"); good && epoch != before {
			return nil
		}
	}
	return &model.Error{Kind: model.KindTimeout, Detail: s.root.String() + " began to restart, and is not back yet", Remedy: "`banyan fleet` shows its state"}
}

func newFleetBundle(c *cli.Invocation) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "bundle SITE",
		Short: "Download what a bug report about a site needs",
		Long: `Download a ZIP file with a node's log, its health checks, the states of its devices, its last
crash and profiles of the program. It has no secrets, but it names devices and addresses.` + supportNeeds,
		Example: "  banyan fleet bundle /sites/berlin",
		Args:    cobra.ExactArgs(1),
	}
	cmd.RunE = onSite(c, func(cmd *cobra.Command, s *site, _ []string) error {
		answer, err := s.call(cmd.Context(), time.Minute, access.FunctionSupportBundle)
		if err != nil {
			return err
		}
		content, err := base64.StdEncoding.DecodeString(cli.Result(answer, "zip"))
		if err != nil {
			return err
		}
		if output == "" { // the site must not choose where it is written
			output = "banyan" + strings.ReplaceAll(s.root.String(), "/", "-") + time.Now().UTC().Format("-20060102-150405.zip")
		}
		if err := os.WriteFile(output, content, 0o600); err != nil {
			return err
		}
		if c.JSON {
			return c.PrintJSON(map[string]any{"file": output, "bytes": len(content)})
		}
		return c.Printf("wrote %s\n", cli.Clean(output))
	})
	cmd.Flags().StringVarP(&output, "output", "o", "", "`FILE` to write (default one named after the site and the time)")
	return cmd
}
