package push

import (
	"crypto/sha256"
	"encoding/hex"

	"banyan/devices"
)

const (
	// SettingKeyHash holds the hash of the key in a device's job URL. Clients generate the key, so it
	// is in no request that is audited, queued or forwarded.
	SettingKeyHash = "key_sha256"

	// JobRoute is how the path of a job URL begins. The path of the device follows.
	JobRoute = "/v1/job"

	// MinKeyLength keeps out keys that could be guessed from their hash, which viewers can read.
	MinKeyLength = 26
)

// HashKey returns the value of SettingKeyHash for a key.
func HashKey(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:])
}

// checkKeyHash does not quote the text, which may be a key that was pasted by mistake.
func checkKeyHash(text string) error {
	if sum, err := hex.DecodeString(text); err != nil || text != "" && len(sum) != sha256.Size {
		return devices.BadSetting(SettingKeyHash, "it must be 64 hexadecimal digits; `banyan job-url` sets it")
	}
	return nil
}
