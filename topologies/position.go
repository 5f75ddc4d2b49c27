package topologies

import (
	"context"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"go.yaml.in/yaml/v4"
)

// position reads `[52.52, 13.405]` or the text `52.52, 13.405`.
func (p *parser) position(e yamlfile.Entry) model.Location {
	parts := []*yaml.Node{e.Value}
	if e.Value.Kind == yaml.SequenceNode {
		parts = e.Value.Content
	}
	var texts []string
	for _, part := range parts {
		text, ok := p.Text(part, "a position")
		if !ok {
			return model.Location{}
		}
		texts = append(texts, text)
	}
	location, err := model.ParseLocation(strings.Join(texts, ","))
	if err != nil {
		p.Fault(yamlfile.MarkOf(e.Value), "write position: [LATITUDE, LONGITUDE]", err)
	}
	return location
}

// applyPosition gives a context the position that the file declares. Without one in the file, the
// context keeps what it has.
func (c *configurer) applyPosition(ctx context.Context, target *configTarget, d *Device) error {
	if !d.Position.Known {
		return nil
	}
	info, err := target.client.describe(ctx, d.Path)
	if err != nil {
		return err
	}
	now, wanted := info.GetPosition(), d.Position
	if now.GetFrom() == d.Path.String() && now.GetLatitude() == wanted.Latitude && now.GetLongitude() == wanted.Longitude {
		return nil
	}
	change := &apiv1.ChangeEdit{Position: &apiv1.PositionChange{Latitude: &wanted.Latitude, Longitude: &wanted.Longitude}}
	edit := &apiv1.Edit{Path: d.Path.String(), Operation: &apiv1.Edit_Change{Change: change}}
	_, err = callAPI(ctx, target.client, target.client.Tree.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
	return err
}
