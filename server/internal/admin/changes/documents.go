package changes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/store"
)

const (
	logSpace    = "changes"
	secretSpace = store.ReplacedSpacePrefix + "secrets"

	partBytes = store.MaxRecordBytes
)

// documentStore stores documents of any size as records, in the order of their numbers. A large document
// is split into parts.
type documentStore struct {
	store *store.Store
	space string
}

// slot is where a document is stored. Its time is in the key, so that a reader can skip a document
// without decoding it.
type slot struct {
	number uint64 // of the commit's last entry
	time   model.Time
}

func (at slot) key(part int) string {
	return fmt.Sprintf("%010x-%x-%02x", at.number, uint64(at.time), part)
}

func parseKey(key string) (at slot, part uint64, err error) {
	number, rest, _ := strings.Cut(key, "-")
	time, last, _ := strings.Cut(rest, "-")

	var nanoseconds uint64
	var errs [3]error
	at.number, errs[0] = strconv.ParseUint(number, 16, 64)
	nanoseconds, errs[1] = strconv.ParseUint(time, 16, 64)
	part, errs[2] = strconv.ParseUint(last, 16, 8)
	at.time = model.Time(nanoseconds)
	if errors.Join(errs[:]...) != nil {
		return at, 0, model.Errorf(model.KindCorrupt, "the key %.60q of a stored change is damaged", key)
	}
	return at, part, nil
}

// put returns the changes that store a document.
func (s documentStore) put(at slot, document []byte) (changes []store.Change) {
	for part := range slices.Chunk(document, partBytes) {
		changes = append(changes, store.PutRecord{Space: s.space, Key: at.key(len(changes)), Value: part})
	}
	return changes
}

// delete returns the changes that delete a document of a size.
func (s documentStore) delete(at slot, size int) (changes []store.Change) {
	for part := 0; part*partBytes < size; part++ {
		changes = append(changes, store.DeleteRecord{Space: s.space, Key: at.key(part)})
	}
	return changes
}

// errStopVisit ends a visit without an error.
var errStopVisit = errors.New("enough")

// newestFirst visits the documents. A document is valid only during its call of visit, which must not
// read the store.
func (s documentStore) newestFirst(ctx context.Context, visit func(at slot, document []byte) error) error {
	var rest []byte // the later parts of a document
	err := s.store.RecordsBackward(ctx, s.space, "", func(key string, value []byte) error {
		at, part, err := parseKey(key)
		if err != nil {
			return err
		}
		if part > 0 || rest != nil {
			value = slices.Concat(value, rest)
		}
		if part > 0 {
			rest = value
			return nil
		}
		rest = nil
		return visit(at, value)
	})
	if errors.Is(err, errStopVisit) {
		return nil
	}
	return err
}

// oldestFirst visits each record's key, slot and size.
func (s documentStore) oldestFirst(ctx context.Context, visit func(key string, at slot, size int) error) error {
	err := s.store.Records(ctx, s.space, "", func(key string, value []byte) error {
		at, _, err := parseKey(key)
		if err != nil {
			return err
		}
		return visit(key, at, len(value))
	})
	if errors.Is(err, errStopVisit) {
		return nil
	}
	return err
}

// sizeOf estimates the space that records take, with their keys in the table and in its index.
func sizeOf(records, bytes int) int64 {
	const overhead = 100
	return int64(records*overhead + bytes)
}
