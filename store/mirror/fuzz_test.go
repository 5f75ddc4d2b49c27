package mirror

import (
	"slices"
	"testing"

	"banyan/model"
	wire "banyan/proto"
	"banyan/tree"
)

func FuzzDecodeBody(f *testing.F) {
	samples := wire.Samples{Keys: make([]uint32, 50), Bits: make([]uint64, 50), Source: make([]model.Time, 50), Owner: make([]model.Time, 50)}
	f.Add(samples.Append(nil))
	f.Add(appendCompressed(nil, samples.Append(nil)))
	f.Fuzz(func(t *testing.T, body []byte) {
		var decoded, again wire.Samples
		if decodeBody(body, &decoded) != nil {
			return
		}
		plain := decoded.Append(nil)
		err := decodeBody(appendCompressed([]byte("row"), plain)[len("row"):], &again)
		if err != nil || len(again.Keys) != len(decoded.Keys) {
			t.Errorf("%d samples came back as %d: %v", len(decoded.Keys), len(again.Keys), err)
		}
	})
}

// FuzzRoutesAndSettings checks that the blobs of a mirrored context round-trip.
func FuzzRoutesAndSettings(f *testing.F) {
	schema := &model.Schema{Kind: "device", Settings: make([]model.Setting, 2)}
	hops, _ := encodeRoute(tree.Route{{Node: model.NodeID{7}, Name: "berlin"}})
	settings, _ := encodeSettings([]model.Value{{}, model.Int64(7)})
	f.Add(hops)
	f.Add(settings)

	f.Fuzz(func(t *testing.T, raw []byte) {
		if route, err := decodeRoute(raw); err == nil {
			encoded, _ := encodeRoute(route)
			if again, err := decodeRoute(encoded); err != nil || !slices.Equal(again, route) {
				t.Errorf("%v came back as %v: %v", route, again, err)
			}
		}
		if values, err := decodeSettings(raw, schema); err == nil && values != nil && len(values) != len(schema.Settings) {
			t.Errorf("%d values were decoded for %d settings", len(values), len(schema.Settings))
		}
	})
}
