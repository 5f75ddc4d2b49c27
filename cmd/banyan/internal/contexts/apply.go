package contexts

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/batchid"
	"banyan/internal/settingsfile"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	protobuf "google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
)

const (
	// maxApplyBytes is the largest request that a node takes.
	maxApplyBytes    = 4 << 20
	maxApplyAttempts = 8
)

// ApplyFlags are what diff and apply have in common.
type ApplyFlags struct {
	secrets     string
	renew       bool
	prune       bool
	requireRows bool
	dryRun      bool
	comparing   bool // nothing is to be applied
	queue       cli.QueueFlags
}

func (f *ApplyFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.secrets, "secrets", "", "a YAML `FILE` of secrets by name")
	cmd.Flags().BoolVar(&f.renew, "renew-secrets", false, "also replace secrets that are already set")
	cmd.Flags().BoolVar(&f.prune, "prune", false, "remove contexts below the file's path that the file does not list")
	cmd.Flags().BoolVar(&f.requireRows, "require-rows", true, "with --prune, fail instead of removing anything if a spreadsheet has no rows")
}

const filesHelp = `FILE has the format that "banyan export" writes; - reads standard input. Settings that a
listed context does not name are reset to their defaults. {secret: NAME} is looked up in
--secrets FILE, then in the environment: users/alice/password is
BANYAN_SECRET_USERS_ALICE_PASSWORD. Secrets that are already set are left unchanged, and so is
a {secret: NAME, optional: true} that is not found.`

