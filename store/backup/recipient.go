package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"banyan/model"
)

// RecipientFile, in a node's directory, holds the public half of its recovery key. It is not a
// setting, because settings are copied between nodes and each node has its own key.
const RecipientFile = "recovery.pub"

// Recipient returns the public key for a node's backups, or "" if it has no recovery key.
func Recipient(dir string) (string, error) {
	content, err := os.ReadFile(filepath.Join(dir, RecipientFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	recipient := strings.TrimSpace(string(content))
	if CheckRecipient(recipient) != nil {
		return "", &model.Error{
			Kind: model.KindCorrupt, Detail: filepath.Join(dir, RecipientFile) + " holds no recipient", Remedy: "draw a key with `banyan recovery renew`",
		}
	}
	return recipient, nil
}

// SetRecipient sets the public key for a node's future backups.
func SetRecipient(dir, recipient string) error {
	if err := CheckRecipient(recipient); err != nil {
		return err
	}
	return PutFile(filepath.Join(dir, RecipientFile), func(to *os.File) error {
		_, err := to.WriteString(recipient + "\n")
		return err
	})
}
