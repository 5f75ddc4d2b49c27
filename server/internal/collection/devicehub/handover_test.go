package devicehub

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

func awaitingKeys() *Hub {
	return &Hub{tree: tree.New(tree.Config{}), expected: map[model.Path]expectedKeys{}, log: hclog.NewNullLogger()}
}

func TestExpectedRowKeysAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub, keys := awaitingKeys(), []byte(`{"rows of ports":[]}`)
		for i := range maxExpectedKeys + 1 {
			err := hub.ExpectRowKeys(model.MustPath("/devices/d"+strconv.Itoa(i)), keys)
			if refused := err != nil; refused != (i == maxExpectedKeys) {
				t.Fatalf("device %d: %v", i, err)
			}
		}

		time.Sleep(expectKeysFor + time.Second)
		hub.adoptRowKeys(&tree.Context{Path: model.MustPath("/devices/d0")})
		if len(hub.notes.unsaved) > 0 {
			t.Error("a later device has got the keys")
		}
		if err := hub.ExpectRowKeys(model.MustPath("/devices/later"), keys); err != nil {
			t.Error(err)
		}
	})
}

func FuzzExpectedRowKeysAreOnlyKeys(f *testing.F) {
	for _, seed := range []string{`{"rows of ports":[{"name":"a b","segment":"a-b"}]}`, `{"rows of ports":[{"name":"a b","segment":"x"},{"name":"a/b","segment":"x"}]}`,
		`{"former names":null}`, `{"rhythms":{}}`, `null`, `[`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		hub, device := awaitingKeys(), &tree.Context{Path: model.MustPath("/devices/a")}
		err := hub.ExpectRowKeys(device.Path, data)
		hub.adoptRowKeys(device)
		for key := range hub.notes.unsaved {
			if name := key[len(device.ID.String())+1:]; err != nil || !isKeyNote(name) {
				t.Errorf("%q has written the note %q: %v", data, name, err)
			}
		}

		var namer devices.Namer
		namer.Recall(&contextSink{hub: hub}, "ports", nil, nil)
		if one, other := namer.Segment("a b"), namer.Segment("a/b"); one == other {
			t.Errorf("with %q, two rows share the segment %q", data, one)
		}
	})
}
