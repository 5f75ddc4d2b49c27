package eventrecorder

import (
	"context"

	"banyan/model"
)

const functionCompact = "compact"

var compactFunction = model.Function{
	Name: functionCompact, Right: model.RightAdminister, Idempotent: true,
	Description: "Seals the current file and compacts all stored events now. Returns when that is done. Full files are compacted in the background anyway.",
	Results: []model.Field{
		{Name: "bytes_before", Type: model.TypeInt64, Unit: "B", Description: "The size of the log before."},
		{Name: "bytes", Type: model.TypeInt64, Unit: "B", Description: "Its size now."},
	},
}

func (e *Log) compact(ctx context.Context) ([]model.Argument, error) {
	before := e.Kept.Bytes()
	err := e.Kept.Compact(ctx)
	e.publish(ctx)
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "bytes_before", Value: model.Int64(before)}, {Name: "bytes", Value: model.Int64(e.Kept.Bytes())}}, nil
}
