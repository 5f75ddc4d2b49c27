package sqlbatch

/*
#include <stdint.h>
#include <string.h>

// The driver links SQLite, but its header is not on the include path.
int sqlite3_bind_int64(void*, int, long long);
int sqlite3_bind_text(void*, int, const char*, int, void(*)(void*));
int sqlite3_bind_blob(void*, int, const void*, int, void(*)(void*));
int sqlite3_bind_null(void*, int);
int sqlite3_bind_parameter_count(void*);
int sqlite3_clear_bindings(void*);
int sqlite3_step(void*);
int sqlite3_reset(void*);
int sqlite3_column_count(void*);
void *sqlite3_column_value(void*, int);
int sqlite3_value_type(void*);
long long sqlite3_value_int64(void*);
const void *sqlite3_value_blob(void*);
int sqlite3_value_bytes(void*);
void *sqlite3_db_handle(void*);
int sqlite3_extended_errcode(void*);
int sqlite3_system_errno(void*);
const char *sqlite3_errmsg(void*);

enum { OK = 0, NOMEM = 7, RANGE = 25, ROW = 100, DONE = 101 };
enum { INTEGER = 1, TEXT = 3, BLOB = 4 };

typedef struct { int64_t value; int32_t size, type; } cell;

// run binds without copying, so it unbinds before it returns to Go.
static int run(void *statement, const cell *cells, int count, const char *data) {
	int result = count == sqlite3_bind_parameter_count(statement) ? OK : RANGE;
	for (int i = 0; i < count && result == OK; i++) {
		const cell *c = &cells[i];
		const char *bytes = c->size ? data + c->value : "";
		switch (c->type) {
		case INTEGER: result = sqlite3_bind_int64(statement, i + 1, c->value); break;
		case TEXT:    result = sqlite3_bind_text(statement, i + 1, bytes, c->size, 0); break;
		case BLOB:    result = sqlite3_bind_blob(statement, i + 1, bytes, c->size, 0); break;
		default:      result = sqlite3_bind_null(statement, i + 1);
		}
	}
	if (result == OK) {
		result = sqlite3_step(statement);
		sqlite3_reset(statement);
	}
	sqlite3_clear_bindings(statement);
	return result;
}

// If needs is positive, the current row does not fit into data, and takes at least so many bytes.
typedef struct { int result, rows; size_t used, needs; } fetched;

// fetch copies rows until it has enough rows or bytes. If pending is set, it begins with the
// current one.
static fetched fetch(void *statement, int pending, cell *cells, int rows, char *data, size_t used, size_t capacity, size_t enough) {
	fetched f = {ROW, 0, used, 0};
	int columns = sqlite3_column_count(statement);
	for (; f.rows < rows && used < enough; f.rows++, f.used = used, pending = 0) {
		if (!pending && (f.result = sqlite3_step(statement)) != ROW) break;

		for (int i = 0; i < columns; i++, cells++) {
			void *value = sqlite3_column_value(statement, i);
			*cells = (cell){0, 0, sqlite3_value_type(value)};
			if (cells->type == INTEGER) cells->value = sqlite3_value_int64(value);
			if (cells->type != TEXT && cells->type != BLOB) continue;

			const void *bytes = sqlite3_value_blob(value);
			size_t size = sqlite3_value_bytes(value);
			if (!size) continue;
			if (!bytes) f.result = NOMEM;
			if (size > capacity - used) f.needs = used + size - f.used;
			if (!bytes || f.needs) return f;

			memcpy(data + used, bytes, size);
			cells->value = used;
			cells->size = size;
			used += size;
		}
	}
	return f;
}
*/
import "C"

import (
	"database/sql/driver"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"github.com/mattn/go-sqlite3"
)

// Statement is a prepared statement. Its connection must not be used by another goroutine during a
// call; sql.Conn.Raw ensures that.
type Statement struct {
	prepared driver.Stmt
	handle   unsafe.Pointer // sqlite3_stmt
}

