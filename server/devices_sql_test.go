package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

const sqlProfile = "kind: sql\noptions: {queries: {q: SELECT 1 AS one}}\npoints: {one: {query: q}}\n"

// TestSQLTextIsSetAtTheNode: an administrator of another node can choose a shipped profile, but has
// no way to supply queries.
func TestSQLTextIsSetAtTheNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "administer")
	create := func(path, kind string, settings ...model.Argument) router.Request {
		if kind == "sql" {
			settings = append(settings, textArgument("url", "postgres://127.0.0.1:1"), textArgument("user", "u"), model.Argument{Name: "enabled", Value: model.Bool(false)})
		}
		return router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind, Arguments: settings}
	}
	rules := auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})
	for _, q := range []router.Request{
		create("/users/admin-at-hq", controller.KindForeign, textArgument("person", "admin@hq"), model.Argument{Name: "rules", Value: rules}),
		create("/devices/own", "sql", textArgument("queries", sqlProfile)),
	} {
		if _, err := berlin.execute(q); err != nil {
			t.Fatal(err)
		}
	}
	hq.waits("/sites/berlin/devices/own:state", is("disabled good"))
	if _, err := hq.execute(create("/sites/berlin/devices/health", "sql", textArgument("profile", "postgresql"))); err != nil {
		t.Errorf("a shipped profile over a link: %v", err)
	}
	for _, c := range []struct {
		request router.Request
		want    string
	}{
		{router.Request{Op: controller.OpSet, Path: model.MustPath("/sites/berlin/devices/own"), Name: "queries", Value: model.String(sqlProfile)}, "at berlin itself only"},
		{create("/sites/berlin/devices/a", "sql", textArgument("queries", sqlProfile)), "at berlin itself only"},
		{create("/sites/berlin/devices/b", "sql", textArgument("socket", "/none")), "at berlin itself only"},
		{create("/sites/berlin/profiles/postgresql", "device-profile", textArgument("source", sqlProfile)), "contains SQL text"},
	} {
		if _, err := hq.execute(c.request); model.KindOf(err) != model.KindDenied || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s over a link: %v", c.request.Path, err)
		}
	}
}

func TestTenantSetsNoSQLText(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	acme := c.addTenant("acme")
	const create = "create /tenants/acme/devices/db sql"
	for _, setting := range []string{"queries=" + sqlProfile, "socket=/none"} {
		c.refuses("a tenant cannot use it", c.token, create, "url=mysql://127.0.0.1:1", "user=u", setting)
		c.refuses("", acme.token, create, "url=mysql://127.0.0.1:1", "user=u", setting)
	}
	c.ok(acme.token, create, "url=mysql://127.0.0.1:1", "user=u", "profile=mysql")
}
