package recent

import (
	"encoding/binary"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"

	"github.com/klauspost/compress/zstd"
)

const (
	// minPackedSize is the size from which a log is saved as compressed columns, which saves two
	// fifths. Compressing its records unchanged would save only an eighth.
	minPackedSize = 8 << 10
	// maxUnpacked bounds the columns of a log.
	maxUnpacked = 256 << 20
)

func newPacker() (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(128<<10), zstd.WithAllLitEntropyCompression(true))
}

// setPoints stores all points of a log.
func (s *storedLog) setPoints(l *log, packer *zstd.Encoder) {
	s.Data = l.data
	if len(l.data) < minPackedSize {
		return
	}

	columns := make([]byte, 0, len(l.data))
	for i, points := range l.decode() {
		column := codec.EncodePoints(l.schema.Variables[i].Type, points)
		columns = append(binary.AppendUvarint(columns, uint64(len(column))), column...)
	}
	if len(columns) <= maxUnpacked {
		s.Data = nil
		s.Columns = packer.EncodeAll(columns, nil)
	}
}

// points returns the points of each variable.
func (s *storedLog) points(variables []storedVariable) ([][]archive.Point, error) {
	if len(s.Columns) == 0 {
		l := &log{schema: &model.Schema{Variables: make([]model.Variable, len(variables))}, last: make([]lastPoint, len(variables)), data: s.Data}
		for i := range variables {
			l.schema.Variables[i].Type = variables[i].Type
		}
		return l.decode(), nil
	}

	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxUnpacked))
	if err != nil {
		return nil, err
	}
	defer unpacker.Close()

	columns, err := unpacker.DecodeAll(s.Columns, nil)
	if err != nil {
		return nil, err
	}
	return decodeColumns(columns, variables)
}

func decodeColumns(columns []byte, variables []storedVariable) (all [][]archive.Point, err error) {
	in := codec.Input{Data: columns}
	all = make([][]archive.Point, len(variables))
	for i, v := range variables {
		if all[i], err = codec.DecodePoints(v.Type, in.Bytes(), len(columns)); err != nil {
			return nil, err
		}
	}
	return all, in.End()
}
