package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/settings"
	"banyan/yamlfile"

	"github.com/spf13/cobra"
	protobuf "google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
)

const (
	// maxApplyBytes is the largest request that a node takes.
	maxApplyBytes    = 4 << 20
	maxApplyAttempts = 8
)

// applyFlags are what diff and apply have in common.
type applyFlags struct {
	secrets string
	renew   bool
	prune   bool
	dryRun  bool
	keep    keeping
}

func (f *applyFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.secrets, "secrets", "", "a YAML `FILE` of secrets by name")
	cmd.Flags().BoolVar(&f.renew, "renew-secrets", false, "also replace secrets that are already set")
	cmd.Flags().BoolVar(&f.prune, "prune", false, "remove contexts below the file's path that the file does not list")
}

const filesHelp = `FILE has the format that "banyan export" writes; - reads standard input. Settings that a
listed context does not name are reset to their defaults. {secret: NAME} is looked up in
--secrets FILE, then in the environment: users/alice/password is
BANYAN_SECRET_USERS_ALICE_PASSWORD. Secrets that are already set are left unchanged, and so is
a {secret: NAME, optional: true} that is not found.`

func newDiff(c *cli) *cobra.Command {
	f := &applyFlags{}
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
			_, _, plan, stop, err := c.plan(cmd.Context(), args[0], f)
			if err != nil {
				return endedWith{2, err}
			}
			defer stop()
			if err := c.printPlan(plan); err != nil {
				return endedWith{2, err}
			}
			if !plan.Empty() {
				return endedWith{1, nil}
			}
			return nil
		},
	}
	f.register(cmd)
	return cmd
}

func newApply(c *cli) *cobra.Command {
	f := &applyFlags{}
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
			if err := f.keep.check(cmd); err != nil {
				return err
			}
			ctx, at, plan, stop, err := c.plan(cmd.Context(), args[0], f)
			if err != nil {
				return err
			}
			defer stop()
			return c.apply(cmd.Context(), ctx, at, plan, f)
		},
	}
	f.register(cmd)
	f.keep.register(cmd)
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "validate the changes on the node without applying them")
	return cmd
}

// plan reads a file and compares it with the node.
func (c *cli) plan(ctx context.Context, name string, f *applyFlags) (context.Context, *client, *settings.Plan, func(), error) {
	refuse := func(err error) (context.Context, *client, *settings.Plan, func(), error) {
		var problems yamlfile.Problems
		if errors.As(err, &problems) {
			err = &model.Error{Kind: model.KindInvalid, Detail: "the settings file", Err: problems}
		}
		return ctx, nil, nil, nil, err
	}
	source, err := c.readFile(name)
	if err != nil {
		return refuse(err)
	}
	file, err := settings.Read(name, source, beside(name))
	if err != nil {
		return refuse(err)
	}
	for _, note := range file.Notes {
		c.note("%s", clean(note))
	}
	secrets, err := readSecretsFile(f.secrets)
	if err != nil {
		return refuse(err)
	}
	ctx, at, stop, err := c.connect(ctx)
	if err != nil {
		return refuse(err)
	}
	state, err := at.state(ctx, file.Scope)
	if model.KindOf(err) == model.KindNotFound { // the path does not exist yet; its ancestors show who will own it
		state, err = at.state(ctx, model.Root)
	}
	var plan *settings.Plan
	if err == nil {
		plan, err = c.compare(ctx, at, file, state, settings.Options{Secret: secrets.lookup, RenewSecrets: f.renew, Prune: f.prune})
	}
	if err != nil {
		stop()
		return refuse(err)
	}
	c.noteUnusedSecrets(secrets, plan)
	c.warnOfPlan(ctx, at, plan)
	return ctx, at, plan, stop, nil
}

// readFile reads a settings file, or standard input.
func (c *cli) readFile(name string) ([]byte, error) {
	from := c.in
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "name a settings file; `banyan export` writes one"}
		}
		defer func() { _ = file.Close() }()
		from = file
	}
	return io.ReadAll(io.LimitReader(from, settings.MaxFileBytes+1))
}

// beside opens files whose names are relative to the folder of another file.
func beside(name string) settings.Open {
	return func(other string) ([]byte, error) {
		if !filepath.IsAbs(other) {
			other = filepath.Join(filepath.Dir(name), other)
		}
		file, err := os.Open(other)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }()
		return io.ReadAll(io.LimitReader(file, settings.MaxFileBytes+1))
	}
}