// Prepare prepares one statement on a connection that sql.Conn.Raw has supplied.
func Prepare(conn any, query string) (*Statement, error) {
	sqlite, is := conn.(*sqlite3.SQLiteConn)
	if !is {
		return nil, fmt.Errorf("%T is not a connection to SQLite", conn)
	}
	prepared, err := sqlite.Prepare(query)
	if err != nil {
		return nil, err
	}

	// The driver does not export the handle. A version that stores it elsewhere fails every test.
	field := reflect.ValueOf(prepared).Elem().FieldByName("s")
	if field.Kind() != reflect.Pointer || !strings.HasSuffix(field.Type().String(), "sqlite3_stmt") || field.IsNil() {
		return nil, errors.Join(errors.New("the SQLite driver has no handle for the statement"), prepared.Close())
	}
	return &Statement{prepared, field.UnsafePointer()}, nil
}

// Close frees the statement, and so ends a query.
func (s *Statement) Close() error {
	C.sqlite3_reset(s.handle) // or closing would repeat the last error
	s.handle = nil
	return s.prepared.Close()
}

// Exec runs a statement that returns no rows, with one value for each parameter.
func (s *Statement) Exec(v *Values) error {
	if result := C.run(s.handle, cellsOf(v.cells), C.int(len(v.cells)), bytesOf(v.data)); result != C.DONE {
		return s.failure(result)
	}
	return nil
}

// Start begins a query, or begins it again, with these parameters.
func (s *Statement) Start(parameters ...int64) error {
	C.sqlite3_reset(s.handle) // Fetch has reported its error
	for i, value := range parameters {
		if result := C.sqlite3_bind_int64(s.handle, C.int(i+1), C.longlong(value)); result != C.OK {
			return s.failure(result)
		}
	}
	return nil
}

// Fetch appends the next rows of a query: at most the given number, and none once the list has the
// given size in bytes. It reports whether more may follow; if not, only Start or Close may come
// next. Rows that precede an error are appended too.
func (s *Statement) Fetch(v *Values, rows, size int) (more bool, err error) {
	columns := int(C.sqlite3_column_count(s.handle))
	v.cells = slices.Grow(v.cells, rows*columns)
	for pending := C.int(0); ; pending = 1 {
		f := C.fetch(s.handle, pending, cellsOf(v.cells[len(v.cells):]), C.int(rows),
			bytesOf(v.data), C.size_t(len(v.data)), C.size_t(cap(v.data)), C.size_t(size))
		v.cells = v.cells[:len(v.cells)+int(f.rows)*columns]
		v.data = v.data[:f.used]
		switch {
		case f.result == C.DONE:
			return false, nil
		case f.result != C.ROW:
			return false, s.failure(f.result)
		case f.needs == 0:
			return true, nil
		}

		rows -= int(f.rows)
		v.data = slices.Grow(v.data, max(int(f.needs), len(v.data), 4<<10))
	}
}

func cellsOf(cells []cell) *C.cell { return (*C.cell)(unsafe.Pointer(unsafe.SliceData(cells))) }

func bytesOf(data []byte) *C.char { return (*C.char)(unsafe.Pointer(unsafe.SliceData(data))) }

// failure returns an error that wraps the one that the driver would return.
func (s *Statement) failure(result C.int) error {
	db := C.sqlite3_db_handle(s.handle)
	e := sqlite3.Error{Code: sqlite3.ErrNo(result & 0xff), ExtendedCode: sqlite3.ErrNoExtended(result)}
	extended := C.sqlite3_extended_errcode(db)
	if extended&0xff != result&0xff { // the result is not SQLite's own
		return e
	}

	e.ExtendedCode = sqlite3.ErrNoExtended(extended)
	if e.Code == sqlite3.ErrIoErr || e.Code == sqlite3.ErrCantOpen {
		e.SystemErrno = syscall.Errno(C.sqlite3_system_errno(db))
	}
	if detail := C.GoString(C.sqlite3_errmsg(db)); detail != e.Code.Error() {
		return fmt.Errorf("%w: %s", e, detail)
	}
	return e
}
