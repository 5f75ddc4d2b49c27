package receiver

import (
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

func TestStandardNamesAreOffForReleasedReceivers(t *testing.T) {
	kinds := controller.Kinds{}
	if err := kinds.Declare(New(Config{}).Module().Kinds); err != nil {
		t.Fatal(err)
	}
	kind, released := kinds[kindReceiver], schema
	released.Settings = slices.Clone(schema.Settings[:3])
	upgraded := &Config{}

	stored := &released
	for start := range 3 {
		if upgraded.standardNames(&tree.Context{Schema: stored}) {
			t.Errorf("on after %d starts", start)
		}
		stored = kind.SchemaFor(stored)
	}
	if !upgraded.standardNames(&tree.Context{Schema: kind.SchemaFor(kind.Schema)}) {
		t.Error("off for a new receiver")
	}

	mixed := &Config{Env: controller.Env{Releases: releases.NewNode(nil, nil)}}
	mixed.Releases.SetShared(&releases.Version{Kinds: map[string][]string{"route": {"gather"}}})
	if mixed.standardNames(&tree.Context{Schema: kind.Schema}) {
		t.Error("on while a member of the cluster does not know the setting")
	}
}

func TestReleasedReceiversRejectWhatTheyDid(t *testing.T) {
	kinds := controller.Kinds{}
	if err := kinds.Declare(New(Config{}).Module().Kinds); err != nil {
		t.Fatal(err)
	}
	kind, released := kinds[kindReceiver], schema
	released.Settings = schema.Settings[:3]
	cfg := &Config{}
	if got := cfg.optionsOf(&tree.Context{Schema: kind.Schema}).Restriction; got != "" {
		t.Errorf("a new receiver: %s", got)
	}

	options := cfg.optionsOf(&tree.Context{Path: model.MustPath("/metrics/old"), Schema: kind.SchemaFor(&released)})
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
