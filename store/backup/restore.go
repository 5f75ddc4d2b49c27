package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/pki"
	"banyan/store"
)

// Restoring holds the options of Restore.
type Restoring struct {
	// Dir must not exist, or contain only hidden files.
	Dir string
	Key Key
	// API and Links are new listen addresses, HOST:PORT. Empty keeps those of the backup.
	API, Links string
	// Hosts are added to /system:api_hosts at the first start, so that the API's certificate has them.
	Hosts []string
	// Holder is the ID of the peer from which the backup was fetched, if any. A link that dials it
	// gains HolderAddresses at the first start.
	Holder          string
	HolderAddresses []string
	// Prepare, if not nil, may add files to the node's directory before that gets its name, or refuse the restore.
	Prepare func(ctx context.Context, dir string, done *Restored) error

	Now  func() model.Time
	Tell Tell
}

// Restored describes a restored node.
type Restored struct {
	Manifest
	Restore store.Restore
	Config  string // the configuration file
}

// Restore restores a node from a backup. It verifies the whole backup before writing, and the files
// again afterwards. Nothing appears in the directory until all is complete, and an error leaves
// nothing behind.
func Restore(ctx context.Context, file string, r Restoring) (Restored, error) {
	dir, err := filepath.Abs(r.Dir)
	if err != nil {
		return Restored{}, err
	}
	if err := CheckHosts(r.Hosts); err != nil {
		return Restored{}, err
	}
	exists, err := checkEmpty(dir)
	if err != nil {
		return Restored{}, err
	}

	if _, err := readBackup(ctx, file, r.Key, "checking", r.Tell, discard); err != nil {
		return Restored{}, err
	}
	staging := stagingDir(dir, exists)
	if err := atomicfile.MakeDirs(filepath.Dir(staging), 0o755); err != nil {
		return Restored{}, cannotWrite(dir, err)
	}
	if err := os.Mkdir(staging, 0o700); err != nil {
		return Restored{}, cannotWrite(dir, err)
	}

	result, err := r.stage(ctx, file, staging)
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		err = moveIntoPlace(staging, dir, exists)
	}
	if err != nil {
		_ = os.RemoveAll(staging)
		return Restored{}, cannotWrite(dir, err)
	}
	result.Config = filepath.Join(r.Dir, partConfig)
	return result, nil
}

// CheckHosts validates Restoring.Hosts.
func CheckHosts(hosts []string) error {
	const limit = 32 // half of what a certificate takes, which leaves room for the former names
	if len(hosts) > limit {
		return model.Errorf(model.KindInvalid, "%d host names were given, at most %d are allowed", len(hosts), limit)
	}
	for _, host := range hosts {
		if err := pki.CheckHost(host); err != nil {
			return err
		}
	}
	return nil
}

// CheckBare refuses a directory that is not empty enough for a restore.
func CheckBare(dir string) error {
	dir, err := filepath.Abs(dir)
	if err == nil {
		_, err = checkEmpty(dir)
	}
	return err
}

// checkEmpty refuses a directory that is not empty, and reports whether it exists. Hidden files are
// allowed, because a service's data directory is often its home directory.
func checkEmpty(dir string) (exists bool, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, &model.Error{Kind: model.KindInvalid, Op: "restore to " + dir, Err: err, Remedy: "choose another directory"}
	}
	names := map[string]bool{}
	other := ""
	for _, e := range entries {
		names[e.Name()] = true
		if !strings.HasPrefix(e.Name(), ".") && e.Name() != "lost+found" { // the directory may be a mount point
			other = e.Name()
		}
	}

	refused := &model.Error{Kind: model.KindExists, Op: "restore to " + dir, Remedy: "choose another directory"}
	switch {
	case names[partRoot], names[partDatabase] && !names[stagingName]:
		refused.Detail = "a node is there already"
		refused.Remedy += "; to replace that node, stop it and move its directory away"
	case names[stagingName]: // the root key is moved last, so this is not yet a node
		refused.Detail = "a restore is under way there, or was cut off"
		refused.Remedy = "if none is under way, remove " + filepath.Join(dir, stagingName) + ", which has the keys of a node in it, and what else is there of that node"
	case other != "":
		refused.Detail = "the directory is not empty: " + other + " is in it"
	default:
		return true, nil
	}
	return true, refused
}

