// Package release verifies signed releases, and stores the programs that a node has downloaded. It
// does not transfer or run them.
package release

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"

	"aead.dev/minisign"
)

// The files of a release's folder, besides its programs.
const (
	ManifestFile  = "manifest.json"
	SignatureFile = "manifest.json.minisig"
)

// Platform is the operating system and architecture of this program.
const Platform = runtime.GOOS + "/" + runtime.GOARCH

// MaxFileBytes limits a compressed program.
const MaxFileBytes = 256 << 20

const maxManifestBytes = 16 << 10

// Manifest describes a release. Old versions read those of new ones, so fields are only added.
type Manifest struct {
	Product  string             `json:"product"` // so that no other file signed with the key can pass as a release
	Version  string             `json:"version"`
	Programs map[string]Program `json:"programs"` // by platform
}

// Program is the program for one platform.
type Program struct {
	File     string `json:"file"`
	Gzip     Digest `json:"gzip"`
	Unpacked Digest `json:"unpacked"`
}

// Signed is a manifest's text with its minisign signature.
type Signed struct {
	Manifest  string `json:"manifest"`
	Signature string `json:"signature"`
}

var versionForm = regexp.MustCompile(`^[0-9][0-9A-Za-z.~+-]*$`)

// Parse checks the form of the manifest and of the signature, but not who has signed it.
func (s Signed) Parse() (*Manifest, error) {
	const hint = "use the folder that `make release` writes"
	if len(s.Manifest)+len(s.Signature) > maxManifestBytes {
		return nil, invalid.Input(hint, "the manifest and its signature have more than %d bytes", maxManifestBytes)
	}

	m := &Manifest{}
	switch err := json.Unmarshal([]byte(s.Manifest), m); {
	case err != nil:
		return nil, invalid.Input(hint, "the manifest cannot be read: %v", err)
	case m.Product != "banyan", len(m.Programs) == 0:
		return nil, invalid.Input(hint, "the manifest lists no program of Banyan")
	case !versionForm.MatchString(m.Version), len(m.Version) > 100:
		return nil, invalid.Input(hint, "%.100q is not a version", m.Version)
	}

	for platform, p := range m.Programs {
		hasDigests := p.Gzip.IsValid() && p.Unpacked.IsValid()
		if !hasDigests || !filepath.IsLocal(p.File) {
			return nil, invalid.Input(hint, "the program for %.40q needs a file in the folder, sizes and SHA-256 sums", platform)
		}
	}
	if err := new(minisign.Signature).UnmarshalText([]byte(s.Signature)); err != nil {
		return nil, invalid.Input("sign it with `minisign -Sm "+ManifestFile+"`", "the manifest's signature cannot be read: %v", err)
	}
	return m, nil
}

// CheckKey refuses anything but the second line of a minisign public key file.
func CheckKey(text string) error {
	if strings.Contains(text, "\n") || new(minisign.PublicKey).UnmarshalText([]byte(text)) != nil {
		return invalid.Input("give the line of minisign.pub that begins with RW", "this is not a minisign public key")
	}
	return nil
}

// Verify returns the version and this platform's program, if one of the comma-separated keys has signed them.
func (s Signed) Verify(keys string) (version string, p Program, err error) {
	m, err := s.Parse()
	if err != nil {
		return "", p, err
	}
	if err := s.checkSigner(keys); err != nil {
		return "", p, err
	}

	p, has := m.Programs[Platform]
	if !has {
		return "", p, model.Errorf(model.KindUnsupported, "the release has no program for the platform %s", Platform)
	}
	return m.Version, p, nil
}

func (s Signed) checkSigner(keys string) error {
	var signature minisign.Signature
	_ = signature.UnmarshalText([]byte(s.Signature)) // Parse has checked it

	cause := fmt.Sprintf("the release is signed with the key %016X, which is not in this node's upgrades.keys", signature.KeyID)
	for text := range strings.SplitSeq(keys, ",") {
		var key minisign.PublicKey
		if key.UnmarshalText([]byte(strings.TrimSpace(text))) != nil || key.ID() != signature.KeyID {
			continue
		}
		if minisign.Verify(key, []byte(s.Manifest), []byte(s.Signature)) {
			return nil
		}
		cause = "the manifest was changed after it was signed"
	}
	return model.Errorf(model.KindDenied, "%s", cause)
}
