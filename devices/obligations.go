package devices

import (
	"context"

	"banyan/model"
)

// Obligations are what a device has promised to do later, such as ending timed overrides.
type Obligations struct {
	State   []byte // in the driver's own format, at most 256 KiB; empty if there are none
	Summary string // for users: what is pending, and how to end it
}

// ObligationStore is a device's own Publisher if it can store obligations. They are stored with the
// node's settings, so they survive a restart and a failover. While a device has any, the node refuses
// to remove or disable it, or to change its Identified setting.
type ObligationStore interface {
	Obligations(ctx context.Context) (Obligations, error)
	// SaveObligations replaces them, and returns when that is durable.
	SaveObligations(ctx context.Context, o Obligations) error
}

// LoadObligations returns a device's stored obligations.
func LoadObligations(ctx context.Context, p Publisher) (Obligations, error) {
	if store, ok := p.(ObligationStore); ok {
		return store.Obligations(ctx)
	}
	return Obligations{}, nil
}

// SaveObligations replaces them.
func SaveObligations(ctx context.Context, p Publisher, o Obligations) error {
	if store, ok := p.(ObligationStore); ok {
		return store.SaveObligations(ctx, o)
	}
	return model.Errorf(model.KindUnsupported, "this node cannot store what a device has to do later")
}

func (g *guardedPublisher) Obligations(ctx context.Context) (Obligations, error) {
	return LoadObligations(ctx, g.to)
}

func (g *guardedPublisher) SaveObligations(ctx context.Context, o Obligations) error {
	if err := g.checkOpen("obligations"); err != nil {
		return err
	}
	return SaveObligations(ctx, g.to, o)
}
