package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
	"banyan/model"
)

// Shelf stores other nodes' encrypted backups as DIR/NODEID/NUMBER-SHA256.banyan. The highest
// number arrived last and counts as the newest, whatever the clocks say. It is safe for concurrent
// use, and receives one backup of each node at a time.
type Shelf struct {
	dir  string
	keep int

	mu        sync.Mutex // guards receiving
	receiving map[model.NodeID]bool
}

// NewShelf keeps the newest keep backups of each node in dir, which is created when needed.
func NewShelf(dir string, keep int) *Shelf {
	return &Shelf{dir: dir, keep: max(1, keep), receiving: map[model.NodeID]bool{}}
}

// Kept is a stored backup.
type Kept struct {
	Header
	Sum  Sum
	Size int64
	Came model.Time // arrival time, by this node's clock

	file   string
	number uint64
}

const (
	storedSuffix = ".banyan"
	partSuffix   = ".part"
)

// Newest returns the last backup received from a node, or the zero Kept.
func (s *Shelf) Newest(node model.NodeID) (Kept, error) {
	list, _, err := s.list(node)
	if errors.Is(err, fs.ErrNotExist) {
		return Kept{}, nil
	}
	if err != nil || len(list) == 0 {
		return Kept{}, err
	}
	return list[len(list)-1], nil
}

// list returns a node's readable backups, the newest last, and the highest number in use.
func (s *Shelf) list(node model.NodeID) (list []Kept, last uint64, err error) {
	dir := filepath.Join(s.dir, node.String())
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, 0, err
	}
	for _, e := range entries {
		number, sum, ok := splitName(e.Name())
		if !ok {
			continue
		}
		last = max(last, number)
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		k := Kept{Sum: sum, Size: info.Size(), Came: model.TimeOf(info.ModTime()), file: filepath.Join(dir, e.Name()), number: number}
		if k.Header, err = ReadHeader(k.file); err == nil && k.Node == node {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, func(a, b Kept) int { return compare(a.number, b.number) })
	return list, last, nil
}