// apply sends a plan, one batch per owning node. Several batches are dry-run first, unless --until
// queues them, since an owner may be offline. forever has no deadline and is used for --wait.
func (c *cli) apply(forever, ctx context.Context, at *client, plan *settings.Plan, f *applyFlags) error { //nolint:revive // one of them has no deadline
	dryRun := f.dryRun
	for i := range plan.Batches { // if one node would refuse, change none
		if !dryRun && (len(plan.Batches) == 1 || f.keep.until != "") {
			break
		}
		if _, err := at.applyRenewing(ctx, plan.Scope, &plan.Batches[i], true, ""); err != nil {
			return err
		}
	}
	if dryRun || plan.Empty() {
		return c.printPlan(plan)
	}
	var kept error
	for i := range plan.Batches {
		b := &plan.Batches[i]
		done, err := at.applyRenewing(ctx, plan.Scope, b, false, f.keep.until)
		if err != nil {
			if i > 0 {
				c.note("The changes for earlier nodes were applied. Fix this error, then apply the file again.")
			}
			return err
		}
		if i == 0 {
			if err := c.printLines(plan.Heading()); err != nil {
				return err
			}
		}
		if err := c.printBatch(b); err != nil {
			return err
		}
		finished, err := c.settled(forever, at, &f.keep, done.GetRequest())
		var left endedWith
		switch {
		case errors.As(err, &left) && left.code == exitQueued:
			kept = err // the batch was queued; continue with the other owners
			continue
		case err != nil:
			return err
		case !finished:
			continue
		}
		what := fmt.Sprintf("%d done", len(b.Edits))
		if err := c.printDone(what, doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}); err != nil {
			return err
		}
	}
	return kept
}

// applyRenewing sends a batch again if it was refused only because drivers have changed revisions.
func (at *client) applyRenewing(ctx context.Context, scope model.Path, b *settings.Batch, dryRun bool, until string) (*apiv1.ApplyResponse, error) {
	for attempt := 1; ; attempt++ {
		done, err := at.applyBatch(ctx, b, dryRun, until)
		if model.KindOf(err) != model.KindConflict || attempt == maxApplyAttempts {
			return done, err
		}
		later, unread := at.state(ctx, scope)
		if unread != nil {
			return done, err
		}
		var paths []model.Path
		for _, e := range b.Edits {
			if len(e.Secrets) > 0 {
				paths = append(paths, e.Path)
			}
		}
		if at.askSecrets(ctx, later, paths); !b.Renew(later) {
			return done, err
		}
	}
}

// applyBatch sends the edits of one node. Errors name their positions in the file.
func (at *client) applyBatch(ctx context.Context, b *settings.Batch, dryRun bool, until string) (*apiv1.ApplyResponse, error) {
	request := &apiv1.ApplyRequest{DryRun: dryRun, Until: until}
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
	done, err := ask(ctx, at, "apply", model.Address{}, at.trees.Apply, request)
	var refused *model.Error
	if errors.As(err, &refused) && refused.Edit > 0 {
		return nil, refusedEdits(b, refused)
	}
	return done, err
}

func editOf(e *settings.Edit) (*apiv1.Edit, error) {
	wire := &apiv1.Edit{Path: e.Path.String()}
	if !e.Expected.IsZero() {
		wire.Expected = e.Expected.String()
	}
	values := map[string]*structpb.Value{}
	for _, a := range e.Settings {
		values[a.Name] = structpb.NewNullValue()
		if !a.Value.IsNone() {
			value, err := parseJSON(string(a.Value.JSON()))
			if err != nil {
				return nil, model.Errorf(model.KindInvalid, "setting %s of %s cannot be sent", a.Name, e.Path)
			}
			values[a.Name] = value
		}
	}
	switch e.Op {
	case settings.Create:
		create := &apiv1.CreateEdit{Kind: e.Kind, Settings: values, Tags: e.Tags}
		if e.Label != nil {
			create.Label = *e.Label
		}
		wire.Operation = &apiv1.Edit_Create{Create: create}
	case settings.Change:
		wire.Operation = &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Settings: values, Label: e.Label, Tags: e.Tags}}
	case settings.Remove:
		wire.Operation = &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{}}
	}
	return wire, nil
}

// refusedEdits turns a node's errors into one line each, with the position in the file.
func refusedEdits(b *settings.Batch, refused *model.Error) error {
	all := append([]*model.Error{refused}, refused.Also...)
	told := refusals{kind: refused.Kind}
	for _, e := range all {
		line := *e
		line.Edit, line.Also = 0, nil
		text := errorText(&line)
		if e.Edit >= 1 && e.Edit <= len(b.Edits) {
			if at, stands := b.Edits[e.Edit-1].Place(e.Name); stands {
				text = fmt.Sprintf("%s:%d:%d: %s", at.File, at.Line, at.Column, text)
			}
		}
		told.lines = append(told.lines, text)
	}
	return told
}

// refusals are the reasons why a batch was rejected.
type refusals struct {
	kind  model.ErrorKind
	lines []string
}

func (r refusals) Error() string { return strings.Join(r.lines, "\n") }

// Unwrap exposes the error kind.
func (r refusals) Unwrap() error { return &model.Error{Kind: r.kind} }
