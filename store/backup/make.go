package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/store"

	"filippo.io/age"
)

// Source describes the node to back up.
type Source struct {
	Node      model.NodeID
	Name      string
	Dir       string // the node's directory
	Config    []byte // its configuration file
	Program   string // version of the program
	Recipient string // of the recovery key
	// Copy writes a consistent copy of the database to a new file.
	Copy func(ctx context.Context, file string) error
	// Events puts the files of the event logs into a directory, laid out as in a node's directory.
	// Nil leaves them out.
	Events func(ctx context.Context, dir string) error
	// History writes a consistent copy of history.db to a new file, or none if there is no history.
	// It hard-links the block files of that copy, if any, into the new directory file+"-blocks". Nil
	// leaves history out.
	History func(ctx context.Context, file string) error
	// VerifyHistory checks the block files of the copy that History has written, and describes those that
	// are missing or damaged. It may be nil.
	VerifyHistory func(ctx context.Context, file string) (problem string, err error)
	// LeftOut is called for each profile that is skipped, with the reason. It may be nil.
	LeftOut func(name string, why error)
	Now     func() model.Time
	// MaxBytes limits the size of the file, and a larger backup fails with kind exhausted. 0 is no limit.
	MaxBytes int64
}

// Progress is the current step and its bytes done of the total. Total is 0 if it is unknown.
type Progress struct {
	Doing       string
	Done, Total int64
}

// Tell is a progress callback, and must return quickly. It may be nil.
type Tell func(Progress)

func (t Tell) report(doing string, done, total int64) {
	if t != nil {
		t(Progress{doing, done, total})
	}
}

// ScratchPrefix starts the names of the temporary directories of backups.
const ScratchPrefix = ".backup-"

// Tidy removes the temporary directories that killed backups left in a node's directory.
func Tidy(dir string) {
	left, _ := filepath.Glob(filepath.Join(dir, ScratchPrefix+"*")) // the pattern is valid
	for _, name := range left {
		_ = os.RemoveAll(name)
	}
}

// Make writes a backup to file. The file gets its name once it is complete and verified, and an
// existing one stays until then. The node's directory needs free space for a copy of the databases.
// That space is released as the file grows. Events and history's block files take space only in the
// file. A disk that is down to its reserve gives an error of kind exhausted.
func Make(ctx context.Context, s Source, file string, onProgress Tell) (Manifest, error) {
	if s.Recipient == "" {
		return Manifest{}, NoRecipient()
	}
	m, err := makeBackup(ctx, s, file, onProgress)
	if err != nil {
		var known *model.Error
		if !errors.As(err, &known) {
			known = &model.Error{Kind: model.KindOf(err), Err: err}
		}
		return Manifest{}, RoomError(known, "back up "+s.Name, err)
	}
	return m, nil
}

// NoRecipient is the error of a node without a recovery key.
func NoRecipient() error {
	return &model.Error{
		Kind: model.KindUnsupported, Detail: "this node has no recovery key, to which its backups are sealed",
		Remedy: "draw one with `banyan recovery renew`, and keep what it prints apart from the node",
	}
}

