package alerting

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// selectionSettings say what an override is for.
var selectionSettings = []string{"check", "tags", "name", "alias", "neighbour"}

// laterSites keeps the fleet assignment that gives an override to the sites that join below a path. The present
// ones get it directly, since they need not accept assignments.
type laterSites struct {
	c      *cli.Invocation
	client *cli.Client
	below  model.Path
	nodes  []checkNode
}

// overrideFile is the settings file of such an assignment, as JSON.
type overrideFile struct {
	Contexts map[string]overrideEntry `json:"contexts"`
}

type overrideEntry struct {
	Kind     string                     `json:"kind"`
	Settings map[string]json.RawMessage `json:"settings"`
}

func hasSiteBelow(path model.Path, nodes []checkNode) bool {
	return slices.ContainsFunc(nodes, func(n checkNode) bool {
		root := n.checks.Parent()
		return n.path == "" && root != path && root.Parent().Base() != "tenants"
	})
}

// assignment returns the assignment for a selection, and its context unless there is none.
func (l laterSites) assignment(ctx context.Context, given map[string]string) (model.Path, *apiv1.ContextInfo, error) {
	identity := []string{l.below.String()}
	for _, name := range selectionSettings {
		terms := strings.Split(given[name], ",")
		for i := range terms {
			terms[i] = strings.TrimSpace(terms[i])
		}
		slices.Sort(terms)
		identity = append(identity, strings.Join(terms, ","))
	}
	sum := sha256.Sum256([]byte(strings.Join(identity, "\n")))
	path, err := model.ParsePath(fmt.Sprintf("/fleet/check-%.40s-%x", given["check"], sum[:4]))
	if err != nil {
		return path, nil, err
	}

	info, err := l.client.Describe(ctx, path)
	if err != nil && model.KindOf(err) == model.KindNotFound {
		return path, nil, nil
	}
	return path, info, err
}

// set repeats in the assignment what has been done to some overrides.
func (l laterSites) set(ctx context.Context, given map[string]string, overrides []model.Path) {
	if len(overrides) == 0 || !hasSiteBelow(l.below, l.nodes) {
		return
	}
	edit, err := l.editFor(ctx, given, overrides)
	if edit != nil {
		err = l.apply(ctx, edit)
	}

	switch {
	case err != nil:
		l.c.Note("Sites that join later will not get this, since its fleet assignment was not stored: %s", cli.Clean(err.Error()))
	case edit != nil && edit.GetRemove() == nil:
		l.c.Note("Sites that join later get it from %s, if they accept fleet assignments.", edit.GetPath())
	}
}

// editFor returns nil if there is nothing to store or remove.
func (l laterSites) editFor(ctx context.Context, given map[string]string, overrides []model.Path) (*apiv1.Edit, error) {
	name := overrides[0].Base()
	if slices.ContainsFunc(overrides, func(other model.Path) bool { return other.Base() != name }) {
		return nil, fmt.Errorf("the override is not called %s at every node", name)
	}
	path, present, err := l.assignment(ctx, given)
	if err != nil {
		return nil, err
	}
	settings, err := l.settings(ctx, given, present, overrides[0])
	if err != nil {
		return nil, err
	}

	file, _ := json.MarshalIndent(overrideFile{map[string]overrideEntry{"/checks/" + name: {"check-override", settings}}}, "", "  ") // its values were decoded from JSON
	texts := map[string]string{"file": string(file)}
	isEmpty := !slices.ContainsFunc(checkParameters, func(name string) bool { return settings[name] != nil })
	switch {
	case isEmpty && present == nil:
		return nil, nil
	case isEmpty:
		return removalOf(path), nil
	case present != nil:
		return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: texts}}}, nil
	}
	texts["sites"] = strings.TrimSuffix(l.below.String(), "/") + "/**"
	texts["staged"] = "false" // the present sites have it already
	return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: "fleet-assignment", Texts: texts}}}, nil
}

// settings returns those of the present assignment with the given ones, which it reads from an override because
// its node has converted their units.
func (l laterSites) settings(ctx context.Context, given map[string]string, present *apiv1.ContextInfo, override model.Path) (map[string]json.RawMessage, error) {
	settings := map[string]json.RawMessage{}
	if text, has := cli.ReadingOf(present, "file"); has {
		var file overrideFile
		if json.Unmarshal([]byte(text.GetValue().GetStringValue()), &file) != nil || len(file.Contexts) != 1 {
			return nil, fmt.Errorf("the file of %s has been edited", present.GetPath())
		}
		for _, entry := range file.Contexts {
			maps.Copy(settings, entry.Settings)
		}
	}

	info, err := l.client.Describe(ctx, override)
	if err != nil && model.KindOf(err) != model.KindNotFound { // one that sets nothing is removed
		return nil, err
	}
	for name, text := range given {
		isReset := text == "default" && slices.Contains(checkParameters, name)
		if r, has := cli.ReadingOf(info, name); isReset {
			delete(settings, name)
		} else if has {
			settings[name] = cli.ValueJSON(r.GetType(), r.GetValue())
		} else if slices.Contains(checkParameters, name) {
			return nil, fmt.Errorf("%s:%s cannot be read", override, name)
		}
	}
	return settings, nil
}

// unset removes the assignment, and reports whether there was one.
func (l laterSites) unset(ctx context.Context, given map[string]string) bool {
	path, present, _ := l.assignment(ctx, given) // one that cannot be read cannot be removed either
	if present == nil {
		return false
	}
	if err := l.apply(ctx, removalOf(path)); err != nil {
		l.c.Note("Sites that join later still get it from %s: %s", path, cli.Clean(err.Error()))
		return false
	}
	l.c.Note("Removed its fleet assignment %s.", path)
	return true
}

func removalOf(path model.Path) *apiv1.Edit {
	return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{}}}
}

func (l laterSites) apply(ctx context.Context, edit *apiv1.Edit) error {
	_, err := cli.Ask(ctx, l.client, "assign", model.Address{}, l.client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, Id: l.client.NextID()})
	return err
}
