package access

import (
	"strings"
	"testing"

	"banyan/model"
)

// TestExportGrantsNothingThatItWithholds asks at the node of the export, and one tier below it.
func TestExportGrantsNothingThatItWithholds(t *testing.T) {
	questions := []struct {
		needs  Withheld
		entity Entity
		need   model.Right
	}{
		{WithheldIncidents, at("/incidents", KindIncidents, ""), model.RightView},
		{WithheldIncidents, at("/incidents/a", KindIncident, ""), model.RightView},
		{WithheldIncidents, at("/incidents/a/note", KindIncidentEntry, ""), model.RightView},
		{WithheldIncidents, at("/alerts/incident-waiting", KindAlert, ""), model.RightView},
		{WithheldIncidents, at("/alerts/incident-waiting/incidents/a/k", KindOpenAlert, ""), model.RightView},
		{WithheldProbes, Entity{Path: model.MustPath("/links"), Kind: "links", Sort: model.EntryFunction, Name: FunctionInviteProbe}, model.RightAdminister},
		{WithheldLabel, Entity{Path: model.MustPath("/system"), Kind: "node", Cosmetic: true}, model.RightConfigure},
		{0, at("/alerts/incident-waiting-room", KindAlert, ""), model.RightConfigure},
		{0, Entity{Path: model.MustPath("/devices/pump"), Kind: "modbus", Cosmetic: true}, model.RightConfigure},
	}
	hq, eva := withUser(Rule{Pattern: model.Everything, Right: model.RightAdminister})
	mounts, site := []Mount{{model.MustPath("/a"), "e"}}, exporting(t, WholeTree("e", model.RightAdminister))

	for _, withheld := range []Withheld{0, WithheldIncidents, WithheldProbes, WithheldLabel} {
		export := WholeTree("e", model.RightAdminister)
		export.Withheld = withheld
		region, atRegion := exporting(t, export), forwarded(t, hq, eva, mounts, model.Root)
		atSite := forwarded(t, region, atRegion, mounts, model.Root)
		for _, q := range questions {
			want := q.needs&withheld == 0
			here := region.Decide(Question{Principal: atRegion, Entity: q.entity, Need: q.need})
			below := site.Decide(Question{Principal: atSite, Entity: q.entity, Need: q.need})
			if here.Allowed != want || below.Allowed != want {
				t.Errorf("without %q, %s: %s; %s", withheld.Setting(), q.entity.Path, here.Explain(), below.Explain())
			}
			if !want && here.Visible && !strings.Contains(here.Explain(), withheld.Setting()) {
				t.Errorf("the refusal does not name %s: %s", withheld.Setting(), here.Explain())
			}
		}
		if !region.Covers(atRegion, model.Everything, model.RightConfigure) || !site.Covers(atSite, model.Everything, model.RightConfigure) {
			t.Errorf("without %q, the export no longer counts as one of the whole tree", withheld.Setting())
		}
	}
}
