package topologies

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/topologies/internal/refbuilding"

	"go.yaml.in/yaml/v4"
)

var airHandlerMimic = demoDashboard{
	name: "air-handler", label: "Air handler", description: "Live over BACnet. Try another setpoint, or override the fan.",
	plan: "air-handler.svg", span: 15 * time.Minute,
}

// ServeBuilding runs the BACnet controllers of a simulated building on loopback until ctx ends, at a
// UDP port or, for 0, at free ones. Once they answer, it writes the settings files hvac.yaml and then
// access.yaml into dir, and calls progress.
func ServeBuilding(ctx context.Context, dir string, port uint16, progress func(line string)) error {
	b, err := refbuilding.Start(port)
	if err != nil {
		return err
	}
	defer b.Close()

	mimic, err := airHandlerMimic.contexts()
	if err != nil {
		return err
	}
	systems := map[string][]demoContext{refbuilding.HVAC: mimic}
	for _, c := range b.Controllers {
		systems[c.System] = append(systems[c.System], controllerContext(c))
	}

	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	for _, system := range []string{refbuilding.HVAC, refbuilding.Access} {
		file := filepath.Join(dir, system+".yaml")
		if err := writeSettings(file, systems[system]); err != nil {
			return err
		}
		progress(fmt.Sprintf("%s is running; add it to a node with `banyan apply %s`", system, file))
	}

	<-ctx.Done()
	return nil
}

func controllerContext(c refbuilding.Controller) demoContext {
	return demoContext{model.MustPath("/devices/" + c.Name), "bacnet", c.Label, map[string]model.Value{
		"address":       model.String(c.Address),
		"instance":      model.Int64(int64(c.Instance)),
		"alarms":        model.String("register"),
		"poll_interval": model.Duration(3 * time.Second),
	}}
}

func writeSettings(file string, contexts []demoContext) error {
	declared := map[string]any{}
	for _, c := range contexts {
		texts := map[string]string{}
		for name, value := range c.settings {
			texts[name] = value.String()
		}
		declared[c.path.String()] = map[string]any{"kind": c.kind, "label": c.label, "settings": texts}
	}

	source, err := yaml.Marshal(map[string]any{"contexts": declared})
	if err != nil {
		return err
	}
	return atomicfile.Replace(file, append([]byte("version: 1\npath: /\n"), source...), 0o644)
}
