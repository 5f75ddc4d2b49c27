package enrolment

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/tags"
)

// TagSite implements /links:tag_site. It sets the mount's site_tags with the caller's rights.
func (l *Enrolment) TagSite(ctx context.Context, args controller.Arguments, by access.Principal) error {
	point, err := model.ParsePath(args.Text("site", ""))
	if err != nil {
		return err
	}
	mount, exists := tags.NewNodeReader(l.Tree).MountAt(point)
	switch {
	case !exists || !controller.Sees(l.Config.Router.Decider(), by, &mount):
		return &model.Error{Kind: model.KindNotFound, Detail: "no site is mounted there", Remedy: "banyan mounts lists the paths"}
	case !controller.Own(&mount):
		return &model.Error{Kind: model.KindUnsupported, Detail: "a site is tagged at the node that mounts it", Remedy: "sign in there, and use its path there"}
	}

	merged, err := mergeTags(mount.SettingNamed(tags.SettingSiteTags).Text(), args.Text("tags", ""))
	if err != nil {
		return err
	}
	_, err = l.Config.Router.Execute(ctx, by, router.Request{
		Op: controller.OpSet, Path: mount.Path, Name: tags.SettingSiteTags, Value: model.String(merged), Expected: mount.Version,
	})
	return err
}

// CheckSiteTags validates the site_tags of a mount.
func CheckSiteTags(p *controller.Proposal) error {
	_, err := mergeTags("", p.After(tags.SettingSiteTags).Text())
	return err
}

// mergeTags applies a change to tags. Both, and the result, are lines of KEY=VALUE.
func mergeTags(stored, change string) (string, error) {
	before, err := model.ParseTags(stored)
	if err != nil {
		return "", err
	}
	changed, err := model.ParseTags(change)
	if err != nil {
		return "", err
	}
	after, err := before.With(changed)
	return after.Encode(), err
}
