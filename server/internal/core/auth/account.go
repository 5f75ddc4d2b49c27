package auth

import (
	"context"
	"net/http"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"

	"connectrpc.com/connect"
)

// Account lets users manage their own account, whatever their rights.
type Account struct {
	sessions *sessions
	commits  *controller.Commits
}

var _ apiv1connect.AccountServiceHandler = (*Account)(nil)

func (a *Account) service() controller.Service {
	return controller.Service{
		Name:    apiv1connect.AccountServiceName,
		Methods: access.Methods{apiv1connect.AccountServiceChangePasswordProcedure: {Who: access.Authenticated}},
		Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
			return apiv1connect.NewAccountServiceHandler(a, options...)
		},
	}
}

// ChangePassword changes the caller's password and ends their other sessions. A wrong current
// password counts towards the lockout like a failed login, so a stolen session cannot guess it.
func (a *Account) ChangePassword(ctx context.Context, q *apiv1.ChangePasswordRequest) (*apiv1.ChangePasswordResponse, error) {
	s, caller := a.sessions, CallerOf(ctx)
	if caller.Session == nil {
		return nil, &model.Error{Kind: model.KindDenied, Detail: "an API token cannot change a password", Remedy: "log in with the current password"}
	}
	if err := checkPassword(q.GetPassword()); err != nil {
		return nil, err
	}

	name := caller.Session.Name
	user, _ := EnabledUser(s.tree, name) // first, so that a reset from here on fails the commit
	row := store.Audit{
		Who: audit.Text(name), From: audit.Text(caller.From), Operation: controller.OpSet.String(),
		Path: user.Path.String(), Name: SettingPassword, What: "own password",
	}
	if err := a.verify(ctx, &caller, q.GetCurrent()); err != nil {
		row.Outcome = audit.Text(audit.FailedText(err))
		s.audit.Refused(ctx, row)
		return nil, err
	}

	hash, err := s.passwords.Hash(ctx, q.GetPassword())
	if err != nil {
		return nil, err
	}
	row.Outcome = audit.OutcomeDone
	set := store.Set{
		Target: store.ByID(caller.Session.User), Expected: user.Version,
		Settings: []store.Setting{{Name: SettingPassword, Value: model.String(hash)}},
	}
	if _, err := a.commits.Do(ctx, store.Commit{Changes: append(audit.AuditChanges(row), set)}); err != nil {
		return nil, err
	}

	ended := s.EndWhere(func(open *Session) bool { return open.Name == name && open != caller.Session })
	return &apiv1.ChangePasswordResponse{Ended: int64(ended)}, s.rekey(ctx, caller.Session, hash)
}

// verify checks the caller's current password. For a user with TOTP, a correct password uncounts
// only this attempt; see lockout.refund.
func (a *Account) verify(ctx context.Context, caller *Caller, password string) error {
	s, name := a.sessions, caller.Session.Name
	if err := s.recheck(ctx, caller, password); err != nil {
		return err
	}
	f, err := s.factors.load(ctx, caller.Session.User)
	if f == nil && err == nil {
		s.Lockout.succeeded(name, caller.Address)
	} else {
		s.Lockout.refund(name, caller.Address)
	}
	return err
}

// recheck verifies the password of a signed-in user. The attempt stays counted towards the lockout.
func (s *sessions) recheck(ctx context.Context, caller *Caller, password string) error {
	name := caller.Session.Name
	if err := s.Lockout.Begin(name, caller.Address); err != nil {
		return err
	}
	_, hash, err := s.find(ctx, name)
	if err != nil {
		return err
	}
	good, err := s.passwords.verify(ctx, hash, password)
	if err != nil {
		return err
	}
	if !good {
		return &model.Error{Kind: model.KindDenied, Detail: "the current password is wrong", Remedy: "five wrong attempts lock the account for 15 minutes"}
	}
	return nil
}
