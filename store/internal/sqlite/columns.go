package sqlite

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"

	"banyan/model"
	wire "banyan/proto"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/proto"
)

// NotNil converts nil, which would be stored as NULL, to an empty blob.
func NotNil(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// EncodeID returns a context ID's stored form.
func EncodeID(id model.ContextID) []byte {
	to := append(make([]byte, 0, 56), id.Node[:]...)
	to = binary.BigEndian.AppendUint64(to, id.Epoch.Ordinal)
	to = binary.BigEndian.AppendUint64(to, id.Epoch.Random)
	return binary.BigEndian.AppendUint64(to, id.Number)
}

// DecodeID reads what EncodeID wrote.
func DecodeID(b []byte) (model.ContextID, error) {
	if len(b) != 56 {
		return model.ContextID{}, model.Errorf(model.KindCorrupt, "an ID of %d bytes", len(b))
	}
	node, err := wire.ToNodeID(b[:32])
	return model.ContextID{
		Node:   node,
		Epoch:  model.Epoch{Ordinal: binary.BigEndian.Uint64(b[32:]), Random: binary.BigEndian.Uint64(b[40:])},
		Number: binary.BigEndian.Uint64(b[48:]),
	}, err
}

// EncodeValue returns a value's stored form.
func EncodeValue(v model.Value) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(wire.FromValue(v))
}

// DecodeValue reads what EncodeValue wrote.
func DecodeValue(encoded []byte) (model.Value, error) {
	var m modelv1.Value
	if err := proto.Unmarshal(encoded, &m); err != nil {
		return model.Value{}, model.Errorf(model.KindCorrupt, "a stored value that cannot be decoded: %w", err)
	}
	return wire.ToValue(&m)
}

// DecodeSchema reads a stored schema and checks it against its hash.
func DecodeSchema(hash, body []byte) (*model.Schema, error) {
	if sum := sha256.Sum256(body); string(sum[:]) != string(hash) {
		return nil, model.Errorf(model.KindCorrupt, "a stored schema does not have the hash %x", hash)
	}
	return wire.ToSchema(body)
}

// Castagnoli is the CRC polynomial that CPUs have an instruction for.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)
