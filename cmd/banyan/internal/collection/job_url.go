package collection

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/devices/push"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// jobURL is one run of the command job-url.
type jobURL struct {
	*cli.Invocation
	address string
	revoke  bool
}

func newJobURL(c *cli.Invocation) *cobra.Command {
	j := &jobURL{Invocation: c}
	cmd := &cobra.Command{
		Use:   "job-url PATH",
		Short: "Print a new URL at which a cron job reports",
		Long: `Generate a secret URL for a push device, and print it once. A job requests it each time it
has run. The URL can do nothing else, and does not expire. The previous one stops working.`,
		Example: `  banyan create /devices/backup push stale_after=25h offline_after=25h
  banyan job-url /devices/backup
  banyan job-url /devices/backup --revoke`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: cli.ConnectedFor(c, cli.ParsePath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			return j.run(ctx, client, path)
		}),
	}
	cmd.Flags().StringVar(&j.address, "address", "", "HOST:PORT at which the job reaches the API of the device's own node")
	cmd.Flags().BoolVar(&j.revoke, "revoke", false, "end the current URL, and make no new one")
	return cmd
}

func (j *jobURL) run(ctx context.Context, client *cli.Client, path model.Path) error {
	device, err := client.Describe(ctx, path)
	if err != nil {
		return err
	}
	if device.GetKind() != push.Kind {
		return invalid.Input("add one with `banyan create PATH push`", "%s is not a push device", path)
	}

	setting := model.Address{Path: path, Name: push.SettingKeyHash}
	request := &apiv1.SetRequest{Address: setting.String()}
	if j.revoke {
		done, err := cli.Ask(ctx, client, "set", setting, client.Trees.Set, request)
		if err != nil {
			return err
		}
		return j.PrintDone("revoked the job URL of "+path.String(), cli.DoneJSON{Mirrored: done.GetMirrored(), Via: done.GetVia()})
	}

	endpoint, err := j.endpoint(client, device)
	if err != nil {
		return err
	}
	key := rand.Text()
	request.Text = push.HashKey(key)
	if _, err := cli.Ask(ctx, client, "set", setting, client.Trees.Set, request); err != nil {
		return err
	}

	url := endpoint + "?key=" + key
	if j.JSON {
		return j.PrintJSON(map[string]string{"url": url})
	}
	j.Note("This URL is shown only once. End the job with: curl -fsS --retry 3 'URL'")
	j.Note("If the node's certificate is from its own CA, add --cacert ca.pem.")
	return j.Printf("%s\n", url)
}

// endpoint is the URL without its key. It leads to the device's own node.
func (j *jobURL) endpoint(client *cli.Client, device *apiv1.ContextInfo) (string, error) {
	path := device.GetPath()
	if hops := device.GetFreshness().GetHops(); len(hops) > 0 {
		if j.address == "" {
			return "", invalid.Input("give the address of that node with --address", "%s belongs to another node, to which the job must report", path)
		}
		path = strings.TrimPrefix(path, hops[len(hops)-1].GetPath())
	}

	node, err := cli.APIURL(cmp.Or(j.address, client.Target.URL))
	return strings.TrimSuffix(node, "/") + push.JobRoute + path, err
}
