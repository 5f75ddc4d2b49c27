package contexts

import (
	"cmp"
	"context"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// selectionFlags are the flags with which set changes many contexts.
type selectionFlags struct {
	tags, secrets string
	kinds         []string
	dryRun        bool
}

func (f *selectionFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.tags, "tags", "", "only devices whose tags match this `SELECTOR`, like env=prod,floor!=2")
	flags.StringSliceVar(&f.kinds, "kind", nil, "only contexts of these `KINDS` (default all devices)")
	flags.StringVar(&f.secrets, "secrets", "", "a YAML `FILE` with values by the name of their setting")
	flags.BoolVar(&f.dryRun, "dry-run", false, "have the owners validate the change, and show it without making it")
}

func (f *selectionFlags) filters() bool { return f.tags != "" || len(f.kinds) > 0 }

// selects reports whether a command line changes a selection rather than one context.
func (f *selectionFlags) selects(args []string) bool {
	severalPaths := len(args) > 1 && !strings.Contains(args[0], ":") && strings.HasPrefix(args[1], "/")
	hasSelectionFlag := f.filters() || f.secrets != "" || f.dryRun
	return severalPaths || strings.Contains(args[0], "*") || hasSelectionFlag
}

// setSelection changes the same settings of many contexts, which any nodes may own.
func setSelection(c *cli.Invocation, cmd *cobra.Command, args []string, f *selectionFlags, flags *cli.NamedFlags, queue *cli.QueueFlags) error {
	patterns, pairs, err := parseSelection(cmd, args)
	if err = cmp.Or(err, queue.Check(cmd)); err != nil {
		return err
	}
	given, exposed, err := readSelectionValues(c, cmd, pairs, flags, f.secrets)
	if err != nil {
		return err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()

	state, selected, err := selectContexts(ctx, c, client, patterns, f)
	if err != nil {
		return err
	}
	change := &bulkChange{given: given, dryRun: f.dryRun, queue: queue, timeout: c.Timeout}
	var edits []*apiv1.Edit
	for _, item := range selected {
		for _, name := range exposed {
			if s, _ := settingOf(state, item, name); s.Secret {
				return cli.Usagef(cmd, "%s is a secret, and other users can see arguments: give it with --stdin %[1]s or --secrets FILE", name)
			}
		}
		listed := slices.ContainsFunc(patterns, func(p model.Pattern) bool { return p.Prefix() == item.Path && isPath(p) })
		change.add(state, item, listed)
		edits = append(edits, cli.ChangeOf(item.Path, given))
	}
	c.WarnOfLosses(ctx, client, edits...)
	noteUnreachableSites(ctx, c, client, patterns)

	change.send(cmd.Context(), c, client)
	if err := printOutcomes(c, change.outcomes); err != nil {
		return err
	}
	return change.result()
}

// parseSelection splits the arguments into patterns and NAME=VALUE.
func parseSelection(cmd *cobra.Command, args []string) (patterns []model.Pattern, pairs []string, err error) {
	single := slices.ContainsFunc([]string{"value", "default", "expected"}, cmd.Flags().Changed)
	if single || strings.Contains(args[0], ":") {
		return nil, nil, cli.Usagef(cmd, "a selection takes PATH... NAME=VALUE...; it has no PATH:NAME, --value, --default or --expected")
	}
	for i, arg := range args {
		if i > 0 && !strings.HasPrefix(arg, "/") {
			return patterns, args[i:], nil
		}
		pattern, err := model.ParsePattern(arg)
		if err != nil {
			return nil, nil, cli.Usagef(cmd, "%v", err)
		}
		patterns = append(patterns, pattern)
	}
	return patterns, nil, nil
}

func isPath(p model.Pattern) bool { return !strings.Contains(p.String(), "*") }

// readSelectionValues reads the new values. exposed names those that were given as arguments, where
// other users of the machine can see them.
func readSelectionValues(c *cli.Invocation, cmd *cobra.Command, pairs []string, flags *cli.NamedFlags, file string) (given cli.Named, exposed []string, err error) {
	if given, err = (&cli.NamedFlags{Values: flags.Values, Encoding: flags.Encoding}).Read(c, cmd, pairs); err != nil {
		return given, nil, err
	}
	typed := given
	if flags.Values == "-" {
		typed, _ = cli.ParseNamed(pairs) // read has checked them
	}
	exposed = typed.Revealing()

	hidden := map[string]string{}
	if file != "" {
		source, err := os.ReadFile(file)
		if err != nil {
			return given, nil, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "name a YAML file of secrets by the name of their setting"}
		}
		if hidden, err = settingsfile.ReadSecrets(file, source, cli.Beside(file)); err != nil {
			return given, nil, &model.Error{Kind: model.KindInvalid, Detail: "the file of secrets", Err: err}
		}
	}
	if name := flags.Secret; name != "" {
		if _, twice := hidden[name]; twice || flags.Values == "-" {
			return given, nil, cli.Usagef(cmd, "%s is given twice", name)
		}
		if hidden[name], err = readSecret(c, flags, name); err != nil {
			return given, nil, err
		}
	}
	for name, text := range hidden {
		switch {
		case given.Has(name):
			return given, nil, cli.Usagef(cmd, "%s is given twice", name)
		case text == "": // a failed command in a pipe must not clear the secret of every device
			return given, nil, model.Errorf(model.KindInvalid, "%s is empty; to clear it, write %[1]s:=null", name)
		}
		given.Texts[name] = c.TableText(name, text)
	}

	if len(given.Names()) == 0 {
		return given, nil, cli.Usagef(cmd, "give NAME=VALUE, --stdin NAME or --secrets FILE")
	}
	return given, exposed, nil
}

