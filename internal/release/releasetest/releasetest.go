// Package releasetest signs small releases for tests. It compiles no program.
package releasetest

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"banyan/internal/release"

	"aead.dev/minisign"
)

// Release is signed with a key of its own.
type Release struct {
	release.Signed
	Key    string // the public key
	File   []byte // the compressed program
	Digest release.Digest
}

// New makes a release for this platform. Starting its program fails with "exec format error".
func New(version string) Release { return Of(version, []byte("version "+version)) }

// Of makes a release of a program, such as a shell script.
func Of(version string, program []byte) Release {
	var file bytes.Buffer
	compressor := gzip.NewWriter(&file)
	_, _ = compressor.Write(program) // a buffer takes everything
	_ = compressor.Close()

	p := release.Program{File: "banyan.gz", Gzip: digestOf(file.Bytes()), Unpacked: digestOf(program)}
	m := release.Manifest{Product: "banyan", Version: version, Programs: map[string]release.Program{release.Platform: p}}
	manifest, _ := json.Marshal(m) // texts and numbers always encode

	public, secret, _ := minisign.GenerateKey(rand.Reader) // that reader does not fail
	signed := release.Signed{Manifest: string(manifest), Signature: string(minisign.Sign(secret, manifest))}
	return Release{Signed: signed, Key: public.String(), File: file.Bytes(), Digest: p.Gzip}
}

func digestOf(content []byte) release.Digest {
	sum := sha256.Sum256(content)
	return release.Digest{Size: int64(len(content)), SHA256: hex.EncodeToString(sum[:])}
}
