package events

import (
	"testing"

	"banyan/proto/apiv1"
)

func TestGapThatLastsIsListedOnceForAllPages(t *testing.T) {
	var list []gapJSON
	for _, until := range []string{"2026-01-02T10:00:00Z", "2026-01-02T10:00:01Z"} {
		list = withGaps(list, []*apiv1.EventGap{
			{Node: "site", Path: "/devices/logs", From: "2026-01-02T09:00:00Z", Until: until, Reason: "not-listening"},
			{Node: "site", Path: "/devices/logs", From: "2026-01-01T09:00:00Z", Until: "2026-01-01T10:00:00Z", Reason: "not-listening"},
		})
	}
	if len(list) != 2 || list[0].Until != "2026-01-02T10:00:01Z" {
		t.Errorf("the gaps are %+v", list)
	}
}
