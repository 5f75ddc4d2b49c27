package devices

import "context"

// PollSoon requests an early poll of the device whose Stream was given ctx. The rate limit of
// prompted polls applies. It does not wait.
func PollSoon(ctx context.Context) {
	if l, ok := ctx.Value(instanceKey{}).(*instance); ok {
		l.prompt()
	}
}