func compare(a, b uint64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// splitName reads NUMBER-SHA256.banyan.
func splitName(name string) (number uint64, sum Sum, ok bool) {
	text, hasSuffix := strings.CutSuffix(name, storedSuffix)
	first, second, _ := strings.Cut(text, "-")
	number, err := strconv.ParseUint(first, 10, 64)
	return number, sum, hasSuffix && err == nil && sum.UnmarshalText([]byte(second)) == nil
}

// Open opens a backup for reading.
func (s *Shelf) Open(k Kept) (io.ReadCloser, error) { return openFile(k.file) }

// Incoming is a backup that is being received. Write the bytes from Offset on, then call Finish.
// Stop instead keeps the partial file for another attempt.
type Incoming struct {
	shelf  *Shelf
	node   model.NodeID
	offer  Offer
	file   *os.File
	sum    hash.Hash
	offset int64
}

// Offer describes a backup that a node wants stored.
type Offer struct {
	Size int64
	Sum  Sum
}

// Take starts or resumes receiving a node's backup. It refuses one of more than maxBytes.
func (s *Shelf) Take(node model.NodeID, offer Offer, maxBytes int64) (*Incoming, error) {
	if offer.Size <= 0 || offer.Size > maxBytes {
		return nil, &model.Error{
			Kind: model.KindExhausted, Detail: fmt.Sprintf("the backup has %d bytes, %d are kept for this node at most", offer.Size, maxBytes),
			Remedy: "on the node that stores the backups, increase the link's setting keep_backups",
		}
	}
	if err := atomicfile.MakeDirs(s.dir, 0o700); err != nil {
		return nil, RoomError(&model.Error{Kind: model.KindInternal, Err: err}, "keep a backup", err)
	}

	if err := s.checkFreeSpace(offer.Size); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.receiving[node] {
		return nil, model.Errorf(model.KindConflict, "a backup of this node is already being received")
	}
	i := &Incoming{shelf: s, node: node, offer: offer, sum: sha256.New()}
	if err := i.begin(); err != nil {
		return nil, RoomError(&model.Error{Kind: model.KindInternal, Err: err}, "keep a backup", err)
	}
	s.receiving[node] = true
	return i, nil
}

// reserve is the least free disk space that other nodes' backups must leave for this node, in bytes.
const reserve = 32 << 20

// checkFreeSpace refuses a write that would use that reserve, or the disk's own reserve.
func (s *Shelf) checkFreeSpace(size int64) error {
	if disk := diskspace.Of(s.dir); disk.Size > 0 && disk.Free < size+max(reserve, diskspace.ForEvents(disk)) {
		return &model.Error{
			Kind: model.KindExhausted, Detail: fmt.Sprintf("the node that stores the backups has only %d bytes of free disk space", disk.Free), Remedy: "free some disk space on that node",
		}
	}
	return nil
}

// begin opens or resumes the partial file, and removes those of other backups.
func (i *Incoming) begin() error {
	dir := filepath.Join(i.shelf.dir, i.node.String())
	if err := atomicfile.MakeDirs(dir, 0o700); err != nil {
		return err
	}
	name := filepath.Join(dir, i.offer.Sum.String()+partSuffix)
	begun, _ := filepath.Glob(filepath.Join(dir, "*"+partSuffix)) // the pattern is valid
	for _, other := range begun {
		if other != name {
			if err := os.Remove(other); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}

	var err error
	if i.file, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	i.offset, err = io.Copy(i.sum, io.LimitReader(i.file, i.offer.Size))
	if err == nil {
		_, err = i.file.Seek(i.offset, io.SeekStart)
	}
	if err != nil {
		return errors.Join(err, i.file.Close())
	}
	return nil
}

// Offset is the number of bytes received so far.
func (i *Incoming) Offset() int64 { return i.offset }

// Write appends the next bytes.
func (i *Incoming) Write(b []byte) (int, error) {
	if int64(len(b)) > i.offer.Size-i.offset {
		return 0, model.Errorf(model.KindInvalid, "the backup is larger than its announced size")
	}
	if err := i.shelf.checkFreeSpace(int64(len(b))); err != nil { // other nodes send at the same time
		return 0, err
	}
	n, err := i.file.Write(b)
	i.sum.Write(b[:n])
	i.offset += int64(n)
	if err != nil {
		err = RoomError(&model.Error{Kind: model.KindInternal, Err: err}, "keep a backup", err)
	}
	return n, err
}

// Stop ends the transfer, and keeps the partial file for another attempt.
func (i *Incoming) Stop() { _ = i.end() }

func (i *Incoming) end() error {
	i.shelf.mu.Lock()
	delete(i.shelf.receiving, i.node)
	i.shelf.mu.Unlock()
	return i.file.Close()
}

// Finish stores the backup if it is complete and belongs to its sender, and deletes the oldest
// ones.
func (i *Incoming) Finish() (Kept, error) {
	stored, err := i.finish()
	if err != nil {
		_ = os.Remove(i.file.Name()) // the next attempt starts over
	}
	return stored, errors.Join(err, i.end())
}

func (i *Incoming) finish() (Kept, error) {
	if i.offset != i.offer.Size || Sum(i.sum.Sum(nil)) != i.offer.Sum {
		return Kept{}, model.Errorf(model.KindCorrupt, "the received backup does not match its announced size or checksum")
	}
	if err := atomicfile.Sync(i.file); err != nil {
		return Kept{}, err
	}
	header, err := ReadHeader(i.file.Name())
	if err != nil {
		return Kept{}, err
	}

	if header.Node != i.node {
		return Kept{}, model.Errorf(model.KindDenied, "the backup belongs to another node, %s", header.Node.Short())
	}
	before, last, err := i.shelf.list(i.node)
	if err != nil {
		return Kept{}, err // its number must exceed those of the others
	}
	dir := filepath.Dir(i.file.Name())
	stored := Kept{Header: header, Sum: i.offer.Sum, Size: i.offset, number: last + 1}
	stored.file = filepath.Join(dir, fmt.Sprintf("%d-%s%s", stored.number, stored.Sum, storedSuffix))
	if err := os.Rename(i.file.Name(), stored.file); err != nil {
		return Kept{}, err
	}

	if err := atomicfile.SyncDir(dir); err != nil {
		return Kept{}, err
	}
	if info, err := os.Stat(stored.file); err == nil {
		stored.Came = model.TimeOf(info.ModTime())
	}
	if last := len(before) - 1; last >= 0 && rolledBack(&before[last].Header, &header) {
		_ = os.Rename(before[last].file, filepath.Join(dir, beforeRollback)) // otherwise it expires like the others
		before = before[:last]
	}
	for len(before) > i.shelf.keep-1 {
		_ = os.Remove(before[0].file) // a leftover is harmless, and is removed next time
		before = before[1:]
	}
	return stored, nil
}

// beforeRollback is the last backup that a node sent before it last went back to an older state. It
// may have the only copy of later settings, so newer backups do not displace it.
const beforeRollback = "before-rollback" + storedSuffix

// rolledBack reports whether a node's next backup is known to lack revisions of the one before.
func rolledBack(before, next *Header) bool {
	was, is := before.Revision, next.Revision
	otherBranch := is.Epoch != was.Epoch && is.Epoch.Ordinal <= was.Epoch.Ordinal
	return otherBranch || is.Number < was.Number
}

// Drop deletes all backups of a node.
func (s *Shelf) Drop(node model.NodeID) error {
	return os.RemoveAll(filepath.Join(s.dir, node.String()))
}
