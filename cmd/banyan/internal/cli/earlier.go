package cli

import (
	"context"

	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
)

// EarlierDevice reports whether the history of an earlier device is kept apart from that of the one at a path.
func EarlierDevice(ctx context.Context, client *Client, path model.Path) (bool, error) {
	at := model.Address{Path: path, Name: devices.SettingEarlier}
	got, err := Ask(ctx, client, "get", at, client.Trees.Get, &apiv1.GetRequest{Address: at.String()})
	return got.GetValue().GetStringValue() != "", err
}
