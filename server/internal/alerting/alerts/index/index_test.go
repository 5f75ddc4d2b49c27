package index

import (
	"encoding/json"
	"testing"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Whatever a provider writes into a record, its paths stay below the mount point.
func TestMountedPathsAreConfined(t *testing.T) {
	point := model.MustPath("/sites/berlin")
	for _, c := range []struct{ definition, below, want string }{
		{"/alerts/hot", "/sites/berlin/alerts/hot", "/sites/berlin/hamburg/pump"},
		{"/alerts/hot", "/sites/berlin/halls/a/alerts/hot", "/sites/berlin/halls/a/hamburg/pump"},
		{"/alerts/hot", "/sites/berlin/hot", "/sites/berlin/hamburg/pump"},
		{"/berlin/alerts/hot", "/sites/berlin/alerts/hot", "/sites/berlin/hamburg/pump"},
	} {
		s := &alertEntry{}
		record := `{"definition":"` + c.definition + `","path":"/hamburg/pump","covers":["/hamburg/pump"],"key":"k"}`
		if err := json.Unmarshal([]byte(record), &s.Record); err != nil {
			t.Fatal(err)
		}
		s.context = lifecycle.ContextPath(model.MustPath(c.below), s.Path, s.Key)
		s.translate(point)
		if s.Path.String() != c.want || s.Covers[0] != s.Path || s.Definition.String() != c.below {
			t.Errorf("%+v: got %s of %s", c, s.Path, s.Definition)
		}
	}
}
