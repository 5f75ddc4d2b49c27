package settingsfile

import "testing"

// TestNoSecrets checks that an empty secrets file is valid.
func TestNoSecrets(t *testing.T) {
	if found, err := ReadSecrets("secrets.yaml", []byte(" \n"), nil); err != nil || len(found) != 0 {
		t.Errorf("%v, %v", found, err)
	}
}
