package devices

import "context"

// PollSoon has the device whose Stream was given ctx polled ahead of its schedule, within the limits
// of prompted polls. It does not wait.
func PollSoon(ctx context.Context) {
	if l, ok := ctx.Value(instanceKey{}).(*instance); ok {
		l.prompt()
	}
}
