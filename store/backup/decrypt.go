package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"io/fs"

	"banyan/model"

	"filippo.io/age"
)

// open decrypts a whole backup, and passes each part to consume. It checks the parts against the
// manifest, the manifest against the header, and that nothing follows the end. What consume received
// is valid only if open succeeds. An error from consume is returned unchanged. Any other describes a
// fault of the backup or the key.
func open(ctx context.Context, from io.Reader, identity age.Identity, consume func(Part, io.Reader) error) (Manifest, error) {
	var m Manifest
	source := bufio.NewReaderSize(&contextReader{ctx: ctx, from: from}, 256<<10)
	header, front, err := readHeader(source)
	if err != nil {
		return m, explainReadError(ctx, err)
	}
	plain, err := age.Decrypt(source, identity)
	var noMatch *age.NoIdentityMatchError
	switch {
	case errors.As(err, &noMatch):
		return m, wrongKey(err)
	case err != nil:
		return m, explainReadError(ctx, err)
	}

	unpacked, err := gzip.NewReader(plain)
	if err != nil {
		return m, explainReadError(ctx, err)
	}
	archive := tar.NewReader(unpacked)
	if m, err = readManifest(archive, maxManifest+int64(header.BlockFiles)*maxBlockEntry); err != nil {
		return m, explainReadError(ctx, err)
	}
	if m.Header != header || m.Front != front {
		return m, damaged("its header was changed: it is not the one that was sealed")
	}

	for _, part := range m.Parts {
		if err := readPart(archive, part, consume); err != nil {
			return m, explainReadError(ctx, err)
		}
	}
	if _, err := archive.Next(); !errors.Is(err, io.EOF) {
		return m, explainReadError(ctx, errors.Join(err, damaged("something follows its last part")))
	}
	for _, rest := range []io.Reader{unpacked, plain} { // reading both to the end verifies their checksums
		if n, err := io.Copy(io.Discard, rest); err != nil || n > 0 && rest == plain {
			return m, explainReadError(ctx, errors.Join(err, damaged("something follows its end")))
		}
	}
	return m, nil
}

func readManifest(archive *tar.Reader, maxSize int64) (Manifest, error) {
	var m Manifest
	entry, err := archive.Next()
	if err != nil {
		return m, err
	}
	if entry.Name != manifestName || entry.Size > maxSize {
		return m, damaged("it does not begin with its manifest")
	}
	encoded, err := io.ReadAll(io.LimitReader(archive, maxSize+1))
	if err != nil {
		return m, err
	}
	if err := json.NewDecoder(bytes.NewReader(encoded)).Decode(&m); err != nil {
		return m, damaged("its manifest cannot be read")
	}
	return m, m.check()
}

const manifestName = "manifest.json"

func readPart(archive *tar.Reader, part Part, consume func(Part, io.Reader) error) error {
	entry, err := archive.Next()
	if errors.Is(err, io.EOF) {
		return damaged("it holds no " + part.Name)
	}
	if err != nil {
		return err
	}
	if entry.Name != part.Name || entry.Size != part.Size || entry.Typeflag != tar.TypeReg {
		return damaged("its parts are not those of its manifest")
	}

	sum := sha256.New()
	source := &errorTrackingReader{from: io.TeeReader(archive, sum)}
	if err := consume(part, source); err != nil {
		if source.failed != nil {
			return source.failed
		}
		return consumeError{err}
	}
	if _, err := io.Copy(sum, archive); err != nil {
		return err
	}
	if Sum(sum.Sum(nil)) != part.Sum {
		return damaged(part.Name + " is not what was put into it")
	}
	return nil
}

// errorTrackingReader is a reader that remembers its error, to tell it apart from a write error.
type errorTrackingReader struct {
	from   io.Reader
	failed error
}

// Read implements io.Reader.
func (m *errorTrackingReader) Read(b []byte) (int, error) {
	n, err := m.from.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		m.failed = err
	}
	return n, err
}

// consumeError wraps an error of the consume callback.
type consumeError struct{ error }

func (t consumeError) Unwrap() error { return t.error }

// explainReadError turns an error from reading a backup into one that a user can understand.
func explainReadError(ctx context.Context, err error) error {
	var own consumeError
	var known *model.Error
	var disk *fs.PathError
	switch {
	case errors.As(err, &own):
		return own.error
	case errors.As(err, &disk):
		return model.Errorf(model.KindUnavailable, "the backup cannot be read: %w", disk)
	case ctx.Err() != nil:
		return &model.Error{Kind: model.KindOf(ctx.Err()), Detail: "reading the backup was ended", Err: ctx.Err()}
	case errors.As(err, &known):
		return known
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return damaged("it is cut off")
	}
	explained := damaged("what is sealed was altered, or is cut off")
	explained.Err = hiddenCause{err}
	return explained
}

// contextReader is a reader that fails once its context ends.
type contextReader struct {
	ctx  context.Context //nolint:containedctx // it lives as long as one call
	from io.Reader
}

// Read implements io.Reader.
func (p *contextReader) Read(b []byte) (int, error) {
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	return p.from.Read(b)
}
