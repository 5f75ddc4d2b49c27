package api

import (
	"cmp"
	"maps"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/checks/threshold"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"

	"google.golang.org/protobuf/types/known/structpb"
)

// plainThresholds returns texts with the thresholds of an alert definition converted to plain
// numbers, without a unit. They are converted where the request arrives, since links and the store
// carry only numbers.
func (a *API) plainThresholds(
	who access.Principal, path model.Path, kind string, values map[string]*structpb.Value, texts map[string]string,
) (map[string]string, error) {
	if kind != "alert" {
		return texts, nil
	}

	texts = maps.Clone(texts)
	watch := cmp.Or(texts["watch"], values["watch"].GetStringValue())
	for _, name := range []string{"warning_at", "critical_at", "hysteresis"} {
		if !threshold.HasUnit(texts[name]) {
			continue
		}
		units, err := a.watchedUnits(who, path, watch)
		if err != nil {
			return nil, err
		}
		if texts[name], err = threshold.Plain(name, texts[name], units); err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// watchedUnits returns the unit of each variable that a definition watches and the caller sees. If
// watch is empty, the definition's stored setting is used.
func (a *API) watchedUnits(who access.Principal, definition model.Path, watch string) (units []string, err error) {
	if c, there := a.node.Tree.Lookup(definition); there && watch == "" {
		watch = c.SettingNamed("watch").Text()
	}

	root := strings.TrimSuffix(a.ownerRoot(definition).String(), "/")
	for _, item := range controller.SplitList(watch) {
		selection, err := query.ParseVariables(root + item)
		if err != nil {
			return nil, err
		}
		selection.Each(a.node.Tree, a.Router.Decider(), who, func(_ *tree.Context, v *model.Variable) {
			units = append(units, threshold.UnitOf(v))
		})
	}
	return units, nil
}

// ownerRoot returns where the node that owns a path is mounted. The path need not exist.
func (a *API) ownerRoot(path model.Path) model.Path {
	for ; !path.IsRoot(); path = path.Parent() {
		c, there := a.node.Tree.Lookup(path)
		if !there || controller.Own(&c) {
			continue
		}
		if hops, _ := a.node.Peers.Freshness(c.Path, c.Route); len(hops) > 0 {
			return hops[len(hops)-1].Path
		}
	}
	return model.Root
}
