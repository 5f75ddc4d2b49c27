package release

import (
	"compress/gzip"
	"io"
	"os"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

const (
	programsFolder = "programs"
	programFile    = "banyan"
	runsFile       = "runs"
)

// Unpack stores the program of a release from its compressed file. It does not run until a State names it.
func (f Folder) Unpack(s Signed, keys, compressed string) error {
	version, p, err := s.Verify(keys)
	if err != nil {
		return err
	}
	if err := p.Gzip.Check(compressed); err != nil {
		return err
	}

	if err := atomicfile.MakeDirs(f.Path(programsFolder, version), 0o700); err != nil {
		return err
	}
	f.SetRuns(version, 0)
	if err := gunzip(f.Path(programsFolder, version, programFile), compressed, p.Unpacked.Size); err != nil {
		return err
	}
	for name, text := range map[string]string{ManifestFile: s.Manifest, SignatureFile: s.Signature} {
		if err := atomicfile.Replace(f.Path(programsFolder, version, name), []byte(text), 0o600); err != nil {
			return err
		}
	}

	_, err = f.Verified(version, keys)
	return err
}

func gunzip(to, from string, size int64) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	content, err := gzip.NewReader(in)
	if err != nil {
		return err
	}

	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o700)
	if err != nil {
		return err
	}
	defer out.Close()
	if _, err := io.CopyN(out, content, size); err != nil {
		return err
	}
	return atomicfile.Sync(out)
}

// Verified returns the path of a stored program, after checking its signature and every byte of it.
func (f Folder) Verified(version, keys string) (string, error) {
	manifest, err := os.ReadFile(f.Path(programsFolder, version, ManifestFile))
	if err != nil {
		return "", err
	}
	signature, err := os.ReadFile(f.Path(programsFolder, version, SignatureFile))
	if err != nil {
		return "", err
	}

	signed, p, err := Signed{string(manifest), string(signature)}.Verify(keys)
	if err != nil {
		return "", err
	}
	if signed != version {
		return "", model.Errorf(model.KindCorrupt, "its manifest is that of version %s", signed)
	}

	path := f.Path(programsFolder, version, programFile)
	return path, p.Unpacked.Check(path)
}

// Runs returns how many runs of a version on trial have begun and not exited on their own.
func (f Folder) Runs(version string) int {
	info, err := os.Stat(f.Path(programsFolder, version, runsFile))
	if err != nil {
		return 0
	}
	return int(info.Size())
}

// SetRuns stores that number as the length of a sparse file, which needs no space on a full disk. It
// need not survive a power cut, because the supervisor counts those itself.
func (f Folder) SetRuns(version string, runs int) {
	file, err := os.OpenFile(f.Path(programsFolder, version, runsFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	defer file.Close()
	_ = file.Truncate(int64(runs)) // the supervisor's own count remains
}