// stagingName is the staging directory inside a target directory that already exists.
const stagingName = ".restoring"

// stagingDir returns the staging directory. It is beside the target, so that one rename completes the
// restore, or inside an existing target, which may be a separate file system.
func stagingDir(dir string, exists bool) string {
	if exists {
		return filepath.Join(dir, stagingName)
	}
	return filepath.Join(filepath.Dir(dir), "."+filepath.Base(dir)+stagingName)
}

func cannotWrite(dir string, err error) error {
	var known *model.Error
	if !errors.As(err, &known) {
		known = &model.Error{Kind: model.KindOf(err), Err: err}
		if errors.Is(err, fs.ErrExist) {
			known.Kind = model.KindExists
			known.Remedy = "if no other restore is under way there, remove what one left that was cut off: it has the keys of a node in it"
		}
	}
	return RoomError(known, "restore to "+dir, err)
}

// stage extracts and prepares a node in the staging directory.
func (r *Restoring) stage(ctx context.Context, file, staging string) (Restored, error) {
	header, err := ReadHeader(file)
	if err != nil {
		return Restored{}, err
	}
	if err := diskspace.Check(filepath.Dir(staging), header.Bytes, diskspace.ForEvents); err != nil {
		return Restored{}, err
	}
	m, err := readBackup(ctx, file, r.Key, "writing", r.Tell, func(p Part, from io.Reader) error { return extract(staging, p, from) })
	if err != nil {
		return Restored{}, err
	}

	if err := inspect(ctx, staging, &m); err != nil {
		return Restored{}, err
	}
	done := Restored{Manifest: m, Restore: store.Restore{Time: r.Now(), Backup: m.Made, After: m.Chain.Last().Epoch}}
	done.Restore.Hosts = strings.Join(r.Hosts, ",")
	done.Restore.Holder = r.Holder
	done.Restore.HolderAddresses = strings.Join(r.HolderAddresses, ",")
	_, _ = rand.Read(done.Restore.ID[:]) // it never fails
	if err := store.MarkRestored(ctx, filepath.Join(staging, partDatabase), done.Restore); err != nil {
		return Restored{}, err
	}

	if r.Prepare != nil {
		if err := r.Prepare(ctx, staging, &done); err != nil {
			return Restored{}, err
		}
	}

	if err := SetRecipient(staging, m.Recipient); err != nil {
		return Restored{}, err
	}
	config := filepath.Join(staging, partConfig)
	text, err := os.ReadFile(config)
	if err != nil {
		return Restored{}, err
	}
	if text, err = relocateConfig(text, r.API, r.Links); err != nil {
		return Restored{}, err
	}
	return done, PutFile(config, func(to *os.File) error {
		_, err := to.Write(text)
		return err
	})
}

// moveIntoPlace moves the staged node to its directory: by one rename, or file by file if the directory
// exists. The root key goes last, because no node starts without it.
func moveIntoPlace(staging, dir string, exists bool) error {
	if err := syncTree(staging); err != nil {
		return err
	}
	if !exists {
		if err := os.Rename(staging, dir); err != nil {
			return err
		}
		return atomicfile.SyncDir(filepath.Dir(dir))
	}

	entries, err := os.ReadDir(staging)
	if err != nil {
		return err
	}
	if err := chownToOwner(staging, dir); err != nil {
		return err
	}
	move := func(name string) error { return os.Rename(filepath.Join(staging, name), filepath.Join(dir, name)) }
	for _, e := range entries {
		if e.Name() != partRoot {
			if err := move(e.Name()); err != nil {
				return err
			}
		}
	}

	if err := atomicfile.SyncDir(dir); err != nil {
		return err
	}
	if err := move(partRoot); err != nil {
		return err
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return err
	}
	if err := os.Remove(staging); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// chownToOwner gives files that root restored to the directory's owner. The node runs as that user, and
// could not read its keys otherwise.
func chownToOwner(staging, dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner, known := info.Sys().(*syscall.Stat_t)
	if !known || os.Geteuid() != 0 || owner.Uid == 0 {
		return nil
	}
	return filepath.WalkDir(staging, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}

// syncTree fsyncs a directory and all directories below it.
func syncTree(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return atomicfile.SyncDir(path)
	})
}
