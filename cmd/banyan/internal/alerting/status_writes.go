package alerting

import (
	"context"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
)

// diskWrites are the bytes that a node writes. What is unknown is nil.
type diskWrites struct {
	Total  *int64 `json:"disk_written,omitempty"`
	PerDay *int64 `json:"disk_written_per_day,omitempty"`
}

// fetchDiskWrites returns nothing for a user who may not read /system.
func fetchDiskWrites(ctx context.Context, client *cli.Client) diskWrites {
	read := func(address string) *int64 {
		reading, err := client.Trees.Get(client.Prove(ctx), &apiv1.GetRequest{Address: address})
		if err != nil || reading.GetQuality() != "good" {
			return nil
		}
		bytes, err := strconv.ParseInt(reading.GetValue().GetStringValue(), 10, 64)
		if err != nil {
			return nil
		}
		return &bytes
	}

	total := read("/system:disk_written")
	if total == nil {
		return diskWrites{}
	}
	return diskWrites{total, read("/system:disk_written_per_day")}
}

// sections returns the line for `status`, if there is anything to say.
func (w diskWrites) sections(node string) []*cli.Table {
	t := &cli.Table{}
	switch {
	case w.PerDay != nil:
		t.Add(node + " writes " + cli.BytesText(*w.PerDay) + " a day to disk")
	case w.Total != nil:
		t.Add(node + " has written " + cli.BytesText(*w.Total) + " to disk since it started; too early for a daily rate")
	default:
		return nil
	}
	return []*cli.Table{t}
}
