package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// Mirrors do not show whether a secret is set, so they are not enough for comparing a settings file
// with the tree. The owner is asked with a dry run whose edits change nothing.

// secretColumns are those of the answer: one row for each secret that the caller may set.
var secretColumns = []model.Column{{Name: "edit", Type: model.TypeInt64}, {Name: "setting", Type: model.TypeString}, {Name: "set", Type: model.TypeBool}}

// SecretsRequest asks the owner of some contexts which of their secret settings are set.
func SecretsRequest(paths []model.Path) Request {
	q := Request{Op: controller.OpApply, DryRun: true, ListSecrets: true}
	for _, path := range paths {
		q.Edits = append(q.Edits, Edit{Op: controller.OpSet, Path: path})
	}
	return q
}

// SecretsIn decodes the response to a SecretsRequest for the same paths.
func SecretsIn(response *Response, paths []model.Path) map[model.Address]bool {
	secrets := map[model.Address]bool{}
	table := controller.ArgumentsOf(response.Results)["secrets"].Table()
	if table == nil || !slices.Equal(table.Columns, secretColumns) {
		return secrets
	}
	for _, row := range table.Rows {
		if i := row[0].Int64(); i >= 0 && i < int64(len(paths)) {
			secrets[model.Address{Path: paths[i], Name: row[1].Text()}] = row[2].Bool()
		}
	}
	return secrets
}

// asksForSecrets reports whether a peer's batch is a SecretsRequest.
func (q *Request) asksForSecrets() bool {
	changes := func(e Edit) bool { return e.Op != controller.OpSet || len(e.Settings) > 0 || e.annotates() }
	return q.DryRun && len(q.Document) == 0 && !slices.ContainsFunc(q.Edits, changes)
}

// listSecrets answers a SecretsRequest. Each node on the way keeps only the secrets that the caller
// may set by its own rules or export. Hidden and missing contexts have none.
func (r *Router) listSecrets(ctx context.Context, who access.Principal, q *Request, point model.Path, mounted bool) (Response, error) {
	q.unaudited = true

	var settable []model.Address
	var paths []model.Path
	edits := map[model.Path]int{}
	for i := range q.Edits {
		path := q.Edits[i].Path
		if _, twice := edits[path]; twice {
			continue
		}
		if found := r.settableSecrets(who, path); len(found) > 0 {
			edits[path] = i
			paths = append(paths, path)
			settable = append(settable, found...)
		}
	}
	if len(paths) == 0 {
		return Response{Mirrored: true}, nil
	}

	var secrets map[model.Address]bool
	var err error
	if mounted {
		secrets, err = r.mountedSecrets(ctx, who, point, paths)
	} else {
		secrets, err = r.ownSecrets(ctx, settable)
	}

	table := &model.Table{Columns: secretColumns}
	for _, at := range settable {
		if set, known := secrets[at]; known {
			table.Rows = append(table.Rows, []model.Value{model.Int64(int64(edits[at.Path])), model.String(at.Name), model.Bool(set)})
		}
	}
	return Response{Results: []model.Argument{{Name: "secrets", Value: model.TableValue(table)}}, Mirrored: true}, err
}

// settableSecrets lists the secret settings of a context that the caller may set.
func (r *Router) settableSecrets(who access.Principal, path model.Path) []model.Address {
	c, err := r.Look(who, controller.OpSet.String(), model.Address{Path: path})
	if err != nil {
		return nil
	}

	var found []model.Address
	for i := range c.Schema.Settings {
		name := c.Schema.Settings[i].Name
		if e, _ := Settable(c.Schema, name); e.Secret && r.May(who, controller.OpSet, &c, name, &e) == nil {
			found = append(found, model.Address{Path: path, Name: name})
		}
	}
	return found
}

func (r *Router) ownSecrets(ctx context.Context, wanted []model.Address) (map[model.Address]bool, error) {
	stored, err := r.Commits.Store.SecretsSet(ctx)
	if err != nil {
		return nil, err
	}

	secrets := map[model.Address]bool{}
	for _, at := range wanted {
		if c, there := r.tree.Lookup(at.Path); there {
			secrets[at] = slices.Contains(stored[c.ID], at.Name)
		}
	}
	return secrets, nil
}

func (r *Router) mountedSecrets(ctx context.Context, who access.Principal, point model.Path, paths []model.Path) (map[model.Address]bool, error) {
	q := SecretsRequest(paths)
	q.Draw()
	q.Path, q.unaudited = point, true

	response, err := r.forwardAndWait(ctx, who, &q, nil)
	return SecretsIn(&response, paths), err
}
