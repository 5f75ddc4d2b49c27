package pki

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// The files in a node's directory that this package owns.
const (
	RootFile   = "root.pem"   // the root's private key and certificate, mode 0600
	CAFile     = "ca.pem"     // the root certificate, for `curl --cacert`; recreated from RootFile if lost
	APIFile    = "api.pem"    // the API listener's key and certificate, mode 0600; recreated if lost
	SecretFile = "secret.key" // the key that encrypts secrets at rest, mode 0600
)

const (
	maxPEMBytes       = 64 << 10
	groupAndOtherBits = 0o077 // permission bits forbidden on a private key
)

// replaceFile atomically writes data to path: after a crash, the file has the old content or the
// new.
func replaceFile(path string, data []byte, mode fs.FileMode) error {
	return writeFailed(path, atomicfile.Replace(path, data, mode))
}

// createFile is like replaceFile, but fails if the file exists, even when two processes race.
func createFile(path string, data []byte, mode fs.FileMode) error {
	return writeFailed(path, atomicfile.Create(path, data, mode))
}

func writeFailed(path string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return &model.Error{Kind: model.KindExists, Op: "create", Detail: path + " already exists", Err: err,
			Remedy: "a node's keys are generated only once; choose another directory, or start the node in this one"}
	}
	return model.Errorf(model.KindInternal, "cannot write %s: %w", path, err)
}

// readFile reads a regular file of at most maxPEMBytes. It refuses a file that has any of the
// forbidden permission bits, because a key that others can read or change proves nothing.
func readFile(path string, forbidden fs.FileMode) ([]byte, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &model.Error{Kind: model.KindNotFound, Op: "read", Detail: path + " does not exist", Err: err,
			Remedy: "restore it from a backup of this node, or check that the directory is the right one"}
	}
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot read %s: %w", path, err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot read %s: %w", path, err)
	}
	if !info.Mode().IsRegular() {
		return nil, model.Errorf(model.KindInvalid, "%s is not a file", path)
	}
	if mode := info.Mode().Perm(); mode&forbidden != 0 {
		return nil, &model.Error{Kind: model.KindInvalid, Op: "read",
			Detail: fmt.Sprintf("other users have access to %s (its mode is %04o), and it holds a private key", path, mode),
			Remedy: fmt.Sprintf("chmod %04o %s; if others may have read it, replace the key", mode&^forbidden, path)}
	}
	data, err := io.ReadAll(io.LimitReader(f, maxPEMBytes+1))
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot read %s: %w", path, err)
	}
	if len(data) > maxPEMBytes {
		return nil, model.Errorf(model.KindInvalid, "%s has more than %d bytes", path, maxPEMBytes)
	}
	return data, nil
}
