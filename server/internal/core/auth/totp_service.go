package auth

import (
	"context"
	"image/color"
	"net/http"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"

	"connectrpc.com/connect"
	"github.com/boombuler/barcode/qr"
	"github.com/pquerna/otp/totp"
)

// totpService lets users turn their own second factor on and off. Both take the password, so that a
// stolen session can do neither.
type totpService struct {
	sessions *sessions
	external *External
}

var _ apiv1connect.TotpServiceHandler = (*totpService)(nil)

func (t *totpService) service() controller.Service {
	signedIn := access.Requirement{Who: access.Authenticated}
	return controller.Service{
		Name: apiv1connect.TotpServiceName,
		Methods: access.Methods{
			apiv1connect.TotpServiceGetTotpProcedure: signedIn, apiv1connect.TotpServiceBeginTotpProcedure: signedIn,
			apiv1connect.TotpServiceConfirmTotpProcedure: signedIn, apiv1connect.TotpServiceRemoveTotpProcedure: signedIn,
		},
		Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
			return apiv1connect.NewTotpServiceHandler(t, options...)
		},
	}
}

func sessionCaller(ctx context.Context) (*Caller, error) {
	caller := CallerOf(ctx)
	if caller.Session == nil {
		return nil, &model.Error{Kind: model.KindDenied, Detail: "an API token cannot manage TOTP", Remedy: "log in with the password"}
	}
	return &caller, nil
}

func totpRow(caller *Caller, what string, refusal error) store.Audit {
	path, _ := controller.UsersPath.Child(caller.Session.Name) // the user exists
	row := store.Audit{
		Who: audit.Text(caller.Session.Name), From: audit.Text(caller.From), Operation: "totp", Path: path.String(), What: what,
		Outcome: audit.OutcomeDone,
	}
	if refusal != nil {
		row.Outcome = audit.Text(audit.FailedText(refusal))
	}
	return row
}

// GetTotp reports whether the caller has TOTP.
func (t *totpService) GetTotp(ctx context.Context, _ *apiv1.GetTotpRequest) (*apiv1.TotpState, error) {
	caller, err := sessionCaller(ctx)
	if err != nil {
		return nil, err
	}
	if b, err := t.external.bindingOf(ctx, caller.Session.User); err != nil || b.Provider != "" {
		return &apiv1.TotpState{Provider: b.Provider}, err
	}
	f, err := t.sessions.factors.load(ctx, caller.Session.User)
	if f == nil {
		return &apiv1.TotpState{}, err
	}
	return &apiv1.TotpState{Enabled: true, RecoveryCodesLeft: int32(len(f.Recovery))}, nil
}

// refuseEnrolled returns an error if the caller already has TOTP or signs in through a provider.
// Replacing a secret would otherwise need no code from the old one.
func (t *totpService) refuseEnrolled(ctx context.Context) error {
	state, err := t.GetTotp(ctx, nil)
	switch {
	case err != nil:
		return err
	case state.GetProvider() != "":
		return &model.Error{Kind: model.KindUnsupported, Detail: "you sign in through " + state.GetProvider(), Remedy: "set up a second factor there"}
	case state.GetEnabled():
		return &model.Error{Kind: model.KindExists, Detail: "TOTP is already on", Remedy: "turn it off first"}
	}
	return nil
}

// BeginTotp generates a secret, which the caller's session holds until it is confirmed.
func (t *totpService) BeginTotp(ctx context.Context, q *apiv1.BeginTotpRequest) (*apiv1.BeginTotpResponse, error) {
	if err := t.refuseEnrolled(ctx); err != nil {
		return nil, err
	}
	s, caller := t.sessions, CallerOf(ctx)
	if err := s.recheck(ctx, &caller, q.GetPassword()); err != nil {
		s.audit.Refused(ctx, totpRow(&caller, "on", err))
		return nil, err
	}
	s.Lockout.refund(caller.Session.Name, caller.Address)
	key, err := totp.Generate(totp.GenerateOpts{Issuer: "banyan", AccountName: caller.Session.Name + "@" + s.node, Period: totpPeriod})
	if err != nil {
		return nil, err
	}
	rows, err := qrRows(key.URL())
	if err != nil {
		return nil, err
	}
	s.factors.mu.Lock()
	defer s.factors.mu.Unlock()
	caller.Session.enrolling = key.Secret()
	return &apiv1.BeginTotpResponse{Secret: key.Secret(), Url: key.URL(), QrRows: rows}, nil
}

