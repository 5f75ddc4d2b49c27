package contexts

import (
	"context"
	"encoding/json"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newExport(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "export [PATH]",
		Short: "Export settings as a YAML file",
		Long: `Write a consistent snapshot of the settings at and below a path as YAML. It contains the
non-default settings that you may see. Secrets are written as {secret: NAME}. Contexts
discovered by devices, mounted contexts, links and tokens are omitted, and counted in the
file's header.`,
		Example: `  banyan export > site.yaml
  banyan export /devices > devices.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: cli.ConnectedFor(c, cli.ParsePath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			state, err := fetchState(ctx, client, path)
			if err != nil {
				return err
			}
			reasons := askSecrets(ctx, client, state, state.UnknownSecrets(path))
			noteUnknownSecrets(c, state, state.UnknownSecrets(path), reasons, "the file lists them as optional")
			noteUnreachable(ctx, c, client, []string{state.OwnerOf(path)})
			_, err = c.Out.Write(settingsfile.Write(state, path))
			return err
		}),
	}
}

// fetchState fetches the settings at and below a path.
func fetchState(ctx context.Context, client *cli.Client, path model.Path) (*settingsfile.State, error) {
	// A stream cannot be retried after a login, so a unary request checks the session first.
	if _, err := cli.Ask(ctx, client, "export", model.Address{Path: path}, client.Session.Who, &apiv1.WhoRequest{}); err != nil {
		return nil, err
	}
	stream, err := client.Trees.Export(client.Prove(ctx), &apiv1.ExportRequest{Path: path.String()})
	if err != nil {
		return nil, client.Failure(ctx, "export", model.Address{Path: path}, err)
	}
	defer func() { _ = stream.Close() }()
	r := stateReader{state: &settingsfile.State{Kinds: map[string]*settingsfile.Kind{}, Contexts: map[model.Path]*settingsfile.Context{}}, kinds: map[uint32]*settingsfile.Kind{}}
	complete := false
	for stream.Receive() {
		part := stream.Msg()
		if err := r.read(part); err != nil {
			return nil, err
		}
		complete = part.GetComplete()
	}
	if err := stream.Err(); err != nil {
		return nil, client.Failure(ctx, "export", model.Address{Path: path}, err)
	}
	if !complete {
		return nil, &model.Error{Kind: model.KindUnavailable, Op: "export", Path: path, Detail: "the node ended the answer before it was complete", Remedy: "try again"}
	}
	return r.state, nil
}

// stateReader assembles the parts of an export.
type stateReader struct {
	state *settingsfile.State
	kinds map[uint32]*settingsfile.Kind
}

func (r *stateReader) read(part *apiv1.ExportResponse) error {
	for _, k := range part.GetKinds() {
		kind, err := kindOfExport(k)
		if err != nil {
			return err
		}
		r.kinds[k.GetKey()] = kind
		if _, known := r.state.Kinds[kind.Name]; !known { // the node's own kinds take precedence
			r.state.Kinds[kind.Name] = kind
		}
	}
	for _, c := range part.GetContexts() {
		decoded, err := r.context(c)
		if err != nil {
			return err
		}
		r.state.Contexts[decoded.Path] = decoded
	}
	r.state.Node = part.GetNode()
	r.state.Change = part.GetChange()
	return nil
}

func kindOfExport(k *apiv1.ExportKind) (*settingsfile.Kind, error) {
	kind := &settingsfile.Kind{Name: k.GetName(), Creatable: k.GetCreatable(), Whole: k.GetWhole()}
	for _, s := range k.GetSettings() {
		t, err := model.ParseType(s.GetType())
		if err != nil {
			return nil, err
		}
		setting := settingsfile.Setting{Name: s.GetName(), Type: t, Secret: s.GetSecret(), Local: s.GetLocal()}
		if s.GetDefault() != nil {
			if setting.Default, err = typedValue(t, s.GetDefault()); err != nil {
				return nil, err
			}
		}
		kind.Settings = append(kind.Settings, setting)
	}
	return kind, nil
}

func (r *stateReader) context(c *apiv1.ExportContext) (*settingsfile.Context, error) {
	path, err := model.ParsePath(c.GetPath())
	if err != nil {
		return nil, err
	}
	revision, err := model.ParsePosition(c.GetRevision())
	if err != nil {
		return nil, err
	}
	kind := r.kinds[c.GetKind()]
	if kind == nil {
		return nil, model.Errorf(model.KindCorrupt, "the node sent %s before its kind", path)
	}
	decoded := &settingsfile.Context{
		Path: path, Kind: kind, Label: c.GetLabel(), Usual: c.GetUsualLabel(), Revision: revision, Owner: strings.Join(c.GetVia(), " > "),
		Values: map[string]model.Value{}, Secrets: map[string]bool{}, Fixed: c.GetFixed(), Found: c.GetFound(), Tags: c.GetTags(),
		Kept: c.GetKept(),
	}
	for _, name := range c.GetSecrets() {
		decoded.Secrets[name] = true
	}
	for i := range kind.Settings {
		s := &kind.Settings[i]
		value, set := c.GetSettings()[s.Name]
		if !set {
			continue
		}
		if decoded.Values[s.Name], err = typedValue(s.Type, value); err != nil {
			return nil, err
		}
	}
	return decoded, nil
}

// typedValue decodes a value from the JSON form that the API uses.
func typedValue(t model.Type, value interface{ MarshalJSON() ([]byte, error) }) (model.Value, error) {
	raw, err := json.Marshal(value)
	if err != nil {
		return model.Value{}, err
	}
	return model.DecodeJSON(t, raw)
}
