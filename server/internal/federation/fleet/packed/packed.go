// Package packed encodes the records of staged assignments as compressed JSON, so that a list of
// thousands of sites or devices fits in one record. It does not store them.
package packed

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
)

// Encode gives equal bytes for equal values. v must be one that JSON can encode.
func Encode(v any) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_ = json.NewEncoder(w).Encode(v) // a buffer never fails
	_ = w.Close()
	return out.Bytes()
}

// Decode reverses Encode.
func Decode(encoded []byte, into any) error {
	r, err := gzip.NewReader(bytes.NewReader(encoded))
	if err != nil {
		return err
	}
	return json.NewDecoder(r).Decode(into)
}
