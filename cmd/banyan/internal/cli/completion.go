package cli

import (
	"context"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// completionWait bounds how long a press of the tab key may take.
const completionWait = 2 * time.Second

// NewCompletion returns "banyan completion".
func NewCompletion() *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|zsh|fish|powershell",
		Short: "Print a shell completion script",
		Long: `Print a shell script that completes commands and flags, and queries the node to complete
paths and names. For bash, install the bash-completion package.`,
		Example: `  source <(banyan completion bash)
  banyan completion zsh > "${fpath[1]}/_banyan"
  banyan completion fish | source`,
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		RunE: func(cmd *cobra.Command, args []string) error {
			root, out := cmd.Root(), cmd.OutOrStdout()
			switch args[0] {
			case "bash":
				return root.GenBashCompletionV2(out, true)
			case "zsh":
				return root.GenZshCompletion(out)
			case "fish":
				return root.GenFishCompletion(out, true)
			default:
				return root.GenPowerShellCompletionWithDesc(out)
			}
		},
	}
}

// Complete is cobra's completion function.
type Complete = func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective)

// CompleteWords completes a flag that takes one of some words.
func CompleteWords(cmd *cobra.Command, flag string, words ...string) {
	// Registration fails only if the command does not have the flag.
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
}

// completeFlags completes the global flags.
func (c *Invocation) completeFlags(root *cobra.Command) {
	_ = root.MarkPersistentFlagDirname("net") // cannot fail: the flag exists
	_ = root.RegisterFlagCompletionFunc("node", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		n, err := OpenNetwork(c.Net)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return n.Names(), cobra.ShellCompDirectiveNoFileComp
	})
	_ = root.RegisterFlagCompletionFunc("profile", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return profileNames(), cobra.ShellCompDirectiveNoFileComp
	})
}

// Completing connects for a completion. Errors cannot be shown there, so they yield no completions.
func (c *Invocation) Completing(ctx context.Context) (context.Context, *Client, func(), bool) {
	c.Timeout = completionWait
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, client, stop, err := c.Connect(ctx)
	return ctx, client, stop, err == nil
}

// CompletePath completes the first argument as a path.
func (c *Invocation) CompletePath(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	const without = cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	ctx, client, stop, ok := c.Completing(cmd.Context())
	if !ok {
		return nil, without
	}
	defer stop()
	return client.PathsFor(ctx, typed), without
}

// PathsFor returns the paths that start with the typed text, one level deep.
func (client *Client) PathsFor(ctx context.Context, typed string) []cobra.Completion {
	above := model.Root
	if last := strings.LastIndexByte(typed, '/'); last > 0 {
		var err error
		if above, err = model.ParsePath(typed[:last]); err != nil {
			return nil
		}
	}
	entries, _, err := client.List(ctx, above, "", PageSize)
	if err != nil {
		return nil
	}
	var found []cobra.Completion
	for _, e := range entries {
		if strings.HasPrefix(e.GetPath(), typed) {
			found = append(found, cobra.CompletionWithDesc(e.GetPath(), Clean(strings.TrimSpace(e.GetKind()+" "+e.GetLabel()))))
		}
	}
	return found
}

// NameKind selects which names of a context a command accepts.
type NameKind int

const (
	NameReadable NameKind = iota // settings and variables
	NameSettable                 // settings, and variables that can be written
	NameCallable                 // functions
)

// CompleteAddress completes PATH:NAME: paths until there is a colon, then names.
func (c *Invocation) CompleteAddress(kind NameKind) Complete {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 1 && kind == NameSettable {
			return c.completeValue(cmd, args[0], typed), cobra.ShellCompDirectiveNoFileComp
		}
		if len(args) > 0 && kind != NameReadable {
			return c.CompleteParameters(cmd, args, kind)
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer stop()
		context, name, named := strings.Cut(typed, ":")
		if !named {
			found := client.PathsFor(ctx, typed)
			// If the typed path is complete, also offer the names of its entries.
			for _, completion := range found {
				if text, _, _ := strings.Cut(completion, "\t"); text == typed {
					found = append(found, client.namesFor(ctx, typed, "", kind)...)
				}
			}
			return found, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
		}
		return client.namesFor(ctx, context, name, kind), cobra.ShellCompDirectiveNoFileComp
	}
}

// namesFor returns the completions PATH:NAME for a context's names that begin with typed.
func (client *Client) namesFor(ctx context.Context, context, typed string, kind NameKind) []cobra.Completion {
	path, err := model.ParsePath(context)
	if err != nil {
		return nil
	}
	info, err := client.Describe(ctx, path)
	if err != nil {
		return nil
	}
	var found []cobra.Completion
	add := func(name, description string) {
		if strings.HasPrefix(name, typed) {
			found = append(found, cobra.CompletionWithDesc(path.String()+":"+name, Clean(description)))
		}
	}
	if kind == NameCallable {
		for _, f := range info.GetFunctions() {
			add(f.GetName(), f.GetDescription())
		}
		return found
	}
	for _, s := range info.GetSettings() {
		add(s.GetReading().GetName(), s.GetDescription())
	}
	for _, v := range info.GetVariables() {
		if kind == NameReadable || v.GetWritable() {
			add(v.GetReading().GetName(), v.GetDescription())
		}
	}
	return found
}

// CompleteParameters completes NAME= of a function's parameters.
func (c *Invocation) CompleteParameters(cmd *cobra.Command, args []string, kind NameKind) ([]cobra.Completion, cobra.ShellCompDirective) {
	address, err := model.ParseAddress(args[0])
	if kind != NameCallable || err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	ctx, client, stop, ok := c.Completing(cmd.Context())
	if !ok {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer stop()
	info, err := client.Describe(ctx, address.Path)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var found []cobra.Completion
	for _, f := range info.GetFunctions() {
		if f.GetName() == address.Name {
			found = parameters(f)
		}
	}
	return found, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}

func parameters(f *apiv1.FunctionInfo) []cobra.Completion {
	var found []cobra.Completion
	for _, p := range f.GetParameters() {
		found = append(found, cobra.CompletionWithDesc(p.GetName()+"=", Clean(p.GetType()+": "+p.GetDescription())))
	}
	return found
}

// CompleteChild completes the name of a context directly below a path.
func (c *Invocation) CompleteChild(above model.Path) Complete {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer stop()
		entries, _, err := client.List(ctx, above, "", PageSize)
		var found []cobra.Completion
		for _, e := range entries {
			name := strings.TrimPrefix(e.GetPath(), above.String()+"/")
			if err == nil && strings.HasPrefix(name, typed) {
				found = append(found, cobra.CompletionWithDesc(name, Clean(e.GetLabel())))
			}
		}
		return found, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteAlert completes the ID of an open alert.
func (c *Invocation) CompleteAlert(cmd *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	const no = cobra.ShellCompDirectiveNoFileComp
	ctx, client, stop, ok := c.Completing(cmd.Context())
	if !ok {
		return nil, no
	}
	defer stop()
	page, err := Ask(ctx, client, "alerts", model.Address{}, client.Alerts.ListAlerts, &apiv1.ListAlertsRequest{})
	if err != nil {
		return nil, no
	}
	var found []cobra.Completion
	for _, a := range page.GetAlerts() {
		if strings.HasPrefix(a.GetId(), typed) {
			found = append(found, cobra.CompletionWithDesc(Clean(a.GetId()), Clean(a.GetMessage())))
		}
	}
	return found, no
}
