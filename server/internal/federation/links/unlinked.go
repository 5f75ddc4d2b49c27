package links

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// UnlinkedDetail is the detail of a mount whose link was removed. The tiers above recognize such a
// mount by it, since an export may hide the links.
func UnlinkedDetail(link string) string {
	return "its link " + link + " was removed; remove the mount, or give it another link"
}

// publishUnlinked publishes the state of mounts whose link was removed, since no feed reports it.
func (l *Links) publishUnlinked(mounts map[string][]tree.Context) {
	for link, list := range mounts {
		if l.hasLink(link) {
			continue
		}

		detail := model.String(UnlinkedDetail(link))
		for i := range list {
			c, exists := l.Tree.Lookup(list[i].Path)
			shown, _ := l.Tree.Read(model.Address{Path: c.Path, Name: controller.VariableDetail})
			if !exists || shown.Sample.Value.Equal(detail) && shown.Sample.Quality == model.QualityGood {
				continue
			}
			l.PublishValues(&c, map[string]model.Value{
				VariableState: model.String("stale"), controller.VariableDetail: detail, VariableSince: model.Instant(model.TimeOf(l.Config.Now())),
				VariableMounted: model.Int64(0), VariableLagChanges: {}, VariableLagSamples: {}, variableWanted: model.String(""), VariableRefused: model.String(""),
			})
		}
	}
}
