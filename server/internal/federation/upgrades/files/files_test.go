package files

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/release"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func newStore(t *testing.T) *Store {
	return &Store{Dir: t.TempDir(), Needed: func(string) bool { return false }}
}

func add(t *testing.T, s *Store, size int) release.Digest {
	content := bytes.Repeat([]byte("0123456"), size)[:size]
	d := release.Digest{Size: int64(size), SHA256: fmt.Sprintf("%x", sha256.Sum256(content))}
	if _, err := s.Receive(d, 0, content); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestASlowLinkCarriesAFileOnceAndStaysResponsive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const bytesPerSecond = 32_000
		from, to := newStore(t), newStore(t)
		d := add(t, from, 2<<20)

		var sent, calls, largest int
		for !to.Has(d) && calls < 10_000 {
			_, _ = from.Send(d, func(offset int64, chunk []byte) (int64, error) {
				time.Sleep(300*time.Millisecond + time.Duration(len(chunk))*time.Second/bytesPerSecond)
				sent, largest = sent+len(chunk), max(largest, len(chunk))
				has, err := to.Receive(d, offset, chunk)
				calls++
				if calls%50 == 0 {
					return 0, io.EOF // the answer is lost
				}
				return has, err
			})
		}
		if sent != 2<<20 || largest > bytesPerSecond/2 || largest < bytesPerSecond/4 {
			t.Errorf("%d bytes were sent, up to %d at once", sent, largest)
		}
	})
}

func TestAChangedByteIsStoredNowhere(t *testing.T) {
	from, to := newStore(t), newStore(t)
	d := add(t, from, 3)
	if err := os.WriteFile(from.Path(d), []byte("01x"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := from.Send(d, func(offset int64, chunk []byte) (int64, error) { return to.Receive(d, offset, chunk) })
	if left, _ := os.ReadDir(to.Dir); model.KindOf(err) != model.KindCorrupt || from.Has(d) || len(left) > 0 {
		t.Error(err, left)
	}
}

func TestTheStoreIsBounded(t *testing.T) {
	s := newStore(t)
	needed := add(t, s, 100)
	s.Needed = func(sum string) bool { return sum == needed.SHA256 }
	for size := range 20 {
		add(t, s, size+1)
	}
	if left, _ := os.ReadDir(s.Dir); len(left) != maxFiles+1 || !s.Has(needed) {
		t.Error(left)
	}
}

func TestADownloadLeavesTheReserveOfALargeDisk(t *testing.T) {
	needs.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=16g"); err != nil { // it stays empty
		t.Fatal(err)
	}
	defer func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }()

	if err := CheckSpace(dir, 15<<30); err != nil {
		t.Error(err)
	}
	if err := CheckSpace(dir, 15<<30+1); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("into the reserve: %v", err)
	}
}
