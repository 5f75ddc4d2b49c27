package topologies

import (
	"context"
	"errors"
	"fmt"

	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/proto/apiv1"
)

// context reads an entry of a node's `contexts`. Only its form is checked here. Kinds and values
// are validated by the running node, so a file can declare every kind that the node has.
func (p *parser) context(e yamlfile.Entry) (Device, bool) {
	c := Device{at: yamlfile.MarkOf(e.Key)}
	var err error
	if c.Path, err = model.ParsePath(e.Name); err != nil {
		p.Fault(c.at, "write a full path, like /channels/ops", err)
	} else if c.Path.IsRoot() {
		p.Add(c.at, "write a full path, like /channels/ops", "the root is not a context")
	}
	entries, ok := p.Mapping(e.Value, "a context")
	for _, e := range entries {
		if e.Name == "position" {
			c.Position = p.position(e)
			continue
		}
		text, fine := p.Text(e.Value, "the setting "+e.Name)
		switch {
		case !fine:
		case e.Name == "kind":
			c.Kind = text
		case e.Name == "label":
			c.Label = text
		default:
			c.Settings = append(c.Settings, Setting{Name: e.Name, Text: text, at: yamlfile.MarkOf(e.Key), value: yamlfile.MarkOf(e.Value)})
		}
	}
	return c, ok && err == nil
}

// checkContexts finds contexts that another section of the file declares too, or that lie in a
// mounted tree.
func (p *parser) checkContexts(n *Node) {
	for i := range n.Contexts {
		c := &n.Contexts[i]
		for _, others := range [][]Device{n.Devices, n.Rules} {
			for j := range others {
				if others[j].Path == c.Path {
					p.Add(c.at, "declare each context once", "%s: %s is already declared (%s)", n.Name, c.Path, others[j].at)
				}
			}
		}
		for j := range p.topology.Links {
			l := &p.topology.Links[j]
			for _, part := range l.Parts() {
				if l.Consumer == n.Name && !part.Mount.IsRoot() && part.Mount.Contains(c.Path) {
					p.Add(c.at, "declare it under the node that owns it", "%s: %s is in the tree mounted from %s", n.Name, c.Path, l.Provider)
				}
			}
		}
	}
}

// applyContexts applies a node's contexts in the order of the file. An error carries the position of
// the context that the node refused.
func (c *configurer) applyContexts(ctx context.Context, n *Node) error {
	for i := range n.Contexts {
		declared := &n.Contexts[i]
		err := c.applyContext(ctx, c.nodes[n.Name], declared)
		if err == nil {
			err = c.applyPosition(ctx, c.nodes[n.Name], declared)
		}
		if err != nil {
			return fmt.Errorf("%s: %s (%s): %w", n.Name, declared.Path, declared.at, err)
		}
	}
	return nil
}

// applyContext creates a context, or changes the settings that differ. One that existed before, such
// as /system, is not recorded as created, so it stays when the file no longer names it.
func (c *configurer) applyContext(ctx context.Context, target *configTarget, d *Device) error {
	path := d.Path.String()
	info, there, err := target.client.lookup(ctx, d.Path)
	if err != nil {
		return err
	}
	if there && d.Kind != "" && d.Kind != info.GetKind() {
		if !target.created[path] {
			return &model.Error{Kind: model.KindExists, Detail: "a context of kind " + info.GetKind() + " is already there", Remedy: "choose another path, or leave out kind"}
		}
		if err := target.client.remove(ctx, d.Path); err != nil {
			return err
		}
		there = false
	}
	if !there && d.Kind == "" {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no such context", Remedy: "add a kind to create it"}
	}
	texts := map[string]string{}
	for _, s := range d.Settings {
		if !there || differs(info, &s) {
			texts[s.Name] = s.Text
		}
	}
	edit := &apiv1.Edit{Path: path, Operation: &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: d.Kind, Label: d.Label, Texts: texts}}}
	if there {
		change := &apiv1.ChangeEdit{Texts: texts}
		if d.Label != "" && d.Label != info.GetLabel() {
			change.Label = &d.Label
		} else if len(texts) == 0 {
			return nil
		}
		edit.Operation = &apiv1.Edit_Change{Change: change}
	}
	_, err = callAPI(ctx, target.client, target.client.Tree.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
	if refusal := (*model.Error)(nil); errors.As(err, &refusal) {
		refusal.Edit, refusal.Op, refusal.Path = 0, "", model.Root // the caller names the context
	}
	if err == nil && !there {
		target.created[path] = true
	}
	return err
}

// differs reports whether a setting has to be sent. A secret cannot be read, so it is always sent.
func differs(info *apiv1.ContextInfo, s *Setting) bool {
	reading, known := settingOf(info, s.Name)
	if !known {
		return true
	}
	t, err := model.ParseType(reading.GetType())
	if err != nil {
		return true
	}
	wanted, err := model.ParseText(t, s.Text)
	return err != nil || !wanted.Equal(valueOf(reading))
}
