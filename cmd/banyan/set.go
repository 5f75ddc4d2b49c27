package main

import (
	"cmp"
	"errors"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// doneJSON is the outcome of a change.
type doneJSON struct {
	ID       string   `json:"id,omitempty"`
	Revision string   `json:"revision,omitempty"`
	Mirrored bool     `json:"mirrored"`
	Via      []string `json:"via,omitempty"`
}

// printDone prints the outcome of a change, and the node that made it.
func (c *cli) printDone(what string, done doneJSON) error {
	if c.json {
		return c.printJSON(done)
	}
	if done.Revision != "" {
		what += ", revision " + done.Revision
	}
	if len(done.Via) > 0 {
		what += ", at " + route(done.Via)
	}
	if !done.Mirrored {
		what += " (this node does not show it yet)"
	}
	return c.printf("%s\n", clean(what))
}

func newSet(c *cli) *cobra.Command {
	var value, expected string
	var standard bool
	var keep keeping
	var several namedFlags
	var many selectionFlags
	cmd := &cobra.Command{
		Use:   "set PATH:NAME VALUE | set PATH... NAME=VALUE...",
		Short: "Change settings or write a variable",
		Long: `Change a setting or write a variable on the node that owns it. Exit code 0 means that the
owner has committed the change to disk.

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
  banyan set /devices/sim:offset -- -5
  banyan set /users/bob:rules --value '{"columns":[{"name":"pattern","type":"string"},{"name":"right","type":"string"}],"rows":[["/**","view"]]}'
  banyan set /users/bob:password - < password.txt
  banyan set /rules/owners:table - < owners.csv
  banyan set /devices/local:poll_interval --default
  banyan set /sites/berlin/devices/plc:limit 40 --until 2h
  banyan set '/sites/*/devices/**' --tags env=prod poll_interval=30s --dry-run
  banyan set '/sites/**' --kind snmp --stdin community`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.completeAddress(nameSettable),
		RunE: func(cmd *cobra.Command, args []string) error {
			hasValueArgument := len(args) == 2 && args[1] != "-"
			if path, name, isAddress := strings.Cut(args[0], ":"); many.dryRun && isAddress && hasValueArgument {
				args = []string{path, name + "=" + args[1]} // a dry run is a selection of one
			}
			if many.selects(args) {
				return c.setSelection(cmd, args, &many, &several, &keep)
			}
			if several != (namedFlags{}) || len(args) > 1 && !strings.Contains(args[0], ":") && strings.Contains(args[1], "=") {
				return c.setSeveral(cmd, args, &several, &keep, expected)
			}
			address, err := parseAddress(cmd, args[0])
			if err == nil {
				err = keep.check(cmd)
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
				return usagef(cmd, "give VALUE, --value JSON or --default, but only one of them")
			}
			request := &apiv1.SetRequest{Address: address.String(), Expected: expected, Until: keep.until}
			switch {
			case standard:
				request.Value = structpb.NewNullValue()
			case len(args) == 1:
				if request.Value, err = parseJSON(value); err != nil {
					return usagef(cmd, "%v", err)
				}
			case args[1] == "-":
				text, err := c.readInput()
				if err != nil {
					return err
				}
				request.Text, request.Value = typed(text)
			default:
				request.Text, request.Value = typed(args[1])
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			c.warnOfLosses(ctx, at, changeOf(address.Path, settingIn(request, address.Name)))
			done, err := ask(ctx, at, "set", address, at.trees.Set, request)
			if err != nil {
				return err
			}
			if ended, err := c.settled(cmd.Context(), at, &keep, done.GetRequest()); !ended || err != nil {
				return err
			}
			c.warnOfRoute(ctx, at, address.Path)
			return c.printDone("set "+address.String(), doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	keep.register(cmd)
	several.register(cmd)
	many.register(cmd)
	cmd.Flags().StringVar(&value, "value", "", "the value in the JSON form of its type")
	cmd.Flags().BoolVar(&standard, "default", false, "reset the setting to its default")
	cmd.Flags().StringVar(&expected, "expected", "", "fail unless this is the current revision")
	return cmd
}

// settingIn returns the value of a request under a name.
func settingIn(request *apiv1.SetRequest, name string) named {
	if request.GetValue() != nil {
		return named{values: map[string]*structpb.Value{name: request.GetValue()}}
	}
	return named{texts: map[string]string{name: request.GetText()}}
}

// setSeveral changes settings of one context in one commit. Some changes are accepted only
// together, such as a device's address and its password.
func (c *cli) setSeveral(cmd *cobra.Command, args []string, flags *namedFlags, keep *keeping, expected string) error {
	if strings.Contains(args[0], ":") || cmd.Flags().Changed("value") || cmd.Flags().Changed("default") {
		return usagef(cmd, "PATH:NAME, --value and --default cannot be combined with NAME=VALUE, --values or --stdin")
	}
	path, err := parsePath(cmd, args)
	if err = cmp.Or(err, keep.check(cmd)); err != nil {
		return err
	}
	given, err := flags.read(c, cmd, args[1:])
	if err != nil {
		return err
	}
	ctx, at, stop, err := c.connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	edit := changeOf(path, given)
	edit.Expected = expected
	c.warnOfLosses(ctx, at, edit)
	done, err := ask(ctx, at, "set", model.Address{Path: path}, at.trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, Until: keep.until})
	if err != nil {
		if refused := (*model.Error)(nil); errors.As(err, &refused) {
			refused.Edit = 0 // omit the edit number, since there is only one edit
		}
		return err
	}
	if ended, err := c.settled(cmd.Context(), at, keep, done.GetRequest()); !ended || err != nil {
		return err
	}
	c.warnOfRoute(ctx, at, path)
	return c.printDone("set "+path.String(), doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
}

// typed returns the fields of a request for typed text. The wire cannot distinguish empty text from
// none, so that is sent as JSON.
func typed(text string) (string, *structpb.Value) {
	if text == "" {
		return "", structpb.NewStringValue("")
	}
	return text, nil
}
