package explanation

import (
	"testing"

	"banyan/model"
)

func FuzzDeliveryNote(f *testing.F) {
	f.Add("raised notification to /channels/ops: failed (HTTP 500 (twice))")
	f.Fuzz(func(t *testing.T, line string) {
		d, is := parseDelivery(line)
		if !is {
			return
		}
		written, _ := DeliveryNote(model.ContextID{}, d)
		if again, _ := parseDelivery(written); again != d {
			t.Errorf("%+v became %+v", d, again)
		}
	})
}

// Another node may answer with any types, and with rows of any length.
func FuzzStanding(f *testing.F) {
	f.Add([]byte{0, 1, 2, 3, 4, 5, 1}, "held")
	f.Fuzz(func(_ *testing.T, picks []byte, word string) {
		values := []model.Value{model.Instant(1), model.RefOutside(), model.String(word), {}, model.Int64(1), model.Bool(true)}
		table := &model.Table{Rows: [][]model.Value{nil}}
		results := []model.Argument{}
		for i, pick := range picks[:min(len(picks), len(Function.Results))] {
			v := values[int(pick)%len(values)]
			table.Columns = append(table.Columns, model.Column{Name: Function.Results[i].Name, Type: v.Type()})
			table.Rows[0] = append(table.Rows[0], v)
			results = append(results, model.Argument{Name: Function.Results[i].Name, Value: v})
		}
		decodeStanding(results)
		decodeStanding([]model.Argument{{Name: "waiting", Value: model.TableValue(table)}})
	})
}
