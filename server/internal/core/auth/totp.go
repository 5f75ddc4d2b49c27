package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"

	"github.com/pquerna/otp/hotp"
)

// A second factor is an encrypted record under its user's ID, and not a setting: applying a settings
// file resets the settings that it omits, which would turn TOTP off unnoticed.
const totpSpace = "totp"

const (
	totpPeriod    = 30 // seconds; with SHA-1 and six digits, what every authenticator app supports
	recoveryCodes = 10
	// FieldCode is the Name of the error that asks a client for a one-time code.
	FieldCode = "code"
)

// factor is one user's TOTP state.
type factor struct {
	Secret   string   `json:"secret"`   // base32
	Step     int64    `json:"step"`     // of the last accepted code; it and all earlier ones are spent
	Recovery [][]byte `json:"recovery"` // digests of the unused recovery codes
}

// spend uses up a code, and returns what sort it was, or "" if it is wrong. The codes of the previous
// and the next period are accepted too, for slow typists and clocks.
func (f *factor) spend(code string, now time.Time) string {
	code = plainCode(code)
	current := now.Unix() / totpPeriod
	// Newest first: should two periods have the same code, it is spent for both.
	for step := current + 1; step >= current-1 && step > f.Step; step-- {
		if hotp.Validate(code, uint64(step), f.Secret) {
			f.Step = step
			return "TOTP"
		}
	}
	digest := sha256.Sum256([]byte(code))
	at := slices.IndexFunc(f.Recovery, func(unused []byte) bool { return subtle.ConstantTimeCompare(unused, digest[:]) == 1 })
	if at < 0 {
		return ""
	}
	f.Recovery = slices.Delete(f.Recovery, at, at+1)
	return "recovery code"
}

// plainCode drops the spaces and dashes with which codes are displayed.
func plainCode(code string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, code)
}

// generateRecovery returns new recovery codes of 60 bits each.
func (f *factor) generateRecovery() (codes []string) {
	for range recoveryCodes {
		code := strings.ToLower(rand.Text()[:12])
		digest := sha256.Sum256([]byte(code))
		f.Recovery = append(f.Recovery, digest[:])
		codes = append(codes, code[:4]+"-"+code[4:8]+"-"+code[8:])
	}
	return codes
}

// factors stores second factors. A code is committed as spent before its session exists, so it
// stays spent after a restart or a failover.
type factors struct {
	env     controller.Env
	sealer  *pki.Sealer
	changed chan struct{} // capacity 1; see AccessRecordsChanged

	mu       sync.Mutex // held from loading a factor to saving it
	removals atomic.Uint64
}

// load returns a user's factor, or nil if TOTP is off.
func (fs *factors) load(ctx context.Context, user model.ContextID) (*factor, error) {
	sealed, found, err := fs.env.Store.Record(ctx, totpSpace, user.String())
	if err != nil || !found {
		return nil, err
	}
	f := &factor{}
	plain, err := fs.sealer.Open(sealed, user, totpSpace)
	if err != nil || json.Unmarshal(plain, f) != nil {
		return nil, &model.Error{
			Kind: model.KindCorrupt, Detail: "the user's TOTP secret cannot be read",
			Remedy: "an administrator can run `banyan totp reset NAME`",
		}
	}
	return f, nil
}

// mayExist reports whether a user has TOTP, or that cannot be ruled out. A login without a code
// uses it to notice that TOTP was turned on while it opened its session.
func (fs *factors) mayExist(ctx context.Context, user model.ContextID) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f, err := fs.load(ctx, user)
	return f != nil || err != nil
}

// save commits a factor, or with nil its removal, together with rows of the audit log.
func (fs *factors) save(ctx context.Context, user model.ContextID, f *factor, rows ...store.Audit) error {
	var change store.Change = store.DeleteRecord{Space: totpSpace, Key: user.String()}
	if f != nil {
		plain, _ := json.Marshal(f) // plain fields
		change = store.PutRecord{Space: totpSpace, Key: user.String(), Value: fs.sealer.Seal(plain, user, totpSpace)}
	}
	_, err := fs.env.Commits.Do(ctx, store.Commit{Changes: append(audit.AuditChanges(rows...), change)})
	controller.Signal(fs.changed)
	if f == nil {
		fs.removals.Add(1)
	}
	return err
}

func (fs *factors) wrongCode(kind model.ErrorKind) error {
	return &model.Error{
		Kind: kind, Detail: "the code is wrong or was already used",
		Remedy: "wait for the next code, and check the device's clock; the node's says " + fs.env.Now().UTC().Format(time.RFC3339) +
			", and if that is wrong, use a recovery code",
	}
}

// secondFactor checks the code of a user whose password was right, and returns the sort of code, or
// "" if the user has no TOTP. After a wrong code, the attempt stays counted towards the lockout.
func (s *sessions) secondFactor(ctx context.Context, user model.ContextID, name, code, address string) (string, error) {
	s.factors.mu.Lock()
	defer s.factors.mu.Unlock()
	f, err := s.factors.load(ctx, user)
	if f == nil {
		return "", err
	}
	if code == "" {
		s.Lockout.refund(name, address)
		s.audit.Refused(ctx, s.loginRow(name, address, audit.OutcomeRefused+": a one-time code is needed"))
		return "", &model.Error{
			Kind: model.KindUnauthenticated, Op: "login", Name: FieldCode, Detail: "a one-time code is needed",
			Remedy: "send the code from the authenticator app, or a recovery code",
		}
	}
	how := f.spend(code, s.factors.env.Now())
	if how == "" {
		s.audit.Refused(ctx, s.loginRow(name, address, audit.OutcomeRefused+": the one-time code is wrong"))
		return "", s.factors.wrongCode(model.KindUnauthenticated)
	}
	return how, s.factors.save(ctx, user, f)
}
