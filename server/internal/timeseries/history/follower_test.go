package history

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

func TestFollowerAppliesTheStoredLimits(t *testing.T) {
	put := func(number uint64, path model.Path, schema *model.Schema, name string, value model.Value) tree.Put {
		settings := make([]model.Value, len(schema.Settings))
		settings[schema.SettingIndex(name)] = value
		id := model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: number}
		return tree.Put{ID: id, Path: path, Schema: schema, Settings: settings}
	}
	f := NewFollower(controller.Env{Dir: t.TempDir(), Now: time.Now, Log: hclog.NewNullLogger()})
	f.apply([]tree.Put{put(1, storagePath, &storageSchema, "max_bytes", model.Int64(archive.MinBytes+1))}, nil)
	if got := f.Archive().Budget(); got != archive.MinBytes+1 {
		t.Errorf("the budget is %d", got)
	}
	f.apply(nil, nil)
	if f.Archive().Budget() == archive.MinBytes+1 {
		t.Error("the budget outlives its context")
	}

	policy := put(2, model.MustPath("/history/short"), &policySchema, "retention", model.Duration(time.Hour))
	settings := followerSettings(map[model.ContextID]configuration{policy.ID: {Context: tree.Context{Path: policy.Path, Schema: policy.Schema, Settings: policy.Settings}}})
	key := archive.Key{Address: model.Address{Path: model.MustPath("/devices/a"), Name: "v"}}
	if rule := settings.RuleOf(key); rule.Retention != time.Hour || settings.Reaches(key.Path) {
		t.Errorf("the rule is %+v; a follower must have the retention, and record nothing", rule)
	}
}
