package contexts

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newTags(c *cli.Invocation) *cobra.Command {
	var remove []string
	cmd := &cobra.Command{
		Use:   "tags PATH [KEY=VALUE...]",
		Short: "Show or change the tags of a context",
		Long: `Show the tags of a context and where each comes from, or set and remove some. Tags are
inherited downwards, and the nearest value wins. The tags of /system apply to everything the node
owns. Tags are labels in queries, and select alerts in routes. KEY alone means KEY=true.

The tags of a mount point are stored at this node, and override those of the site's /system.`,
		Example: `  banyan tags /system site=berlin env=prod
  banyan tags /sites/berlin region=east
  banyan tags /sites/berlin/devices/pump
  banyan tags /devices/hall --remove floor`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args[:1])
			if err != nil {
				return err
			}
			change := model.Tags{}
			for _, key := range remove {
				change[key] = ""
			}
			for _, pair := range args[1:] {
				key, value, hasValue := strings.Cut(pair, "=")
				if !hasValue {
					value = "true"
				}
				if value == "" {
					return cli.Usagef(cmd, "%q has no value: write KEY=VALUE, or --remove KEY", pair)
				}
				if _, twice := change[key]; twice {
					return cli.Usagef(cmd, "the tag %q is given twice", key)
				}
				change[key] = value
			}
			if err := change.Check(); err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if len(change) == 0 {
				return printTags(ctx, c, client, path)
			}
			if err := checkOwnTags(ctx, client, path, remove); err != nil {
				return err
			}
			edit := &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Tags: change}}}
			done, err := cli.Ask(ctx, client, "set", model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
			if err != nil && isSite(ctx, client, path) {
				return tagSite(ctx, c, client, path, change)
			}
			if err != nil {
				return err
			}
			return c.PrintDone("changed the tags of "+path.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	cmd.Flags().StringSliceVar(&remove, "remove", nil, "remove the context's own tags with these `KEYS`")
	return cmd
}

// tagged is the part of a context's description that is about its tags.
type tagged interface {
	GetTags() map[string]string
	GetTagSources() map[string]string
}

// tagsAt describes a context. For a site it describes its /system, which has the same tags.
func tagsAt(ctx context.Context, client *cli.Client, path model.Path) (tagged, error) {
	info, err := cli.Ask(ctx, client, "get", model.Address{Path: path}, client.Trees.Describe, &apiv1.DescribeRequest{Path: path.String()})
	if model.KindOf(err) == model.KindNotFound && isSite(ctx, client, path) {
		system, _ := path.Join(cli.SystemPath) // it exists
		return tagsAt(ctx, client, system)
	}
	return info, err
}

// isSite reports whether a path is where a node is mounted, which is not a context.
func isSite(ctx context.Context, client *cli.Client, path model.Path) bool {
	info, err := client.Trees.Describe(client.Prove(ctx), &apiv1.DescribeRequest{Path: path.String() + cli.SystemPath.String()})
	return err == nil && info.GetKind() == "node"
}

// tagSite stores tags in the site's mount, where the site cannot change them.
func tagSite(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path, change model.Tags) error {
	given := cli.Named{Texts: cli.Texts("site", path.String(), "tags", change.Encode())}
	if _, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: "tag_site"}, given); err != nil {
		return err
	}
	return c.PrintDone("changed the tags of "+path.String(), cli.DoneJSON{Mirrored: true})
}

// checkOwnTags refuses to remove a tag that a context only inherits, since it would keep it.
func checkOwnTags(ctx context.Context, client *cli.Client, path model.Path, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	info, err := tagsAt(ctx, client, path)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if from, has := info.GetTagSources()[key]; has && from != path.String() {
			return model.Errorf(model.KindInvalid, "%s inherits the tag %s from %s; remove it there, or give it another value here", path, key, from)
		}
	}
	return nil
}

func printTags(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) error {
	info, err := tagsAt(ctx, client, path)
	if err != nil {
		return err
	}
	tags := model.Tags(info.GetTags())
	if len(tags) == 0 {
		c.Note("%s has no tags, and inherits none.", path)
		return nil
	}
	t := &cli.Table{}
	t.Add("KEY", "VALUE", "FROM")
	for _, key := range tags.Keys() {
		from := info.GetTagSources()[key]
		t.Add(key, tags[key], from)
		if c.JSON {
			if err := c.PrintJSON(map[string]string{"key": key, "value": tags[key], "from": from}); err != nil {
				return err
			}
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}
