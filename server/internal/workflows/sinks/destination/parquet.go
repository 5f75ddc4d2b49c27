package destination

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/sandbox"
	"banyan/model"

	"github.com/parquet-go/parquet-go"
)

// rowGroupBytes bounds the memory of a writer, which holds a row group until it is complete.
const rowGroupBytes = 32 << 20

// Files is where Parquet files go.
type Files struct {
	Directory string
	Name      string // begins the name of each file
	Owner     string // unique among the writers to the directory; marks its unfinished files
	Now       func() time.Time
	// Writable returns an error while the disk should not be written to.
	Writable func() error
}

// Parquet writes a file for each Flush that has records. A file gets its name only when it is
// complete and on disk, and is never changed afterwards.
func Parquet(files Files) (Destination, error) {
	if !filepath.IsAbs(files.Directory) {
		return nil, invalid.Setting("directory", "write it like /srv/banyan-export", "expected an absolute path")
	}
	return &files, nil
}

// Open removes what a crash left unfinished. It does not create the directory, which may be the
// mount point of a disk that is missing.
func (f *Files) Open(_ context.Context, layout *Layout) (Writer, error) {
	entries, err := os.ReadDir(f.Directory)
	if err != nil {
		return nil, err
	}
	owner := sha256.Sum256([]byte(f.Owner))
	w := &parquetWriter{Files: f, schema: parquetSchema(*layout), prefix: fmt.Sprintf(".%x-", owner[:8])}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), w.prefix) && strings.HasSuffix(entry.Name(), ".tmp") {
			if err := os.Remove(filepath.Join(f.Directory, entry.Name())); err != nil {
				return nil, err
			}
		}
	}
	// An empty file shows at once whether the directory can be written to.
	err = w.begin()
	w.Close()
	return w, err
}

// orderedGroup has its columns in the order of a layout; parquet.Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func parquetSchema(layout Layout) *parquet.Schema {
	nodes := [...]parquet.Node{
		Text: parquet.String(), JSON: parquet.JSON(), Time: parquet.Timestamp(parquet.Microsecond),
		Integer: parquet.Int(64), Float: parquet.Leaf(parquet.DoubleType), Bytes: parquet.Leaf(parquet.ByteArrayType),
	}
	group, order := parquet.Group{}, map[string]int{}
	for i, c := range layout {
		group[c.Name] = parquet.Optional(nodes[c.Type])
		order[c.Name] = i
	}
	fields := group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int { return order[a.Name()] - order[b.Name()] })
	return parquet.NewSchema("record", orderedGroup{group, fields})
}

func parquetValue(v model.Value) parquet.Value {
	switch v.Type() {
	case model.TypeString:
		return parquet.ByteArrayValue([]byte(v.Text()))
	case model.TypeBytes:
		return parquet.ByteArrayValue(v.Bytes())
	case model.TypeTime:
		return parquet.Int64Value(int64(v.Time()) / 1000)
	case model.TypeInt64:
		return parquet.Int64Value(v.Int64())
	}
	return parquet.DoubleValue(v.Float64())
}

type parquetWriter struct {
	*Files
	schema *parquet.Schema
	prefix string

	file     *os.File // nil between files
	rows     *parquet.GenericWriter[any]
	buffered int   // bytes in the row group
	failed   error // the error of a write, which also invalidates the earlier writes to the file
}

func (w *parquetWriter) begin() (err error) {
	if w.file, err = os.CreateTemp(w.Directory, w.prefix+"*.tmp"); err != nil {
		return sandbox.Explain(w.Directory, err)
	}
	w.rows = parquet.NewGenericWriter[any](w.file, w.schema, parquet.Compression(&parquet.Zstd))
	w.buffered = 0
	return w.file.Chmod(0o640)
}

func (w *parquetWriter) Write(_ context.Context, records []Record) (Outcome, error) {
	if err := w.Writable(); err != nil {
		return Outcome{}, err
	}
	w.failed = w.append(records)
	return Outcome{}, w.failed
}

func (w *parquetWriter) append(records []Record) error {
	if w.file == nil {
		if err := w.begin(); err != nil {
			return err
		}
	}
	rows := make([]parquet.Row, len(records))
	for i, r := range records {
		rows[i] = make(parquet.Row, len(r.Values))
		for column, v := range r.Values {
			if v.IsNone() {
				rows[i][column] = parquet.NullValue().Level(0, 0, column)
			} else {
				rows[i][column] = parquetValue(v).Level(0, 1, column)
			}
			w.buffered += v.Size()
		}
	}
	if _, err := w.rows.WriteRows(rows); err != nil || w.buffered < rowGroupBytes {
		return err
	}
	w.buffered = 0
	return w.rows.Flush()
}

func (w *parquetWriter) Flush() error {
	if w.file == nil || w.failed != nil {
		return w.failed
	}
	if err := w.rows.Close(); err != nil {
		return fmt.Errorf("writing to %s: %w", w.Directory, err)
	}
	if err := errors.Join(atomicfile.Sync(w.file), w.file.Close()); err != nil {
		return err
	}
	name := w.Name + "-" + w.Now().UTC().Format("20060102T150405.000000000Z") + ".parquet"
	if err := os.Rename(w.file.Name(), filepath.Join(w.Directory, name)); err != nil {
		return err
	}
	w.file, w.rows = nil, nil
	return atomicfile.SyncDir(w.Directory)
}

// Close discards an unfinished file. If that fails, the next Open does it.
func (w *parquetWriter) Close() {
	if w.file != nil {
		_ = w.file.Close()
		_ = os.Remove(w.file.Name())
		w.file, w.rows = nil, nil
	}
}