// readSecret reads standard input. At a terminal it prompts twice, with echo off.
func readSecret(c *cli.Invocation, flags *cli.NamedFlags, name string) (string, error) {
	terminal := c.Typist()
	if terminal == nil {
		return flags.ReadInput(c)
	}
	defer func() { c.Began = time.Now() }() // typing does not count towards --timeout

	first, err := c.AskUnseen(terminal, "New "+name+": ")
	if err != nil {
		return "", err
	}
	second, err := c.AskUnseen(terminal, "Again: ")
	if err == nil && first != second {
		err = model.Errorf(model.KindInvalid, "the two entries differ")
	}
	return first, err
}

// selectContexts returns the selected contexts in path order, and the state that holds them.
func selectContexts(ctx context.Context, c *cli.Invocation, client *cli.Client, patterns []model.Pattern, f *selectionFlags) (*settingsfile.State, []*settingsfile.Context, error) {
	var paths []model.Path
	for _, pattern := range patterns {
		found, err := matchingPaths(ctx, client, pattern, f)
		if err != nil {
			return nil, nil, err
		}
		if len(found) == 0 {
			return nil, nil, &model.Error{
				Kind: model.KindNotFound, Detail: "nothing is selected by " + pattern.String(),
				Remedy: "a pattern such as /sites/** selects the devices below a path; `banyan find --devices` lists them",
			}
		}
		paths = append(paths, found...)
	}
	slices.SortFunc(paths, model.Path.Compare)
	paths = slices.Compact(paths)

	scope := paths[0]
	for _, path := range paths {
		for !scope.Contains(path) {
			scope = scope.Parent()
		}
	}
	state, err := fetchState(ctx, client, scope)
	if err != nil {
		return nil, nil, err
	}
	selected := make([]*settingsfile.Context, len(paths))
	for i, path := range paths {
		if selected[i] = state.Contexts[path]; selected[i] == nil {
			return nil, nil, &model.Error{Kind: model.KindNotFound, Op: "set", Path: path, Remedy: "for the devices below a path, write PATH/**"}
		}
	}
	return state, selected, nil
}

// matchingPaths returns the paths that a pattern and the flags select. A plain path stands for its
// context, whatever the kind.
func matchingPaths(ctx context.Context, client *cli.Client, pattern model.Pattern, f *selectionFlags) ([]model.Path, error) {
	if isPath(pattern) && !f.filters() {
		return []model.Path{pattern.Prefix()}, nil
	}
	request := &apiv1.FindRequest{Path: pattern.Prefix().String(), Kinds: f.kinds, Tags: f.tags}
	if len(f.kinds) == 0 {
		request.Kinds = []string{"device"}
	}
	found, err := client.Find(ctx, pattern.Prefix(), request, math.MaxInt32)
	if err != nil {
		return nil, err
	}

	var paths []model.Path
	for _, e := range found.GetEntries() {
		if path, err := model.ParsePath(e.GetPath()); err == nil && pattern.Matches(path) {
			paths = append(paths, path)
		}
	}
	return paths, nil
}

// noteUnreachableSites names the sites where the patterns may match devices that are not known here.
func noteUnreachableSites(ctx context.Context, c *cli.Invocation, client *cli.Client, patterns []model.Pattern) {
	noteStaleSites(ctx, c, client, "its devices are selected as last known", func(site *apiv1.SiteStatus) bool {
		root, _ := model.ParsePath(site.GetPath())
		return slices.ContainsFunc(patterns, func(p model.Pattern) bool { return !isPath(p) && p.MayMatchBelow(root) })
	})
}
