package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Account is the part of the node's handlers that changes the caller's own account.
type Account interface {
	ChangePassword(context.Context, *apiv1.ChangePasswordRequest) (*apiv1.ChangePasswordResponse, error)
}

// PasswordChange is the caller's current and new password.
type PasswordChange struct {
	_        struct{} `additionalProperties:"false"`
	Current  string   `json:"current" maxLength:"1024" format:"password" doc:"A wrong one counts towards the lockout, like a failed login."`
	Password string   `json:"password" maxLength:"1024" format:"password" doc:"The new password."`
}

type passwordRequest struct{ Body PasswordChange }

func (h *Handler) addPassword() {
	register(h, operation{
		id: "changePassword", tag: "session", method: http.MethodPut, path: "/session/password", summary: "Change one's own password",
		description: "Needs no rights. The caller's other sessions end; this one and API tokens stay valid.",
		problems:    []problemCase{badRequest, {http.StatusForbidden, "The current password is wrong, or the caller uses an API token."}, conflict, tooLarge, wrongType},
	}, func(ctx context.Context, in *passwordRequest) (*closedAnswer, error) {
		done, err := h.cfg.Account.ChangePassword(ctx, &apiv1.ChangePasswordRequest{Current: in.Body.Current, Password: in.Body.Password})
		if err != nil {
			return nil, err
		}
		return &closedAnswer{Closed{Ended: done.GetEnded()}}, nil
	})
}
