package endpoint

import (
	"slices"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestStatistics(t *testing.T) {
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	var events []*apiv1.Event
	add := func(kind, path string, at time.Duration, after string) {
		e := &apiv1.Event{Name: lifecycle.EventPrefix + kind, Path: "/sites/a/alerts/hot", Time: model.TimeOf(start.Add(at)).String()}
		for name, text := range map[string]string{lifecycle.FieldDefinition: "/alerts/hot", lifecycle.FieldPath: path, lifecycle.FieldAfter: after} {
			e.Fields = append(e.Fields, &apiv1.EventField{Name: name, Value: structpb.NewStringValue(text)})
		}
		events = append(events, e)
	}
	for interval, n := range []int{10, 11, 5, 4, 6} { // only the second and third are a flood
		for i := range n {
			add(lifecycle.Raised, "/pump", time.Duration(interval)*floodInterval+time.Duration(i)*50*time.Second, "")
		}
	}
	for _, after := range []string{"1m0s", "10s", "30s"} {
		add(lifecycle.Raised, "/valve", 90*time.Minute, "")
		add(lifecycle.Acknowledged, "/valve", 91*time.Minute, after)
	}
	s := statsOf(nil, events, model.TimeOf(start), model.TimeOf(start.Add(2*time.Hour)))
	got := []float64{float64(s.GetRaised()), s.GetPerHour(), float64(s.GetPeakPerTenMinutes()), s.GetAcknowledgeMedianSeconds(), s.GetAcknowledgeP90Seconds()}
	if !slices.Equal(got, []float64{39, 19.5, 11, 30, 60}) || len(s.GetFloods()) != 1 || s.GetFloods()[0].GetRaised() != 16 ||
		s.GetTop()[0].GetPath() != "/sites/a/pump" || len(s.GetChattering()) != 1 || s.GetChattering()[0].GetPath() != "/sites/a/valve" {
		t.Errorf("got %v", s)
	}
}
