package push

import (
	"context"

	"banyan/devices"
)

type laterKey struct{}

// Later returns a context for one call of the function push, which then returns before its readings are on
// disk. The caller waits for the disk by calling stored, and can submit more messages in the meantime.
func Later(ctx context.Context) (_ context.Context, stored func(context.Context) error) {
	handed := make(chan *devices.Delivery, 1)
	return context.WithValue(ctx, laterKey{}, handed), func(ctx context.Context) error {
		select {
		case delivery := <-handed:
			return delivery.Wait(ctx)
		default: // the call did not get that far, or went to another node
			return nil
		}
	}
}

// awaitDelivery waits for a delivery, unless the caller has used Later and waits itself.
func awaitDelivery(ctx context.Context, delivery *devices.Delivery) error {
	handed, _ := ctx.Value(laterKey{}).(chan *devices.Delivery)
	select {
	case handed <- delivery:
		return nil
	default:
		return delivery.Wait(ctx)
	}
}
