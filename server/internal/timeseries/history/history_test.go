package history

import (
	"testing"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/timeseries/history/archive"

	"google.golang.org/protobuf/types/known/structpb"
)

// FuzzRequestsAndAnswers: an answer that is accepted stays within the request, and gets the caller further.
func FuzzRequestsAndAnswers(f *testing.F) {
	f.Add("/a:b", archive.EncodePoints(model.TypeInt64, []archive.Point{{Time: 5}, {Time: 12}}), int64(13))
	f.Add("2020-01-02T03:04:05Z", archive.EncodePoints(model.TypeInt64, nil), int64(10))
	f.Add("5m", archive.EncodePoints(model.TypeInt64, []archive.Point{{Time: 20}}), int64(0))
	f.Fuzz(func(t *testing.T, text string, data []byte, next int64) {
		q := &linkv1.HistoryRequest{Addresses: []string{text}, From: []int64{10}, Until: 20, Limit: 3}
		if got, err := decodeRequest(q, folder); err == nil && !folder.Contains(got.Addresses[0].Path) {
			t.Fatalf("%q leaves the export's root", text)
		}
		if interval, err := parseExpected(text); err == nil && interval > 0 && interval < 1000 {
			t.Fatalf("%q is an interval of %d ms", text, interval)
		}
		series := []Series{{Type: model.TypeInt64}}
		_ = series[0].decodeRemarks(&linkv1.HistorySeries{Fractions: data, Holes: []int64{10, next}})
		if decodeAnswer(q, &linkv1.HistoryResponse{Series: []*linkv1.HistorySeries{{Type: uint32(model.TypeInt64), Data: data, Next: next}}}, series) == nil {
			if s := series[0]; s.Next != 0 && s.Next <= 10 || len(s.Points) > 0 && s.Points[len(s.Points)-1].Time >= 20 {
				t.Fatalf("accepted %+v", s)
			}
		}
		_, _ = parseRange(&apiv1.HistoryRequest{From: text, Step: string(data)}, next)
		_, _ = parseSamples(model.TypeInt64, []*apiv1.HistorySample{{Time: text, Value: structpb.NewStringValue(string(data))}}, next)
	})
}