// qrRows encodes text as a QR code, in a form that both a page and a terminal can draw.
func qrRows(text string) ([]string, error) {
	const margin = 4 // modules; scanners need it
	code, err := qr.Encode(text, qr.L, qr.Auto)
	if err != nil {
		return nil, err
	}
	size := code.Bounds().Dx()
	var rows []string
	for y := -margin; y < size+margin; y++ {
		var row []byte
		for x := -margin; x < size+margin; x++ {
			module := byte('0')
			if min(x, y) >= 0 && max(x, y) < size && color.GrayModel.Convert(code.At(x, y)) == (color.Gray{}) {
				module = '1'
			}
			row = append(row, module)
		}
		rows = append(rows, string(row))
	}
	return rows, nil
}

// ConfirmTotp turns TOTP on once a code shows that the app has the secret.
func (t *totpService) ConfirmTotp(ctx context.Context, q *apiv1.ConfirmTotpRequest) (*apiv1.ConfirmTotpResponse, error) {
	s, caller := t.sessions, CallerOf(ctx)
	s.factors.mu.Lock()
	defer s.factors.mu.Unlock()
	if err := t.refuseEnrolled(ctx); err != nil {
		return nil, err
	}
	own := caller.Session
	if own.enrolling == "" {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "this session is not setting up TOTP", Remedy: "start again"}
	}
	f := &factor{Secret: own.enrolling}
	if f.spend(q.GetCode(), s.factors.env.Now()) == "" {
		return nil, s.factors.wrongCode(model.KindInvalid)
	}
	// Sessions end first: after the commit nothing may fail, or the recovery codes would be lost.
	s.EndWhere(func(open *Session) bool { return open.User == own.User && open != own })
	if err := s.Sync(ctx); err != nil {
		return nil, err
	}
	codes := f.generateRecovery()
	if err := s.factors.save(ctx, own.User, f, totpRow(&caller, "on", nil)); err != nil {
		return nil, err
	}
	own.enrolling = ""
	return &apiv1.ConfirmTotpResponse{RecoveryCodes: codes}, nil
}

// RemoveTotp turns TOTP off, given both factors.
func (t *totpService) RemoveTotp(ctx context.Context, q *apiv1.RemoveTotpRequest) (*apiv1.TotpState, error) {
	caller, err := sessionCaller(ctx)
	if err != nil {
		return nil, err
	}
	if err := t.remove(ctx, caller, q); err != nil {
		t.sessions.audit.Refused(ctx, totpRow(caller, "off", err))
		return nil, err
	}
	return &apiv1.TotpState{}, nil
}

func (t *totpService) remove(ctx context.Context, caller *Caller, q *apiv1.RemoveTotpRequest) error {
	s := t.sessions
	if err := s.recheck(ctx, caller, q.GetPassword()); err != nil {
		return err
	}
	s.factors.mu.Lock()
	defer s.factors.mu.Unlock()
	f, err := s.factors.load(ctx, caller.Session.User)
	if err != nil {
		return err
	}
	if f != nil && f.spend(q.GetCode(), s.factors.env.Now()) == "" {
		return s.factors.wrongCode(model.KindDenied)
	}
	s.Lockout.succeeded(caller.Session.Name, caller.Address)
	return s.factors.save(ctx, caller.Session.User, nil, totpRow(caller, "off", nil))
}
