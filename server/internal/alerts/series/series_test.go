package series

import "testing"

func TestOnlyItsOwnInputsKeepAnAlertFromClearing(t *testing.T) {
	e := &Evaluator{Missing: map[string]string{"id-2": "oslo"}}
	notGood := []map[string]string{{"__name__": "power", "path": "/devices/a", "node": "berlin", "floor": "2"}}
	for _, test := range []struct {
		labels   map[string]string
		doubtful bool
	}{
		{map[string]string{"path": "/devices/a", "node": "berlin"}, true},
		{map[string]string{"path": "/devices/b", "node": "berlin"}, false},
		{map[string]string{"node": "berlin", "floor": "2"}, true},
		{map[string]string{"node": "berlin", "floor": "3"}, false},
		{map[string]string{"node": "oslo"}, true},
		{nil, true},
	} {
		if got := e.Doubt(test.labels, notGood); (got != "") != test.doubtful {
			t.Errorf("%v: got %q", test.labels, got)
		}
	}
}
