package receiver

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

func TestReceiverWithoutExtendedIntakeRejects(t *testing.T) {
	receiver := &tree.Context{Path: model.MustPath("/metrics/old"), Schema: &schema, Settings: make([]model.Value, len(schema.Settings))}
	if got := optionsOf(receiver).Restriction; got != "" {
		t.Errorf("by default: %s", got)
	}

	receiver.Settings[schema.SettingIndex(settingExtended)] = model.Bool(false)
	receiver.Settings[schema.SettingIndex(settingStandard)] = model.Bool(false)
	options := optionsOf(receiver)
	check := func(batch *wire.Batch, err error) {
		t.Helper()
		if err != nil || len(batch.Series) != 1 || batch.Series[0].Key != "plain" {
			t.Fatalf("got %+v, %v", batch, err)
		}
		if batch.Rejected != 1 || !strings.HasSuffix(batch.Reason, "banyan set /metrics/old:extended_intake true") {
			t.Errorf("%d rejected: %s", batch.Rejected, batch.Reason)
		}
	}

	resource := func(attribute, name, data string) string {
		return `{"resource": {"attributes": [{"key": "a", "value": {"stringValue": "` + attribute + `"}}]},
			"scopeMetrics": [{"metrics": [{"name": "` + name + `", ` + data + `"dataPoints": [{}]}}]}]}`
	}
	for _, rejected := range []string{
		resource("", "x", `"sum": {"aggregationTemporality": 1,`),
		resource("", "x", `"histogram": {"aggregationTemporality": 1,`),
		resource("", "x", `"exponentialHistogram": {"aggregationTemporality": 2,`),
		resource(strings.Repeat("a", 5000), "x", `"gauge": {`),
	} {
		check(wire.DecodeOTLPAs([]byte(`{"resourceMetrics": [`+rejected+","+resource("", "plain", `"gauge": {`)+"]}"), true, options))
	}

	request := prompb.WriteRequest{Timeseries: []prompb.TimeSeries{{
		Labels: []prompb.Label{{Name: "__name__", Value: "plain"}}, Samples: []prompb.Sample{{Value: 1}}, Histograms: []prompb.Histogram{{Sum: 1}},
	}}}
	encoded, _ := request.Marshal()
	check(new(wire.Known).DecodeRemoteWrite(snappy.Encode(nil, encoded), options))
}
