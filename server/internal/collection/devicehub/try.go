package devicehub

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// FunctionTest is the function of /devices that tries settings before a device is created.
const FunctionTest = "test"

// Limits of tests.
const (
	maxTests    = 4
	maxTestTime = time.Minute
)

var testFunction = model.Function{
	Name: FunctionTest, Right: model.RightConfigure,
	Description: "Polls a device once without creating it, and fails if the poll does. It needs the rights to create that device.",
	Parameters: []model.Field{
		{Name: "kind", Type: model.TypeString, Description: "One of dns, http, modbus, ping, prometheus, snmp, sql, tcp."},
		{Name: "hints", Type: model.TypeTable, Secret: true, Description: "The settings, as a table with the columns name and value. Secrets in it are not recorded."},
	},
	Results: []model.Field{
		{Name: "values", Type: model.TypeInt64, Description: "Number of good values that the poll read."},
		{Name: "took", Type: model.TypeDuration, Description: "How long it took."},
	},
}

// test polls a device that the caller could create.
func (k *folderController) test(ctx context.Context, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	h := k.hub
	kind := devices.Argument(arguments, "kind").Text()
	if testable := h.kinds.Where(func(t *model.Traits) bool { return t.Testable }); !slices.Contains(testable, kind) {
		return nil, &model.Error{
			Kind: model.KindUnsupported, Detail: "only these kinds can be tested before they are created: " + strings.Join(testable, ", "),
			Remedy: "create the device, and call its function " + devices.FunctionPollNow,
		}
	}
	texts, err := hintTexts(devices.Argument(arguments, "hints"), model.Value{})
	if err != nil {
		return nil, err
	}
	settings, err := h.authorizeTest(ctx, kind, texts, by)
	if err != nil {
		return nil, err
	}
	ctx, end, err := h.beginTest(ctx)
	if err != nil {
		return nil, err
	}
	defer end()

	began := time.Now()
	good, err := h.Manager.Try(ctx, kind, settings)
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "values", Value: model.Int64(int64(good))}, {Name: "took", Value: model.Duration(time.Since(began))}}, nil
}

// typedSettings returns the settings of a device, by name and as the arguments that create it.
func (h *Hub) typedSettings(kind string, texts map[string]string) (devices.Settings, []model.Argument, error) {
	var arguments []model.Argument
	settings, schema := devices.Settings{}, h.kinds[kind].Schema
	for _, name := range sortedKeys(texts) {
		at := schema.SettingIndex(name)
		if at < 0 {
			return nil, nil, model.Errorf(model.KindInvalid, "the kind %s has no setting %.64q", kind, name)
		}
		v, err := model.ParseText(schema.Settings[at].Type, texts[name])
		if err != nil { // its text may quote a secret
			return nil, nil, devices.BadSetting(name, "it is not a valid %s", schema.Settings[at].Type)
		}
		settings[name] = v
		arguments = append(arguments, model.Argument{Name: name, Value: v})
	}
	return settings, arguments, nil
}

// authorizeTest parses the settings of a device, and fails unless the caller could create it.
func (h *Hub) authorizeTest(ctx context.Context, kind string, texts map[string]string, by access.Principal) (devices.Settings, error) {
	settings, arguments, err := h.typedSettings(kind, texts)
	if err != nil {
		return nil, err
	}
	edit := router.Edit{Op: controller.OpCreate, Kind: kind, Settings: arguments}
	if method := strings.ToUpper(texts["method"]); kind == "http" && !slices.Contains([]string{"", "GET", "HEAD", "OPTIONS"}, method) {
		return nil, &model.Error{
			Kind: model.KindUnsupported, Detail: "a test sends only GET, HEAD or OPTIONS, because the audit log does not record its settings",
			Remedy: "create the device, and call its function " + devices.FunctionPollNow,
		}
	}
	// A dry run applies every rule that creating the device would, for each of its settings.
	if edit.Path, err = controller.DevicesPath.Child("test-" + strconv.FormatInt(time.Now().UnixNano(), 36)); err != nil {
		return nil, err
	}
	if _, err := h.router.Execute(ctx, by, router.Request{Op: controller.OpApply, Edits: []router.Edit{edit}, DryRun: true}); err != nil {
		return nil, err
	}
	return settings, nil
}

// beginTest applies the limits of tests. On success the caller must call end.
func (h *Hub) beginTest(ctx context.Context) (limited context.Context, end func(), err error) {
	if h.tests.Add(1) > maxTests {
		h.tests.Add(-1)
		return nil, nil, &model.Error{Kind: model.KindExhausted, Detail: "too many tests are running", Remedy: "try again in a moment"}
	}
	limited, cancel := context.WithTimeout(ctx, maxTestTime)
	return limited, func() {
		cancel()
		h.tests.Add(-1)
	}, nil
}