// makeBackup implements Make. It copies the databases, hashes all parts for the manifest, encrypts
// them, and verifies the result.
func makeBackup(ctx context.Context, s Source, file string, onProgress Tell) (Manifest, error) {
	reserved := diskspace.ForEvents(diskspace.Of(s.Dir)) // measured before the copies use any space
	floor := func(diskspace.Disk) int64 { return reserved }
	scratch, err := os.MkdirTemp(s.Dir, ScratchPrefix+"*")
	if err != nil {
		return Manifest{}, err
	}
	defer os.RemoveAll(scratch)

	onProgress.report("copying", 0, 0)
	copied := filepath.Join(scratch, partDatabase)
	if err := s.Copy(ctx, copied); err != nil {
		return Manifest{}, err
	}
	onProgress.report("checking", 0, 0)
	m, err := s.manifest(ctx, copied)
	if err != nil {
		return Manifest{}, err
	}

	parts, err := s.parts(copied)
	if err != nil {
		return Manifest{}, err
	}
	if s.Events != nil {
		if err := s.Events(ctx, scratch); err != nil {
			return Manifest{}, err
		}
		parts = append(parts, eventParts(scratch)...)
	}

	if s.History != nil {
		history, err := s.historyParts(ctx, scratch, &m)
		if err != nil {
			return Manifest{}, err
		}
		parts = append(parts, history...)
	}

	// Refuse before reading gigabytes. Blocks are compressed already, and hardly shrink by half.
	if s.MaxBytes > 0 && m.BlockBytes/2 > s.MaxBytes {
		return Manifest{}, tooLarge(s.MaxBytes)
	}
	if m.BlockBytes > 0 && diskspace.Same(s.Dir, filepath.Dir(file)) {
		if err := diskspace.Check(s.Dir, m.BlockBytes/2, floor); err != nil {
			return Manifest{}, err
		}
	}

	for _, p := range parts {
		part, err := p.measure(ctx)
		if err != nil {
			return Manifest{}, err
		}
		m.Parts = append(m.Parts, part)
		m.Bytes += part.Size
	}

	if err := m.check(); err != nil {
		return Manifest{}, err
	}
	line, err := m.line()
	if err != nil {
		return Manifest{}, err
	}
	m.Front = sha256.Sum256(line)

	verifyKey, err := age.GenerateX25519Identity()
	if err != nil {
		return Manifest{}, err
	}
	return m, PutFile(file, func(to *os.File) error {
		// If the file is on another disk, the node's own disk only gains space meanwhile.
		err := diskspace.Write(ctx, s.Dir, 0, floor, func(ctx context.Context) error {
			return encrypt(ctx, &limitedWriter{to: to, limit: s.MaxBytes}, &m, parts, verifyKey.Recipient(), onProgress)
		})
		if err != nil {
			return err
		}
		// The backup is also encrypted to a throwaway key, which is never stored. That lets the
		// node verify exactly what the recovery key will decrypt.
		return s.verifyWritten(ctx, to, &m, verifyKey, onProgress)
	})
}

// manifest inspects the copy of the database, and describes it.
func (s *Source) manifest(ctx context.Context, copied string) (Manifest, error) {
	contents, err := store.Inspect(ctx, copied)
	if err == nil && contents.Node != s.Node {
		err = model.Errorf(model.KindCorrupt, "the copied database belongs to node %s", contents.Node.Short())
	}
	return Manifest{
		Header: Header{
			Node: s.Node, Name: s.Name, Made: s.Now(), Revision: contents.Revision, Change: contents.Change, Contexts: contents.Contexts,
			Program: s.Program, Recipient: s.Recipient,
		},
		Chain: contents.Chain, Restores: contents.Restores, AuditProblem: contents.AuditProblem,
	}, err
}

// partSource is the source of a part: bytes, or a file.
type partSource struct {
	name   string
	bytes  []byte
	file   string
	copied bool // the file is not needed once it is encrypted
	// linked marks a hard link to a file that the node uses. It must not be changed, and is removed
	// once it is read, so that the backup does not hold space that retention has freed meanwhile.
	linked bool
}

// parts lists the files of every backup. Small ones are read only once, so that they cannot change
// between hashing and encryption.
func (s *Source) parts(copied string) ([]partSource, error) {
	parts := []partSource{{name: partConfig, bytes: s.Config}}
	for _, name := range []string{partRoot, partSecret} {
		content, err := readSmall(filepath.Join(s.Dir, name), maxPartBytes(name))
		if err != nil {
			return nil, err
		}
		parts = append(parts, partSource{name: name, bytes: content})
	}
	parts = append(parts, s.profiles()...)
	slices.SortStableFunc(parts, func(a, b partSource) int { return strings.Compare(a.name, b.name) })
	return append(parts, partSource{name: partDatabase, file: copied, copied: true}), nil
}

// eventParts lists the files of the event logs in a directory.
func eventParts(dir string) (parts []partSource) {
	for _, folder := range eventDirs {
		files, _ := filepath.Glob(filepath.Join(dir, folder, "*.db")) // the pattern is valid, and the result sorted
		for _, file := range files {
			parts = append(parts, partSource{name: folder + "/" + filepath.Base(file), file: file})
		}
	}
	return parts
}

