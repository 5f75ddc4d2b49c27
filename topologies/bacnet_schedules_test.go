package topologies

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/proto/apiv1"
)

const scheduleAtHQ = ahuAtHQ + "/schedule-1"

// TestHeavyBACnetSchedulesFromTwoTiersUp changes a week and a default in an independent implementation.
func TestHeavyBACnetSchedulesFromTwoTiersUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	address := porttest.ReserveUDP(t)
	_, port, _ := strings.Cut(address, ":")
	b := &bacnetTrial{clusterTrial: upClusters(t, bacnetTiers), port: port}
	b.admin, b.siteAdmin, b.operator = b.user("hq", "admin"), b.user("site", "admin"), b.user("hq", "supervisor")
	b.startScript("schedules.js")
	_, err := b.siteAdmin.Tree.Create(b.Context(), &apiv1.CreateRequest{
		Path: ahuAtSite.String(), Kind: "bacnet", Texts: map[string]string{"address": address, "instance": "1234"},
	})
	b.must(err)
	b.shows("hq", scheduleAtHQ+":value", "20 good")

	b.permitsSchedules()
	b.changesWeek()
	b.confirms(damperAtHQ, "set_default", map[string]string{"value": "35.5", "expected": "20"})
	b.device("default", "REAL 35.5")
	b.shows("hq", damperAtHQ+":value", "35.5 good")
	b.refuses(b.command(b.admin, doorAtHQ, "set_default", "value=1"), model.KindDenied, "allow_doors")
	b.shows("hq", ahuAtHQ+":malformed_packets", "0 good")
}

func (b *bacnetTrial) permitsSchedules() {
	ahu := model.MustPath(ahuAtHQ)
	b.refuses(b.command(b.admin, scheduleAtHQ, "set_week", "monday=none"), model.KindDenied, "allow_schedules")
	b.refuses(b.admin.set(b.Context(), ahu, "allow_schedules", model.Bool(true)), model.KindDenied, "")

	b.must(b.siteAdmin.set(b.Context(), ahuAtSite, "allow_schedules", model.Bool(true)))
	b.until("the permit holds", func() error { return b.command(b.admin, scheduleAtHQ, "set_week", "sunday=none") })
	b.refuses(b.admin.set(b.Context(), ahu, "instance", model.Int64(99)), model.KindDenied, "allow_schedules")
	b.refuses(b.command(b.operator, scheduleAtHQ, "set_week", "monday=none"), model.KindDenied, "configure")
	b.refuses(b.command(b.operator, damperAtHQ, "set_default", "value=1"), model.KindDenied, "configure")
}

func (b *bacnetTrial) changesWeek() {
	b.confirms(scheduleAtHQ, "set_week", map[string]string{"tuesday": "18:30=default,7:15=62.5"})
	b.device("week", "06:00:00 REAL 60|07:15:00 REAL 62.5, 18:30:00 NULL|||||")

	read, err := b.admin.call(b.Context(), model.MustPath(scheduleAtHQ), "read_week", nil)
	if read["monday"] != "06:00=60" || read["targets"] != "analog-output-1" {
		b.Errorf("read_week returns %v, %v", read, err)
	}
	b.device("edit", "ok")
	b.refuses(b.command(b.admin, scheduleAtHQ, "set_week", "sunday=none", "revision="+read["revision"]), model.KindConflict, "has changed")
	b.confirms(scheduleAtHQ, "set_week", map[string]string{"monday": "5:00=70", "tuesday": "none"})

	b.device("priority 2", "ok")
	b.refuses(b.command(b.admin, scheduleAtHQ, "set_week", "monday=none"), model.KindDenied, "allow_life_safety")
	b.device("door", "ok")
	b.refuses(b.command(b.admin, scheduleAtHQ, "set_week", "monday=none"), model.KindDenied, "allow_doors")
	b.device("week", "05:00:00 REAL 70||||||09:00:00 REAL 40")
}

func (b *bacnetTrial) confirms(path, function string, texts map[string]string) {
	b.Helper()
	answer, err := b.admin.Tree.Call(b.Context(), &apiv1.CallRequest{Path: path, Function: function, Texts: texts, Confirm: true})
	if answer.GetCommand().GetOutcome() != "confirmed" {
		b.Errorf("%s returns %v, %v", function, answer, err)
	}
}
