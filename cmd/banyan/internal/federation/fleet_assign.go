package federation

import (
	"context"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"banyan/cmd/banyan/internal/cli"
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type assignFlags struct {
	sites, profiles     []string
	tags, file, secrets string
	enforce, paused     bool
	staged              bool
}

func newFleetAssign(c *cli.Invocation) *cobra.Command {
	var f assignFlags
	cmd := &cobra.Command{
		Use:   "assign NAME",
		Short: "Assign a settings file or device profiles to sites",
		Long: `Create or change the assignment /fleet/NAME. This node stores the files, and applies them with
your rights at every matching site that has opted in, also at those that are offline now or join
later. Paths in the file are as each site has them. In a context that a site has already, only
what the file names is changed, and the entry needs no kind. A change that affects more than
three sites is staged, unless --staged says otherwise.

When changing an assignment, flags that you leave out keep their values. "banyan remove
/fleet/NAME" ends it, and leaves the sites as they are.`,
		Example: `  banyan fleet assign base --sites '/sites/*' --file base.yaml --paused
  banyan fleet assign base --paused=false
  banyan fleet assign base --file base.yaml --staged=false
  banyan fleet assign ups --sites '/regions/*/sites/*' --tags env=prod --device-profile acme-ups.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := assignmentPath(cmd, args)
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			edits, err := f.edits(ctx, cmd, client, path)
			if err != nil {
				return err
			}
			done, err := cli.Ask(ctx, client, "assign", model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: edits})
			if err != nil {
				return err
			}
			return c.PrintDone("stored "+path.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.sites, "sites", nil, "`PATTERNS` of the paths where the sites are mounted")
	flags.StringVar(&f.tags, "tags", "", "only sites whose tags match this `SELECTOR`")
	flags.StringVar(&f.file, "file", "", "the settings `FILE`")
	flags.StringArrayVar(&f.profiles, "device-profile", nil, "a device profile's `FILE`; may be repeated")
	flags.StringVar(&f.secrets, "secrets", "", "YAML `FILE` with the values of the settings file's secrets")
	flags.BoolVar(&f.enforce, "enforce", false, "revert changes made at a site, instead of showing them as drift")
	flags.BoolVar(&f.paused, "paused", false, "only show what would change")
	flags.BoolVar(&f.staged, "staged", false, "try each change at three sites first, then give it to the rest in rings (default: if it affects more than three)")
	return cmd
}

// edits stores the profiles and the assignment in one commit.
func (f *assignFlags) edits(ctx context.Context, cmd *cobra.Command, client *cli.Client, path model.Path) ([]*apiv1.Edit, error) {
	var edits []*apiv1.Edit
	put := func(path model.Path, kind string, given map[string]string) error {
		edit, err := putEdit(ctx, client, path, kind, given)
		edits = append(edits, edit)
		return err
	}
	var names []string
	for _, file := range f.profiles {
		name, _ := profiles.NameOf(file)
		stored, err := model.ParsePath(strings.TrimSuffix(path.Parent().Parent().String(), "/") + "/profiles/" + name)
		if err != nil {
			return nil, cli.Usagef(cmd, "the name of %s cannot be that of a profile: %v", file, err)
		}
		source, err := textOfFile(file)
		if err == nil {
			err = put(stored, "device-profile", map[string]string{"source": source})
		}
		names = append(names, name)
		if err != nil {
			return nil, err
		}
	}
	given := map[string]string{}
	for _, s := range [][3]string{
		{"sites", "sites", strings.Join(f.sites, ", ")}, {"tags", "site_tags", f.tags}, {"device-profile", "profiles", strings.Join(names, ", ")},
		{"enforce", "enforce", strconv.FormatBool(f.enforce)}, {"paused", "enabled", strconv.FormatBool(!f.paused)}, {"file", "file", f.file}, {"secrets", "secrets", f.secrets},
		{"staged", "staged", strconv.FormatBool(f.staged)},
	} {
		flag, setting, value := s[0], s[1], s[2]
		if (flag == "file" || flag == "secrets") && value != "" {
			var err error
			if value, err = textOfFile(value); err != nil {
				return nil, err
			}
		}
		if cmd.Flags().Changed(flag) {
			given[setting] = value
		}
	}
	if len(given) == 0 {
		return nil, cli.Usagef(cmd, "give --sites, and --file or --device-profile")
	}
	err := put(path, "fleet-assignment", given)
	return edits, err
}

// putEdit changes a context, or creates it if it is missing.
func putEdit(ctx context.Context, client *cli.Client, path model.Path, kind string, given map[string]string) (*apiv1.Edit, error) {
	edit := &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: given}}}
	_, err := cli.Ask(ctx, client, "get", model.Address{Path: path}, client.Trees.Describe, &apiv1.DescribeRequest{Path: path.String()})
	if err != nil && model.KindOf(err) == model.KindNotFound {
		edit.Operation = &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: kind, Texts: given}}
		err = nil
	}
	return edit, err
}

func textOfFile(name string) (string, error) {
	content, err := os.ReadFile(name)
	if err != nil {
		return "", model.Errorf(model.KindInvalid, "%w", err)
	}
	if !utf8.Valid(content) {
		return "", model.Errorf(model.KindInvalid, "%s is not UTF-8 text: save it as UTF-8", name)
	}
	return string(content), nil
}
