package admin

import (
	"context"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/apiv1"
)

const loginAttempts = 4

// loginPatiently logs in to a node that has just started. On a slow machine, that node may still be too busy
// to finish a TLS handshake in time.
func loginPatiently(ctx context.Context, client *cli.Client, user, password string) (*apiv1.LoginResponse, error) {
	for attempt := 1; ; attempt++ {
		bounded, stop := client.Bound(ctx)
		session, err := client.Login(bounded, user, password)
		stop()

		kind := model.KindOf(err)
		unanswered := err != nil && (kind == model.KindUnavailable || kind == model.KindTimeout)
		if !unanswered || attempt == loginAttempts || !backoff.Sleep(ctx, time.Second) {
			return session, err
		}
	}
}
