package checks

import (
	"context"

	"banyan/access"
	"banyan/model"
)

// The functions with which a handover keeps each row of a device at its path. They belong to this context
// because a right on devices with "related" includes it.
const (
	FunctionExportKeys = "export_row_keys"
	FunctionImportKeys = "import_row_keys"
	// FieldKeys is the result of the first, and a parameter of the second.
	FieldKeys = "keys"
)

var (
	keysField = model.Field{Name: FieldKeys, Type: model.TypeBytes, Description: "In a format that only nodes read."}

	exportKeysFunction = model.Function{
		Name: FunctionExportKeys, Right: model.RightConfigure, Idempotent: true,
		Description: "Returns which row of a device has, or had, which path. A handover calls it.",
		Parameters:  []model.Field{deviceField}, Results: []model.Field{keysField},
	}
	importKeysFunction = model.Function{
		Name: FunctionImportKeys, Right: model.RightConfigure, Idempotent: true,
		Description: "Gives a result of " + FunctionExportKeys + " to the device that is created at a path within 5 minutes. A handover calls it.",
		Parameters:  []model.Field{deviceField, keysField},
	}
)

// RowKeeper stores the keys of the rows of devices.
type RowKeeper interface {
	RowKeys(ctx context.Context, device model.ContextID) ([]byte, error)
	ExpectRowKeys(path model.Path, data []byte) error
}

func (s *Service) exportKeys(ctx context.Context, by access.Principal, device model.Path) ([]model.Argument, error) {
	id, err := s.configurable(by, device)
	if err != nil {
		return nil, err
	}

	keys, err := s.cfg.Rows.RowKeys(ctx, id)
	seesAll := s.cfg.Router.Decider().Decide(access.Question{Principal: by, Entity: access.EverythingBelow(device), Need: model.RightView}).Allowed
	switch {
	case len(keys) > 0 && !seesAll:
		return nil, errHiddenPart
	case len(keys) > model.MaxValueBytes:
		return nil, model.Errorf(model.KindExhausted, "the keys of its rows are larger than %d bytes", model.MaxValueBytes)
	}
	return []model.Argument{{Name: FieldKeys, Value: model.Bytes(keys)}}, err
}

func (s *Service) importKeys(by access.Principal, device model.Path, keys []byte) error {
	if err := mayBelow(s.cfg.Tree, s.cfg.Router.Decider(), by, device, model.RightConfigure); err != nil {
		return err
	}
	return s.cfg.Rows.ExpectRowKeys(device, keys)
}
