package auth

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"banyan/internal/sys/memlimit"
	"banyan/model"

	"golang.org/x/crypto/argon2"
)

// Password length limits, in bytes.
const (
	minPassword = 10
	maxPassword = 256
)

// cost holds argon2id parameters. currentCost is OWASP's recommendation for 19 MiB.
type cost struct {
	time, memory uint32 // passes; KiB
	threads      uint8
}

var currentCost = cost{time: 2, memory: 19 << 10, threads: 1}

// HashCheaplyInTests lowers the cost of new hashes in this process to the minimum. It is for a
// TestMain, and has no effect outside a test program.
func HashCheaplyInTests() {
	if testing.Testing() {
		currentCost = cost{time: 1, memory: 8, threads: 1}
	}
}

// maxCost is the maximum cost that a stored hash may specify.
var maxCost = cost{time: 10, memory: 256 << 10, threads: 8}

// passwords hashes and verifies passwords. At most two hashes run at once, so a flood of logins
// uses at most 38 MiB and two cores. A limited number of requests may wait.
type passwords struct {
	working chan struct{}
	waiting chan struct{}
	dummy   string // verified for unknown users, so that they take the same time
}

// NewPasswords returns a password hasher whose concurrency suits the node's memory limit.
func NewPasswords() *passwords {
	p := &passwords{working: make(chan struct{}, hashesAtOnce(memlimit.Size())), waiting: make(chan struct{}, 100)}
	salt := make([]byte, 16)
	_, _ = rand.Read(salt) // never fails
	p.dummy = encodeHash(currentCost, salt, make([]byte, 32))
	return p
}

// hashesAtOnce returns how many hashes may run at once under a memory limit. A small node has fewer
// logins a second, and never a weaker hash.
func hashesAtOnce(memory int64) int {
	if memory < 512<<20 {
		return 1
	}
	return 2
}

// enter waits for a free hashing slot, and returns the function that releases it. It fails at once
// if too many requests are waiting.
func (p *passwords) enter(ctx context.Context) (leave func(), err error) {
	select {
	case p.waiting <- struct{}{}:
	default:
		return nil, model.Errorf(model.KindExhausted, "too many logins at once: try again")
	}
	defer func() { <-p.waiting }()
	select {
	case p.working <- struct{}{}:
		return p.leave, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// leave releases a hashing slot. A small node first frees the hash's memory. Otherwise the garbage
// collector would count several consecutive hashes as live data, and a flood of logins could raise
// node-memory-low.
func (p *passwords) leave() {
	if cap(p.working) == 1 {
		runtime.GC()
	}
	<-p.working
}

func checkPassword(password string) error {
	if len(password) < minPassword || len(password) > maxPassword {
		return model.Errorf(model.KindInvalid, "a password must have %d to %d bytes", minPassword, maxPassword)
	}
	return nil
}

// Hash validates a password and returns the hash to store.
func (p *passwords) Hash(ctx context.Context, password string) (string, error) {
	if err := checkPassword(password); err != nil {
		return "", err
	}
	return p.hashAny(ctx, password)
}

// hashAny is Hash without the length check.
func (p *passwords) hashAny(ctx context.Context, password string) (string, error) {
	leave, err := p.enter(ctx)
	if err != nil {
		return "", err
	}
	defer leave()
	salt := make([]byte, 16)
	_, _ = rand.Read(salt) // never fails
	c := currentCost
	return encodeHash(c, salt, argon2.IDKey([]byte(password), salt, c.time, c.memory, c.threads, 32)), nil
}

// verify reports whether password matches hash. An empty hash, as for an unknown user, takes the
// same time and never matches.
func (p *passwords) verify(ctx context.Context, hash, password string) (bool, error) {
	leave, err := p.enter(ctx)
	if err != nil {
		return false, err
	}
	defer leave()
	real := hash != ""
	if !real {
		hash = p.dummy
	}
	c, salt, want, err := decodeHash(hash)
	if err != nil {
		return false, err
	}
	if len(password) > maxPassword {
		password, real = password[:maxPassword], false
	}
	got := argon2.IDKey([]byte(password), salt, c.time, c.memory, c.threads, uint32(len(want)))
	return subtle.ConstantTimeCompare(got, want) == 1 && real, nil
}

var unpadded = base64.RawStdEncoding

// encodeHash returns the PHC string format. It records the cost with each hash, so that the cost
// can be raised later.
func encodeHash(c cost, salt, hash []byte) string {
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, c.memory, c.time, c.threads, unpadded.EncodeToString(salt), unpadded.EncodeToString(hash))
}

func decodeHash(text string) (c cost, salt, hash []byte, err error) {
	parts := strings.Split(text, "$")
	version := 0
	damaged := model.Errorf(model.KindCorrupt, "a stored password is damaged: set it again")
	if len(parts) != 6 || parts[1] != "argon2id" {
		return c, nil, nil, damaged
	}
	if _, err := fmt.Sscanf(parts[2], "v=%d", &version); err != nil || version != argon2.Version {
		return c, nil, nil, damaged
	}
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &c.memory, &c.time, &c.threads); err != nil {
		return c, nil, nil, damaged
	}
	tooCheap := c.time < 1 || c.memory < 8 || c.threads < 1
	tooCostly := c.time > maxCost.time || c.memory > maxCost.memory || c.threads > maxCost.threads
	if tooCheap || tooCostly {
		return c, nil, nil, damaged
	}
	salt, errSalt := unpadded.DecodeString(parts[4])
	hash, errHash := unpadded.DecodeString(parts[5])
	plausibleLengths := len(salt) >= 8 && len(hash) >= 16 && len(hash) <= 64
	if errSalt != nil || errHash != nil || !plausibleLengths {
		return c, nil, nil, damaged
	}
	return c, salt, hash, nil
}

// DrawPassword generates a random password of 20 characters (98 bits), avoiding characters that
// look alike.
func DrawPassword() string {
	const letters = "abcdefghjkmnpqrstuvwxyz23456789" // 31
	password := make([]byte, 0, 20)
	var b [64]byte
	for len(password) < 20 {
		_, _ = rand.Read(b[:]) // never fails
		for _, x := range b {
			// Reject values from the largest multiple of 31 up, to avoid modulo bias.
			if x < 248 && len(password) < 20 {
				password = append(password, letters[x%31])
			}
		}
	}
	return string(password)
}
