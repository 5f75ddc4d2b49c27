package profiles_test

import (
	"strconv"
	"testing"

	"banyan/devices/profiles"
	"banyan/model"
)

func FuzzExpression(f *testing.F) {
	f.Add("divide(vars.a, 2)")
	f.Add("vars.a > 1")
	f.Fuzz(func(t *testing.T, text string) {
		var compute, filter *profiles.Expression
		var point *profiles.Point
		_, _ = profiles.Parse("p.yaml", "p", []byte("kind: any\ntables: {t: {columns: {a: {type: int64}, b: {}}}}"), map[string]profiles.Check{"any": func(p *profiles.Profile) {
			table := &p.Tables[0]
			point = &table.Columns[1]
			compute, filter = profiles.ReadCompute(point, text, table.Columns), profiles.ReadFilter(table, text)
		}})
		failed := func(int) (model.Value, model.Quality) {
			return model.Int64(4), model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
		}
		if filter != nil {
			filter.Holds(failed)
		}
		if len(compute.Places()) > 0 {
			if v, q := compute.Compute(point, failed); q.Level != model.Bad {
				t.Errorf("%s gives %v %v from a bad value", strconv.Quote(text), v, q)
			}
		}
	})
}
