package host

import (
	"context"
	"slices"

	"banyan/devices"
	"banyan/model"
)

// componentFolder is a folder for one type of host component, such as disks, with a child for each.
type componentFolder struct {
	devices.Rows
	schema *model.Schema
	read   func(ctx context.Context) ([]component, error)

	prepare func(publish devices.Publisher) error // called before read; may be nil
}

// maxComponents limits the children of each folder. A container host can have thousands of interfaces.
const maxComponents = 1000

// component holds the readings of one disk, network interface, watched program or systemd unit.
type component struct {
	name  string
	batch batch
}

func (f *componentFolder) poll(ctx context.Context, publish devices.Publisher) error {
	if f.prepare != nil {
		if err := f.prepare(publish); err != nil {
			return err
		}
	}
	components, err := f.read(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return model.Errorf(model.KindInternal, "%s cannot be read: %w", f.Segment, err)
	}
	slices.SortFunc(components, func(a, b component) int { return compareNames(a.name, b.name) })
	components = components[:min(len(components), maxComponents)]
	rows := make([]devices.Row, len(components))
	for i, c := range components {
		rows[i] = devices.Row{Name: c.name, Schema: f.schema}
	}
	children, err := f.Place(publish, rows)
	if err != nil {
		return err
	}
	for i, c := range components {
		children[i].Publish(c.batch)
	}
	return nil
}

// compareNames puts shorter names first, so that eth2 stands before eth10 and / before /var.
func compareNames(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	if a < b {
		return -1
	}
	if a > b {
		return 1
	}
	return 0
}
