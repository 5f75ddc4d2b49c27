package blind

import (
	"bytes"
	"testing"
)

func FuzzRestore(f *testing.F) {
	f.Add([]byte(`{"subject":"/devices/a","device":"/devices/a","limit":{"definition":"/alerts/x","path":"/devices/a","severity":4},"variable":"t","was_good":true,"told":"is gone"}`))
	f.Add([]byte(`{"subject":"/devices/a","device":"/devices/a","pushes":true,"limit":{"definition":"/alerts/x","path":"/devices/a"},"variable":"t","rhythm":{"gaps":[30],"reports":30}}`))
	f.Add([]byte(`{"subject":"/devices/a","device":"/devices/a","bad":{"length":9}}`))
	f.Fuzz(func(t *testing.T, stored []byte) {
		restored := func(stored []byte) []byte {
			m := New(Config{}, nil)
			if !m.restore("key", stored) {
				return nil
			}
			for _, q := range m.equipment {
				for _, g := range q.groups {
					for _, value := range g.trackers {
						value.allowance(observation{}, &q.condition)
						return value.encode()
					}
				}
				return q.outage.encode()
			}
			return nil
		}

		if once := restored(stored); once != nil && !bytes.Equal(once, restored(once)) {
			t.Errorf("%s became %s", once, restored(once))
		}
	})
}
