package topologies

import (
	"context"
	"time"

	"banyan/model"
)

var demoStatusPage = model.MustPath("/status-pages/city")

// demoServices are the rows of the demo's status page: a public name and a device.
var demoServices = [][2]string{
	{"Water supply", "/regions/north/sites/berlin/devices/pump-1"},
	{"Water supply", "/regions/north/sites/berlin/devices/pump-2"},
	{"Power grid", "/regions/north/sites/hamburg/devices/feeder-a"},
	{"Power grid", "/regions/north/sites/hamburg/devices/feeder-b"},
	{"Hospital cooling", "/regions/south/sites/lisbon/devices/chiller-1"},
}

// addStatusPage publishes the demo's status page, unless an earlier run in this directory has made it.
func addStatusPage(ctx context.Context, client *Client) error {
	if _, there, err := client.lookup(ctx, demoStatusPage); there || err != nil {
		return err
	}

	services := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "device", Type: model.TypeString}}}
	for _, row := range demoServices {
		if err := awaitMounted(ctx, client, model.MustPath(row[1])); err != nil {
			return err
		}
		services.Rows = append(services.Rows, []model.Value{model.String(row[0]), model.String(row[1])})
	}
	settings := map[string]model.Value{"title": model.String("City services"), "services": model.TableValue(services)}
	if err := client.create(ctx, demoStatusPage, "status-page", "", settings); err != nil {
		return err
	}
	_, err := client.call(ctx, demoStatusPage, "publish", nil)
	return err
}

// awaitMounted waits until a context has come up through the links.
func awaitMounted(ctx context.Context, client *Client, path model.Path) error {
	for until := time.Now().Add(time.Minute); time.Now().Before(until); sleep(ctx, linkPollInterval) {
		if _, there, err := client.lookup(ctx, path); there || err != nil {
			return err
		}
	}
	return model.Errorf(model.KindTimeout, "%s is not mounted after a minute", path)
}
