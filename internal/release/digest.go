package release

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"strings"

	"banyan/model"
)

// Digest identifies the content of a file.
type Digest struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// IsValid reports whether it has a size, and a sum in lower-case hexadecimal.
func (d Digest) IsValid() bool {
	return d.Size > 0 && len(d.SHA256) == 2*sha256.Size && strings.Trim(d.SHA256, "0123456789abcdef") == ""
}

// Check returns an error of the kind corrupt if a file has other content.
func (d Digest) Check(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	sum := sha256.New()
	size, err := io.Copy(sum, file)
	if err == nil && d != (Digest{size, hex.EncodeToString(sum.Sum(nil))}) {
		return model.Errorf(model.KindCorrupt, "the program does not match the checksum in its manifest")
	}
	return err
}
