package disks

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/collection/disks/trend"
	"banyan/server/internal/core/controller"
)

func TestReserveOfRootIsNotFree(t *testing.T) {
	type row = map[string]model.Value
	watched := func(percent, available float64) row {
		return row{variableUsed: model.Float64(percent), "used": model.Float64(600), "size": model.Float64(1000), "available": model.Float64(available)}
	}
	for _, c := range []struct {
		kind string
		row  row
		want float64
	}{
		{"snmp.watched_disks", watched(60, 300), 0.9},
		{"snmp.watched_disks", watched(67, 300), 1},
		{"snmp.watched_disks", watched(60, 400), 1},
		{"snmp.watched_disks", row{variableUsed: model.Float64(60)}, 1},
		{"snmp.storage", row{"reserves": model.Bool(true)}, 0.95},
		{"snmp.storage", row{}, 1},
		{"host.disk", watched(60, 300), 1},
	} {
		if got := usableShare(func(name string) model.Value { return c.row[name] }, c.kind); got != c.want {
			t.Errorf("%s %v: got %v, want %v", c.kind, c.row, got, c.want)
		}
	}
}

func TestForecastSaysWhetherItIsProvisional(t *testing.T) {
	for days, want := range map[int]model.Quality{6: Provisional, 13: model.QualityGood} {
		hours := make([]float64, days*24)
		for i := range hours {
			hours[i] = 80 - float64(len(hours)-i)/24 // of the usable part
		}
		d := Disk{service: New(Config{Env: controller.Env{Now: time.Now}}), outlook: outlook{trend.Fit(hours), true, 0.9}, fitted: time.Now()}
		if got, _ := d.Forecast(model.Sample{Value: model.Float64(72)}); got.Quality != want || got.Value.Float64() != 20 {
			t.Errorf("after %d days: got %v, %v", days, got.Value, got.Quality)
		}
	}
}
