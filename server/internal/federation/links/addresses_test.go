package links

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestAddAddresses(t *testing.T) {
	schema := &model.Schema{Settings: []model.Setting{{Name: SettingAddresses, Type: model.TypeString}}}
	for _, c := range []struct{ own, reached, offered, want string }{
		{"a:1,b:1", "b:1", "c:1,b:1", "a:1,b:1"},
		{"a:1", "c:1", "b:1,c:1", "c:1,a:1,b:1"},
		{"a:1", "", "b:1,a:1", "a:1,b:1"},
		{"", "", "b:1", "b:1"},
		{"a:1,a:2,a:3,a:4,a:5,a:6,a:7,a:8", "", "b:1,b:2", "a:1,a:2,a:3,a:4,b:1,b:2,a:5,a:6"},
		{"a:1", "b:8", "b:1,b:2,b:3,b:4,b:5,b:6,b:7,b:8", "b:8,a:1,b:1,b:2,b:3,b:4,b:5,b:6"},
	} {
		link := &tree.Context{Schema: schema, Settings: []model.Value{model.String(c.own)}}
		if got := AddAddresses(link, c.reached, controller.SplitList(c.offered)).Value.Text(); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
