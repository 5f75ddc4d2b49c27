package auth

import (
	"testing"
	"time"
)

func FuzzStoredHash(f *testing.F) {
	f.Add("$argon2id$v=19$m=65536,t=3,p=1$c2FsdHNhbHQ$MDEyMzQ1Njc4OWFiY2RlZg")
	f.Add("$argon2id$v=19$m=4000000000,t=3,p=1$c2FsdHNhbHQ$MDEyMzQ1Njc4OWFiY2RlZg")
	f.Fuzz(func(t *testing.T, text string) {
		c, _, hash, err := decodeHash(text)
		if err == nil && (c.memory > maxCost.memory || c.time > maxCost.time || len(hash) < 16) {
			t.Errorf("%q is accepted with cost %+v and a hash of %d bytes", text, c, len(hash))
		}
	})
}

func FuzzTokenNetworks(f *testing.F) {
	f.Add("10.1.2.3/16, fe80::1%eth0,127.0.0.1")
	f.Fuzz(func(t *testing.T, text string) {
		nets, _ := parseNets(text)
		for _, n := range nets {
			if !n.IsValid() || n != n.Masked() {
				t.Errorf("%q gave %v", text, n)
			}
		}
	})
}

func FuzzStoredLockout(f *testing.F) {
	f.Add([]byte(`[{"bob":[999,999,999,999,999],"ann":[5000,5000,5000,5000,5000]},{"10.0.0.1":[1]},null,null]`))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		now := time.Unix(1000, 0)
		l := lockout{now: func() time.Time { return now }}
		l.decode(encoded)
		for _, held := range l.Locks() {
			if held.until.After(now.Add(lockoutWindow)) {
				t.Errorf("%s is locked until %s", held.What, held.until)
			}
		}
	})
}