func readSmall(file string, maxBytes int64) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err == nil && int64(len(content)) > maxBytes {
		err = model.Errorf(model.KindExhausted, "%s has more than %d bytes", file, maxBytes)
	}
	return content, err
}

func (o *partSource) open() (io.ReadCloser, error) {
	if o.file == "" {
		return io.NopCloser(bytes.NewReader(o.bytes)), nil
	}
	return os.Open(o.file)
}

// measure returns the manifest entry of a part, with its size and checksum.
func (o *partSource) measure(ctx context.Context) (Part, error) {
	p := Part{Name: o.name}
	from, err := o.open()
	if err != nil {
		return p, err
	}
	defer from.Close()
	sum := sha256.New()
	p.Size, err = io.Copy(sum, &contextReader{ctx: ctx, from: from})
	p.Sum = Sum(sum.Sum(nil))
	return p, err
}

// encrypt writes the header and the encrypted parts.
func encrypt(ctx context.Context, to io.Writer, m *Manifest, parts []partSource, verifyKey age.Recipient, onProgress Tell) error {
	line, err := m.line()
	if err != nil {
		return err
	}
	if _, err := to.Write(line); err != nil {
		return err
	}
	recovery, err := age.ParseX25519Recipient(m.Recipient)
	if err != nil {
		return CheckRecipient(m.Recipient)
	}

	encrypted, err := age.Encrypt(to, recovery, verifyKey)
	if err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(encrypted, gzip.BestSpeed) // the level is valid
	archive := tar.NewWriter(packed)
	encoded, err := json.Marshal(m)
	if err != nil {
		return err
	}

	list := append([]partSource{{name: manifestName, bytes: encoded}}, parts...)
	sizes := append([]Part{{Size: int64(len(encoded))}}, m.Parts...)
	done := int64(0)
	for i := range list {
		if err := writePart(ctx, archive, &list[i], sizes[i].Size, func(n int64) { onProgress.report("sealing", done+n, m.Bytes) }); err != nil {
			return err
		}
		if i > 0 {
			done += sizes[i].Size
		}
	}

	if err := archive.Close(); err != nil {
		return err
	}
	if err := packed.Close(); err != nil {
		return err
	}
	return encrypted.Close()
}

func writePart(ctx context.Context, archive *tar.Writer, o *partSource, size int64, onProgress func(int64)) error {
	if err := archive.WriteHeader(&tar.Header{Name: o.name, Size: size, Mode: 0o600, Typeflag: tar.TypeReg}); err != nil {
		return err
	}
	open := o.open
	if o.copied {
		open = func() (io.ReadCloser, error) { return diskspace.Consume(o.file) }
	}
	from, err := open()
	if err != nil {
		return err
	}
	defer from.Close()
	_, err = io.Copy(archive, &progressReader{from: &contextReader{ctx: ctx, from: from}, onProgress: onProgress})
	if err == nil && o.linked {
		return os.Remove(o.file)
	}
	return err
}

// progressReader is a reader that reports its progress.
type progressReader struct {
	from       io.Reader
	done       int64
	onProgress func(int64)
}

// Read implements io.Reader.
func (c *progressReader) Read(b []byte) (int, error) {
	n, err := c.from.Read(b)
	c.done += int64(n)
	c.onProgress(c.done)
	return n, err
}

// verifyWritten decrypts the written file, and compares it with the manifest.
func (s *Source) verifyWritten(ctx context.Context, written *os.File, m *Manifest, verifyKey age.Identity, onProgress Tell) error {
	if _, err := written.Seek(0, io.SeekStart); err != nil {
		return err
	}
	read := int64(0)
	found, err := open(ctx, written, verifyKey, func(p Part, from io.Reader) error {
		n, err := io.Copy(io.Discard, from)
		read += n
		onProgress.report("verifying", read, m.Bytes)
		return err
	})
	if err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if found.Header != m.Header || !slices.Equal(found.Parts, m.Parts) {
		return model.Errorf(model.KindCorrupt, "the written backup differs from its source")
	}
	return nil
}