func newDiff(c *cli.Invocation) *cobra.Command {
	f := &ApplyFlags{comparing: true}
	cmd := &cobra.Command{
		Use:   "diff FILE",
		Short: "Show what applying a settings file would change",
		Long: `Show what applying a settings file would change. The exit code is 0 if there are no changes,
1 if there are changes, and 2 on error.

` + filesHelp,
		Example: `  banyan diff site.yaml
  banyan diff site.yaml --prune --json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, _, plan, stop, err := Plan(cmd.Context(), c, args[0], f)
			if err != nil {
				return cli.EndedWith{Code: 2, Err: err}
			}
			defer stop()
			if err := printPlan(c, plan); err != nil {
				return cli.EndedWith{Code: 2, Err: err}
			}
			if !plan.Empty() {
				return cli.EndedWith{Code: 1, Err: nil}
			}
			return nil
		},
	}
	f.register(cmd)
	return cmd
}

func newApply(c *cli.Invocation) *cobra.Command {
	f := &ApplyFlags{}
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Apply a settings file to a node",
		Long: `Apply a settings file and print the changes. The changes for each owning node are applied
atomically. If someone else changes the same settings during the comparison, nothing is
applied and the command reports the conflict.

` + filesHelp,
		Example: `  banyan apply site.yaml --dry-run
  banyan apply site.yaml --secrets secrets.yaml
  banyan export /devices | banyan --profile other apply -`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.queue.Check(cmd); err != nil {
				return err
			}
			ctx, client, plan, stop, err := Plan(cmd.Context(), c, args[0], f)
			if err != nil {
				return err
			}
			defer stop()
			return Apply(cmd.Context(), ctx, c, client, plan, f)
		},
	}
	f.register(cmd)
	f.queue.Register(cmd)
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "validate the changes on the node without applying them")
	return cmd
}

// Plan reads a file and compares it with the node.
func Plan(ctx context.Context, c *cli.Invocation, name string, f *ApplyFlags) (context.Context, *cli.Client, *settingsfile.Plan, func(), error) {
	refuse := func(err error) (context.Context, *cli.Client, *settingsfile.Plan, func(), error) {
		if problems, ok := errors.AsType[yamlfile.Problems](err); ok {
			err = &model.Error{Kind: model.KindInvalid, Detail: "the settings file", Err: problems}
		}
		return ctx, nil, nil, nil, err
	}
	source, err := c.ReadFile(name)
	if err != nil {
		return refuse(err)
	}
	file, readErr := settingsfile.Read(name, source, cli.Beside(name))
	if readErr != nil && !file.HasBadRows() { // bad rows are reported with those that the comparison finds
		return refuse(readErr)
	}
	for _, note := range file.Notes {
		c.Note("%s", cli.Clean(note))
	}
	secrets, err := readSecretsFile(f.secrets)
	if err != nil {
		return refuse(cmp.Or(readErr, err))
	}
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return refuse(cmp.Or(readErr, err))
	}
	state, err := fetchState(ctx, client, file.Scope)
	if model.KindOf(err) == model.KindNotFound { // the path does not exist yet; its ancestors show who will own it
		state, err = fetchState(ctx, client, model.Root)
	}
	if err != nil {
		stop()
		return refuse(cmp.Or(readErr, err))
	}

	options := settingsfile.Options{Secret: secrets.lookup, RenewSecrets: f.renew, RenewMasked: !f.comparing, Prune: f.prune, AllowEmptyLists: !f.requireRows}
	if !f.comparing {
		options.DryRun = func(b *settingsfile.Batch) []*model.Error { return dryRunBatch(ctx, client, b) }
	}
	plan, err := compareFile(ctx, c, client, file, state, options)
	if err != nil {
		stop()
		return refuse(err)
	}
	noteUnusedSecrets(c, secrets, plan)
	warnOfPlan(ctx, c, client, plan)
	return ctx, client, plan, stop, nil
}

// Apply sends a plan, one batch per owning node. Several batches are dry-run first, unless --until
// queues them, since an owner may be offline. waitCtx has no deadline and is used for --wait.
func Apply(waitCtx, ctx context.Context, c *cli.Invocation, client *cli.Client, plan *settingsfile.Plan, f *ApplyFlags) error { //nolint:revive // one of them has no deadline
	dryRun := f.dryRun
	for i := range plan.Batches { // if one node would refuse, change none
		if !dryRun && (len(plan.Batches) == 1 || f.queue.Until != "") {
			break
		}
		if _, err := applyWithRetry(ctx, client, plan.Scope, &plan.Batches[i], sendOptions{dryRun: true}); err != nil {
			return err
		}
	}
	if dryRun || plan.Empty() {
		return printPlan(c, plan)
	}
	options := sendOptions{until: f.queue.Until}
	if len(plan.Batches) > 1 {
		options.batch = new(batchid.New(batchid.Bulk))
	}
	var queuedErr error
	for i := range plan.Batches {
		b := &plan.Batches[i]
		done, err := applyWithRetry(ctx, client, plan.Scope, b, options)
		if err != nil {
			if i > 0 {
				c.Note("The changes for earlier nodes were applied. Fix this error, then apply the file again.")
			}
			return err
		}
		if i == 0 {
			if err := printLines(c, plan.Heading()); err != nil {
				return err
			}
		}
		if err := printBatch(c, b); err != nil {
			return err
		}
		finished, err := c.Settled(waitCtx, client, &f.queue, done.GetRequest())
		var exit cli.EndedWith
		switch {
		case errors.As(err, &exit) && exit.Code == cli.ExitQueued:
			queuedErr = err // the batch was queued; continue with the other owners
			continue
		case err != nil:
			return err
		case !finished:
			continue
		}
		what := fmt.Sprintf("%d done", len(b.Edits))
		if err := c.PrintDone(what, cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}); err != nil {
			return err
		}
	}
	return queuedErr
}

// sendOptions says how the edits of one node are sent.
type sendOptions struct {
	dryRun bool
	until  string
	batch  *batchid.Batch // groups several requests for a single undo; nil if there is only one
}

// request returns a request without edits.
func (s sendOptions) request() *apiv1.ApplyRequest {
	request := &apiv1.ApplyRequest{DryRun: s.dryRun}
	if s.dryRun {
		return request
	}
	request.Until = s.until
	if s.batch != nil {
		id := s.batch.Next()
		request.Id = hex.EncodeToString(id[:])
	}
	return request
}

// applyWithRetry sends a batch. After a conflict it reads the current revisions and sends the batch
// again, if the conflict arose only because drivers have changed them.
func applyWithRetry(ctx context.Context, client *cli.Client, scope model.Path, b *settingsfile.Batch, options sendOptions) (*apiv1.ApplyResponse, error) {
	for attempt := 1; ; attempt++ {
		done, err := applyBatch(ctx, client, b, options)
		if model.KindOf(err) != model.KindConflict || attempt == maxApplyAttempts {
			return done, err
		}
		current, readErr := fetchState(ctx, client, scope)
		if readErr != nil {
			return done, err
		}
		var paths []model.Path
		for _, e := range b.Edits {
			if len(e.Secrets) > 0 {
				paths = append(paths, e.Path)
			}
		}
		askSecrets(ctx, client, current, paths)
		if !b.Renew(current) {
			return done, err
		}
	}
}

// applyBatch sends the edits of one node. Errors name their positions in the file.
func applyBatch(ctx context.Context, client *cli.Client, b *settingsfile.Batch, options sendOptions) (*apiv1.ApplyResponse, error) {
	done, err := sendBatch(ctx, client, b, options)
	if refused, is := errors.AsType[*model.Error](err); is && refused.Edit > 0 {
		return nil, refusedEdits(b, refused)
	}
	return done, err
}

// dryRunBatch returns the refusals of a batch, without applying it.
func dryRunBatch(ctx context.Context, client *cli.Client, b *settingsfile.Batch) []*model.Error {
	_, err := sendBatch(ctx, client, b, sendOptions{dryRun: true})
	if refused, is := errors.AsType[*model.Error](err); is {
		return append([]*model.Error{refused}, refused.Also...)
	}
	return nil
}

func sendBatch(ctx context.Context, client *cli.Client, b *settingsfile.Batch, options sendOptions) (*apiv1.ApplyResponse, error) {
	request := options.request()
	for _, e := range b.Edits {
		wire, err := editOf(e)
		if err != nil {
			return nil, err
		}
		request.Edits = append(request.Edits, wire)
	}
	if size := protobuf.Size(request); size > maxApplyBytes {
		return nil, &model.Error{
			Kind: model.KindExhausted, Op: "apply", Detail: fmt.Sprintf("%d changes need %d bytes, but a node accepts at most %d bytes in one request", len(b.Edits), size, maxApplyBytes),
			Remedy: "split the file, and give each part a path of its own",
		}
	}
	return cli.Ask(ctx, client, "apply", model.Address{}, client.Trees.Apply, request)
}

func editOf(e *settingsfile.Edit) (*apiv1.Edit, error) {
	wire := &apiv1.Edit{Path: e.Path.String()}
	if !e.Expected.IsZero() {
		wire.Expected = e.Expected.String()
	}
	values := map[string]*structpb.Value{}
	for _, a := range e.Settings {
		values[a.Name] = structpb.NewNullValue()
		if !a.Value.IsNone() {
			value, err := cli.ParseJSON(string(a.Value.JSON()))
			if err != nil {
				return nil, model.Errorf(model.KindInvalid, "setting %s of %s cannot be sent", a.Name, e.Path)
			}
			values[a.Name] = value
		}
	}
	switch e.Op {
	case settingsfile.Create:
		create := &apiv1.CreateEdit{Kind: e.Kind, Settings: values, Tags: e.Tags}
		if e.Label != nil {
			create.Label = *e.Label
		}
		wire.Operation = &apiv1.Edit_Create{Create: create}
	case settingsfile.Change:
		wire.Operation = &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Settings: values, Label: e.Label, Tags: e.Tags}}
	case settingsfile.Remove:
		wire.Operation = &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{}}
	}
	return wire, nil
}

// refusedEdits turns a node's errors into one line each, with the position in the file.
func refusedEdits(b *settingsfile.Batch, refused *model.Error) error {
	all := append([]*model.Error{refused}, refused.Also...)
	refusals := cli.Refusals{Kind: refused.Kind}
	for _, e := range all {
		line := *e
		line.Edit, line.Also = 0, nil
		text := cli.ErrorText(&line)
		if e.Edit >= 1 && e.Edit <= len(b.Edits) {
			if position, found := b.Edits[e.Edit-1].Place(e.Name); found {
				text = fmt.Sprintf("%s:%d:%d: %s", position.File, position.Line, position.Column, text)
			}
		}
		refusals.Lines = append(refusals.Lines, text)
	}
	return refusals
}

// warnOfPlan is WarnOfLosses for a settings file.
func warnOfPlan(ctx context.Context, c *cli.Invocation, client *cli.Client, plan *settingsfile.Plan) {
	var edits []*apiv1.Edit
	for i := range plan.Batches {
		for _, e := range plan.Batches[i].Edits {
			if !cli.MayWarn(e.Path) {
				continue
			}
			if wire, err := editOf(e); err == nil {
				edits = append(edits, wire)
			}
		}
	}
	c.WarnOfLosses(ctx, client, edits...)
}
