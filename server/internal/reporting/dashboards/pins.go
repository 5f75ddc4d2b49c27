package dashboards

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const maxControls = 4

// symbolFields lists what each symbol takes besides the fields of every pin.
var symbolFields = map[string]string{
	"pump":    "above on off rotate",
	"valve":   "above on off rotate",
	"breaker": "above on off rotate",
	"fan":     "above on off",
	"door":    "above on off rotate",
	"lamp":    "above on off",
	"tank":    "min max",
}

// pin places a variable on a plan, in percent of its width and height: as a value or as a symbol.
type pin struct {
	Variable string    `json:"variable"`
	X        float64   `json:"x"`
	Y        float64   `json:"y"`
	Label    string    `json:"label"`
	Symbol   string    `json:"symbol"`
	Rotate   int       `json:"rotate"`
	Above    *float64  `json:"above"`
	On       []string  `json:"on"`
	Off      []string  `json:"off"`
	Min      float64   `json:"min"`
	Max      *float64  `json:"max"`
	Controls []control `json:"controls"`
}

// control is a button below a pin. It calls a function, or writes Value or what the user enters.
type control struct {
	Target string `json:"target"`
	Label  string `json:"label"`
	Value  string `json:"value"`
}

func checkPinKeys(given map[string]any) error {
	symbol, _ := given["symbol"].(string)
	if symbol != "" && symbolFields[symbol] == "" {
		return fmt.Errorf("the symbol %.40q is none of %s", symbol, strings.Join(slices.Sorted(maps.Keys(symbolFields)), ", "))
	}
	if err := checkKeys(given, "variable x y label symbol controls "+symbolFields[symbol], "a "+cmp.Or(symbol, "pin")); err != nil {
		return err
	}
	controls, _ := given["controls"].([]any)
	for _, c := range controls {
		object, _ := c.(map[string]any)
		if err := checkKeys(object, "target label value", "a control"); err != nil {
			return err
		}
	}
	return nil
}

func (p *pin) check() error {
	maximum := 100.0
	if p.Max != nil {
		maximum = *p.Max
	}
	switch {
	case min(p.X, p.Y) < 0 || max(p.X, p.Y) > 100:
		return errors.New("x and y of a pin must be 0 to 100 percent")
	case !slices.Contains([]int{0, 90, 180, 270}, p.Rotate):
		return errors.New("rotate must be 0, 90, 180 or 270")
	case p.Min >= maximum:
		return errors.New("max of a tank must be greater than min")
	case (len(p.On) == 0) != (len(p.Off) == 0):
		return errors.New("give the values of both states, on and off: any other value is shown as unknown")
	case slices.ContainsFunc(p.On, func(value string) bool { return slices.Contains(p.Off, value) }):
		return errors.New("a value cannot mean both on and off")
	case p.Above != nil && (*p.Above < 0 || len(p.On) > 0):
		return errors.New("above must not be negative, or be combined with on and off")
	case len(p.Controls) > maxControls:
		return fmt.Errorf("a pin has at most %d controls", maxControls)
	}
	for _, c := range p.Controls {
		if err := checkAddress("target", c.Target); err != nil {
			return err
		}
	}
	return checkAddress("variable", p.Variable)
}
