package server

import (
	"net"
	"strings"
	"testing"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// TestDeviceIsTestedBeforeItExists: a test polls once, creates nothing, and needs the rights to create.
func TestDeviceIsTestedBeforeItExists(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "berlin", nil)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	for name, pattern := range map[string]string{"builder": "/devices/**", "scanner": "/devices"} {
		if _, err := n.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: []model.Argument{
			textArgument(auth.SettingPassword, "correct horse"),
			{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule(pattern, model.RightConfigure)})},
		}}); err != nil {
			t.Fatal(err)
		}
	}
	try := func(user, kind string, pairs ...string) (int64, error) {
		hints := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}}}
		for _, pair := range pairs {
			name, value, _ := strings.Cut(pair, "=")
			hints.Rows = append(hints.Rows, []model.Value{model.String(name), model.String(value)})
		}
		response, err := n.Router().Execute(t.Context(), access.Principal{Chain: access.Chain{Person: access.Person{Name: user}}}, router.Request{
			Op: controller.OpCall, Path: controller.DevicesPath, Name: devicehub.FunctionTest,
			Arguments: []model.Argument{textArgument("kind", kind), {Name: "hints", Value: model.TableValue(hints)}},
		})
		return devices.Argument(response.Results, "values").Int64(), err
	}
	address := "address=" + listener.Addr().String()
	if good, err := try("builder", "tcp", address); err != nil || good == 0 {
		t.Errorf("an open port gave %d good values: %v", good, err)
	}
	for _, c := range []struct {
		user, kind, setting string
		want                model.ErrorKind
	}{
		{"scanner", "tcp", address, model.KindNotFound},
		{"builder", "modbus", "serial_device=" + t.TempDir() + "/tty", model.KindDenied},
		{"builder", "exec", "", model.KindUnsupported},
		{"builder", "http", "method=DELETE", model.KindUnsupported},
		{"builder", "tcp", "target=x", model.KindInvalid},
		{"builder", "tcp", "timeout=soon", model.KindInvalid},
	} {
		if _, err := try(c.user, c.kind, c.setting); model.KindOf(err) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
	if _, err := try("builder", "tcp", address, "expect=never", "timeout=50ms"); err == nil {
		t.Error("a poll that fails passed the test")
	}
	n.Tree().Walk(controller.DevicesPath, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == "tcp" {
			t.Errorf("%s was created", c.Path)
		}
		return true
	})
}
