package server

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/linkadmin"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// holds returns the mirror files of a node that contain the given bytes anywhere: in rows, free pages
// or logs.
func (n *linkedNode) holds(what string) (files []string) {
	n.t.Helper()
	err := filepath.WalkDir(filepath.Join(n.dir, "mirrors"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(what)) {
			files = append(files, d.Name())
		}
		return err
	})
	if err != nil && !os.IsNotExist(err) {
		n.t.Fatal(err)
	}
	return files
}

func (n *linkedNode) must(q router.Request) {
	n.t.Helper()
	if _, err := n.execute(q); err != nil {
		n.t.Fatal(err)
	}
}

func (n *linkedNode) has(path string) bool {
	_, there := n.Tree().Lookup(model.MustPath(path))
	return there
}

// TestWithdrawnMirrorIsDeleted checks that withdrawn data and the data of a revoked link leave no
// byte in the consumer's files, even after a restart. A disabled link keeps its data.
func TestWithdrawnMirrorIsDeleted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const canary = "canary7391"
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: links.SettingPaths, Value: model.String("/system/**")})
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/" + canary), Kind: controller.KindFolder, Label: canary})
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/exports/second"), Kind: controller.KindExport, Arguments: []model.Argument{
		textArgument("links", "hq"), textArgument("paths", "/devices/**"),
	}})
	hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/mounts/second"), Kind: controller.KindMount, Arguments: []model.Argument{
		textArgument("link", "berlin"), textArgument("export", "second"), textArgument("path", "/second"),
	}})
	hq.until("it is mounted", func() bool { return hq.has("/second/devices/" + canary) })
	hq.until("it is on the disk", func() bool { return len(hq.holds(canary)) > 0 })

	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/hq"), Name: auth.SettingEnabled, Value: model.Bool(false)})
	hq.waits("/links/berlin:state", func(v string) bool { return v != "up good" })
	if !hq.has("/second/devices/"+canary) || len(hq.holds(canary)) == 0 {
		t.Error("what a link has that is switched off was purged")
	}
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/hq"), Name: auth.SettingEnabled, Value: model.Bool(true)})
	hq.waits("/links/berlin:state", is("up good"))

	berlin.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/exports/second")})
	hq.waits("/mounts/second:state", is("withdrawn good"))
	hq.until("it is gone from the tree", func() bool { return !hq.has("/second/devices/" + canary) })
	hq.until("it is gone from the disk", func() bool { return len(hq.holds(canary)) == 0 })
	hq.waits("/berlin/system:name", is("berlin good"))
	hq.until("the metrics count it", func() bool {
		links, feeds := hq.peers.LinkStates()
		return links["partial"] == 1 && feeds["withdrawn"] == 1 && feeds["up"] == 1
	})

	// Revoking the link purges everything, even if the peer only learns of it on a later connection.
	hq.stop()
	berlin.call("/links/hq", links.FunctionRevoke)
	hq.start("hq")
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/hq"), Name: links.SettingAddresses, Value: model.String(hq.LinksAddress())})
	hq.until("all is gone from the tree", func() bool { return !hq.has("/berlin/system") })
	hq.waits("/mounts/berlin:state", is("withdrawn good"))
	hq.until("all is gone from the disk", func() bool { return len(hq.holds("/system")) == 0 && len(hq.holds(canary)) == 0 })
}

// TestLinkIsNotForgottenUntold checks that the link to an offline consumer cannot be removed before
// it is revoked, since only that link can tell the consumer to purge.
func TestLinkIsNotForgottenUntold(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	hq.waits("/berlin/system:name", is("berlin good"))
	hq.stop()
	berlin.waits("/links/hq:state", func(v string) bool { return v != "up good" })
	remove := router.Request{Op: controller.OpRemove, Path: model.MustPath("/links/hq")}
	_, err := berlin.execute(remove)
	var refused *model.Error
	if !errors.As(err, &refused) || refused.Kind != model.KindConflict || !strings.Contains(refused.Remedy, "banyan call /links/hq:revoke") {
		t.Fatalf("the link of a consumer that is away is removed: %v", err)
	}
	berlin.call("/links/hq", links.FunctionRevoke)
	hq.start("hq")
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/hq"), Name: links.SettingAddresses, Value: model.String(hq.LinksAddress())})
	hq.until("all is gone from the tree", func() bool { return !hq.has("/berlin/system") })
	berlin.must(remove)

	// A connected consumer is notified by the removal itself.
	hq.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/mounts/berlin")})
	hq.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/links/berlin")})
	berlin.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/exports/hq")})
	linkUp(berlin, hq, "berlin", "/again", "view")
	hq.waits("/again/system:name", is("berlin good"))
	berlin.waits("/links/hq:state", is("up good"))
	berlin.must(remove)
	hq.until("all is gone from the tree", func() bool { return !hq.has("/again/system") })
}

// TestExportsOfAnEarlierVersion checks that exports that name their single link in the older setting
// still apply to that link.
func TestExportsOfAnEarlierVersion(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	hq.waits("/berlin/system:name", is("berlin good"))
	earlier := linkadmin.ExportSchema
	earlier.Settings = slices.Clone(linkadmin.ExportSchema.Settings)
	earlier.Settings[slices.IndexFunc(earlier.Settings, func(s model.Setting) bool { return s.Name == controller.SettingLinks })].Name = controller.SettingLink
	schema, err := proto.NewSchema(earlier)
	if err != nil {
		t.Fatal(err)
	}
	c, _ := berlin.Tree().Lookup(model.MustPath("/exports/hq"))
	if _, err := berlin.commits.Do(t.Context(), store.Commit{Changes: []store.Change{
		store.PutSchema{Schema: schema}, store.Rebind{Target: controller.Target(&c), Schema: schema.Hash},
		store.Set{Target: controller.Target(&c), Settings: []store.Setting{{Name: controller.SettingLink, Value: model.String("hq")}}},
	}}); err != nil {
		t.Fatal(err)
	}
	hq.waits("/berlin/system:name", is("berlin good"))
	berlin.stop()
	berlin.start("berlin")
	berlin.until("it has the setting of this version", func() bool {
		c, _ := berlin.Tree().Lookup(model.MustPath("/exports/hq"))
		return c.SettingNamed(controller.SettingLinks).Text() == "hq" && c.SettingNamed(controller.SettingLink).IsNone()
	})
	hq.waits("/links/berlin:state", is("up good"))
	hq.waits("/berlin/system:name", is("berlin good"))
}
