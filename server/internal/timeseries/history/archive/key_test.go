package archive

import (
	"testing"
	"unsafe"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

func TestPackedKeysAreComplete(t *testing.T) {
	copied, received := keyOf(model.TypeBool), keyOf(model.TypeFloat64)
	copied.Via, received.Via = "peer", disk.ViaReceiver
	for _, key := range []Key{{}, keyOf(model.TypeString), copied, received} {
		if p := pack(key); p.unpack() != key || p.Type != key.Type || p.received != (key == received) {
			t.Errorf("%v was packed as %v", key, p.unpack())
		}
	}
	if erased := (series{}); erased.key.unpack() != (Key{}) {
		t.Error("the zero value is not the zero key")
	}
	if size := unsafe.Sizeof(series{}); size > 256 {
		t.Errorf("a series takes %d bytes", size)
	}
}
