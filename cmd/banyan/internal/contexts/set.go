package contexts

import (
	"cmp"
	"errors"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/command"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

func newSet(c *cli.Invocation) *cobra.Command {
	var value, expected string
	var toDefault bool
	var queue cli.QueueFlags
	var named cli.NamedFlags
	var selection selectionFlags
	cmd := &cobra.Command{
		Use:   "set PATH:NAME VALUE | set PATH... NAME=VALUE...",
		Short: "Change settings or write a variable",
		Long: `Change a setting or write a variable on the node that owns it. Exit code 0 means that the
owner has committed the setting to disk, or has sent the variable's value to the device.

For a variable, a second line says whether the device shows the value: confirmed, sent, not
followed, or unknown. --confirm waits for the device, and exits with 1 if it has not followed, or
with 5 if that is unknown.

VALUE is parsed according to the type: 2s, true, 12, some text. With -, it is read from
standard input, which keeps it out of the process list. A table is read as CSV with a header
line; a header such as text:int64 also gives the column's type. --value takes the JSON form
of any value.

With PATH NAME=VALUE, several settings of one context change together, or none does. NAME:=JSON
takes the JSON form, and NAME:=null resets a setting. --stdin NAME reads one of them from
standard input.

With several paths, a pattern, --tags, --kind, --secrets or --dry-run, it changes a selection of
devices on all tiers, and prints the outcome for each. One that is refused or unreachable does not
hold back the others, and makes the exit code nonzero. Secrets cannot be arguments then: use
--stdin NAME, which prompts at a terminal, or --secrets FILE.`,
		Example: `  banyan set /sites/berlin/devices/local:poll_interval 2s
  banyan set /sites/berlin/devices/switch address=10.0.0.9 --stdin community < community.txt
  banyan set /devices/sim:setpoint 21.5 --confirm
  banyan set /devices/sim:offset -- -5
  banyan set /users/bob:rules --value '{"columns":[{"name":"pattern","type":"string"},{"name":"right","type":"string"}],"rows":[["/**","view"]]}'
  banyan set /users/bob:password - < password.txt
  banyan set /rules/owners:table - < owners.csv
  banyan set /devices/local:poll_interval --default
  banyan set /sites/berlin/devices/plc:limit 40 --until 2h
  banyan set '/sites/*/devices/**' --tags env=prod poll_interval=30s --dry-run
  banyan set '/sites/**' --kind snmp --stdin community`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameSettable),
		RunE: func(cmd *cobra.Command, args []string) error {
			hasValueArgument := len(args) == 2 && args[1] != "-"
			if path, name, isAddress := strings.Cut(args[0], ":"); selection.dryRun && isAddress && hasValueArgument {
				args = []string{path, name + "=" + args[1]} // a dry run is a selection of one
			}
			if selection.selects(args) {
				return setSelection(c, cmd, args, &selection, &named, &queue)
			}
			hasAssignments := len(args) > 1 && !strings.Contains(args[0], ":") && strings.Contains(args[1], "=")
			if named.Values+named.Secret != "" || hasAssignments {
				return setSeveral(c, cmd, args, &named, &queue, expected)
			}
			address, err := cli.ParseAddress(cmd, args[0])
			if err == nil {
				err = queue.Check(cmd)
			}
			if err != nil {
				return err
			}
			given := len(args) - 1
			for _, name := range []string{"value", "default"} {
				if cmd.Flags().Changed(name) {
					given++
				}
			}
			if given != 1 {
				return cli.Usagef(cmd, "give VALUE, --value JSON or --default, but only one of them")
			}
			request := &apiv1.SetRequest{Address: address.String(), Expected: expected, Until: queue.Until, Confirm: queue.Confirm}
			switch {
			case toDefault:
				request.Value = structpb.NewNullValue()
			case len(args) == 1:
				if request.Value, err = cli.ParseJSON(value); err != nil {
					return cli.Usagef(cmd, "%v", err)
				}
			case args[1] == "-":
				text, err := named.ReadInput(c)
				if err != nil {
					return err
				}
				request.Text, request.Value = textOrValue(c.TableText(address.Name, text))
			default:
				request.Text, request.Value = textOrValue(args[1])
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			c.WarnOfLosses(ctx, client, cli.ChangeOf(address.Path, settingIn(request, address.Name)))
			done, err := cli.Ask(ctx, client, "set", address, client.Trees.Set, request)
			if err != nil {
				return err
			}
			if ended, err := c.Settled(cmd.Context(), client, &queue, done.GetRequest()); !ended || err != nil {
				return err
			}
			warnOfRoute(ctx, c, client, address.Path)
			return printSet(c, address, done, queue.Confirm)
		},
	}
	queue.Register(cmd)
	queue.RegisterConfirm(cmd)
	named.Register(cmd)
	selection.register(cmd)
	cmd.Flags().StringVar(&value, "value", "", "the value in the JSON form of its type")
	cmd.Flags().BoolVar(&toDefault, "default", false, "reset the setting to its default")
	cmd.Flags().StringVar(&expected, "expected", "", "fail unless this is the current revision")
	return cmd
}

func printSet(c *cli.Invocation, address model.Address, done *apiv1.SetResponse, confirm bool) error {
	form := cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia(), Command: command.ReportOf(done.GetCommand())}
	if err := c.PrintDone("set "+address.String(), form); err != nil {
		return err
	}
	return c.ReportCommand(done.GetCommand(), confirm && done.GetRevision() == "") // a setting has a revision, and needs no read-back
}

// settingIn returns the value of a request under a name.
func settingIn(request *apiv1.SetRequest, name string) cli.Named {
	if request.GetValue() != nil {
		return cli.Named{Values: map[string]*structpb.Value{name: request.GetValue()}}
	}
	return cli.Named{Texts: map[string]string{name: request.GetText()}}
}

// setSeveral changes settings of one context in one commit. Some changes are accepted only
// together, such as a device's address and its password.
func setSeveral(c *cli.Invocation, cmd *cobra.Command, args []string, flags *cli.NamedFlags, queue *cli.QueueFlags, expected string) error {
	if strings.Contains(args[0], ":") || cmd.Flags().Changed("value") || cmd.Flags().Changed("default") {
		return cli.Usagef(cmd, "PATH:NAME, --value and --default cannot be combined with NAME=VALUE, --values or --stdin")
	}
	path, err := cli.ParsePath(cmd, args)
	if err = cmp.Or(err, queue.Check(cmd)); err != nil {
		return err
	}
	given, err := flags.Read(c, cmd, args[1:])
	if err != nil {
		return err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	if name := flags.Secret; name != "" {
		given.Texts[name] = c.TableText(name, given.Texts[name])
	}
	edit := cli.ChangeOf(path, given)
	edit.Expected = expected
	c.WarnOfLosses(ctx, client, edit)
	done, err := cli.Ask(ctx, client, "set", model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, Until: queue.Until})
	if err != nil {
		if refused := (*model.Error)(nil); errors.As(err, &refused) {
			refused.Edit = 0 // omit the edit number, since there is only one edit
		}
		return err
	}
	if ended, err := c.Settled(cmd.Context(), client, queue, done.GetRequest()); !ended || err != nil {
		return err
	}
	warnOfRoute(ctx, c, client, path)
	return c.PrintDone("set "+path.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
}

// textOrValue returns the Text and Value fields of a request for text that the user typed. The wire
// format cannot distinguish empty text from none, so that is sent as JSON.
func textOrValue(text string) (string, *structpb.Value) {
	if text == "" {
		return "", structpb.NewStringValue("")
	}
	return text, nil
}
