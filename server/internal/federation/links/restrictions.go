package links

import (
	"context"
	"encoding/json"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"

	protobuf "google.golang.org/protobuf/proto"
)

// maxRestrictionBytes limits a restriction together with its ticket, which grows with each hop.
const maxRestrictionBytes = 4 * access.MaxRestrictionBytes

const maxTenureBytes = 512

// providerOf describes the provider of a link. It reads the mounts' settings, since a running mount
// is absent for a moment when it moves.
func (l *Links) providerOf(link string) (p runas.Provider) {
	_, p.ID, _ = l.Provider(link)
	l.mu.RLock()
	defer l.mu.RUnlock()
	p.Mounts = l.mounted[link]
	return p
}

// pointsOf returns the paths and exports of the mounts, by link.
func pointsOf(mounts map[string][]tree.Context) map[string][]access.Mount {
	points := make(map[string][]access.Mount, len(mounts))
	for link, list := range mounts {
		for _, c := range list {
			if path, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text()); err == nil {
				points[link] = append(points[link], access.Mount{Path: path, Export: c.SettingNamed(SettingExport).Text()})
			}
		}
	}
	return points
}

// restrict adds to a principal the restriction that came with its request, if any.
func (l *Links) restrict(who *access.Principal, wire *linkv1.Restriction) (err error) {
	if wire == nil {
		return nil
	}
	if err := checkRestriction(wire); err != nil {
		return err
	}
	if who.Restriction, err = l.restrictionOf(who.Link, wire.GetRights()); err != nil {
		return err
	}
	if tenure := wire.GetTenure(); len(tenure) > 0 && json.Unmarshal(tenure, &who.Tenure) != nil {
		return model.Errorf(model.KindInvalid, "the caller's tenure cannot be read")
	}
	who.Author = wire.GetAuthor()
	who.Received, err = protobuf.Marshal(wire)
	return err
}

func checkRestriction(wire *linkv1.Restriction) error {
	if size := protobuf.Size(wire); size > maxRestrictionBytes {
		return model.Errorf(model.KindInvalid, "the caller's restriction has %d bytes, at most %d are allowed", size, maxRestrictionBytes)
	}
	if size := len(wire.GetTenure()); size > maxTenureBytes {
		return model.Errorf(model.KindInvalid, "the caller's tenure has %d bytes, at most %d are allowed", size, maxTenureBytes)
	}
	if model.CheckSegment(wire.GetAuthor()) != nil {
		return model.Errorf(model.KindInvalid, "the caller's restriction names no author")
	}
	return nil
}

func (l *Links) restrictionOf(link string, rights []byte) (*access.Restriction, error) {
	return access.ParseRestriction(rights, func(name string) (string, model.Path, bool) {
		export, found := ExportFor(l.Tree, link, name)
		if !found {
			return "", model.Root, false
		}
		root, err := model.ParsePath(export.SettingNamed(SettingRoot).Text())
		return export.Path.Base(), root, err == nil
	})
}

// Restrictions returns the stored restrictions of authors, for the authorizer. One that cannot be
// read is left out, so its author has no rights.
func (l *Links) Restrictions() map[access.AuthorKey]*access.Restriction {
	all := map[access.AuthorKey]*access.Restriction{}
	for key, wire := range l.Config.Authors.All() {
		if restriction, err := l.restrictionOf(key.Link, wire.GetRights()); err == nil {
			all[key] = restriction
		}
		if kept, err := l.restrictionOf(key.Link, wire.GetKept()); err == nil {
			key.Kept = true
			all[key] = kept
		}
	}
	return all
}

// serveAuthors applies a consumer's updates, and lists what is stored for its users.
func (l *Links) serveAuthors(ctx context.Context, link string, request *linkv1.AuthorsRequest) (*linkv1.AuthorsResponse, error) {
	if n := len(request.GetUpdates()); n > maxUpdates {
		return nil, model.Errorf(model.KindInvalid, "received updates for %d authors, at most %d are allowed", n, maxUpdates)
	}
	for _, update := range request.GetUpdates() {
		if err := checkRestriction(update); err != nil {
			return nil, err
		}
		if err := l.Config.Authors.Update(ctx, link, update); err != nil {
			l.Log.Warn("an author's new rights apply, but could not be stored", "link", link, "error", err)
		}
	}
	if len(request.GetUpdates()) > 0 {
		return &linkv1.AuthorsResponse{}, nil
	}
	return &linkv1.AuthorsResponse{Stored: l.Config.Authors.Of(link)}, nil
}
