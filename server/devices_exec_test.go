package server

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// addProgram puts a shell script into the folder of a node's programs and returns its path.
func addProgram(t *testing.T, dir, name, text string) string {
	t.Helper()
	file := filepath.Join(dir, programsFolder, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	// A process forked meanwhile would inherit the open file, and the script would fail with ETXTBSY.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(file, []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestRelayNamesTheOwnerOfALocalSetting(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, region, berlin := makeNode(t, "hq"), makeNode(t, "region"), makeNode(t, "berlin")
	linkUp(berlin, region, "berlin", "/berlin", "configure")
	linkUp(region, hq, "region", "/north", "configure")
	program := addProgram(t, berlin.dir, "room", "echo temperature=21.5")
	settings := []model.Argument{textArgument("program", program), textArgument("points", "temperature:float64:K")}
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/room"), Kind: "exec", Arguments: settings}); err != nil {
		t.Fatal(err)
	}
	hq.waits("/north/berlin/devices/room:temperature", is("21.5 good"))

	_, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/north/berlin/devices/room"), Name: "program", Value: model.String(program)})
	if err == nil || !strings.Contains(err.Error(), "at berlin itself only") {
		t.Errorf("two tiers up: %v", err)
	}
}

// TestWhatRunsIsSetAtTheNode checks that a program configured locally runs, and that its points can
// be read over a link. A remote administrator can neither create a device that runs a program nor
// change what one runs, but can change its other settings.
func TestWhatRunsIsSetAtTheNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "administer")
	rules := auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/admin-at-hq"), Kind: controller.KindForeign, Arguments: []model.Argument{
		textArgument("person", "admin@hq"), {Name: "rules", Value: rules},
	}}); err != nil {
		t.Fatal(err)
	}
	room, other := addProgram(t, berlin.dir, "room", "echo temperature=21.5"), addProgram(t, berlin.dir, "other", "echo temperature=99")
	settings := []model.Argument{textArgument("program", room), textArgument("points", "temperature:float64:K")}
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/room"), Kind: "exec", Arguments: settings}); err != nil {
		t.Fatal(err)
	}
	hq.waits("/sites/berlin/devices/room:temperature", is("21.5 good"))
	for _, name := range []string{"program", "arguments", "environment", "secret_environment"} {
		value := model.String("X=1")
		if name == "program" {
			value = model.String(other)
		}
		_, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/sites/berlin/devices/room"), Name: name, Value: value})
		hidden := name == "secret_environment" && model.KindOf(err) == model.KindNotFound // secrets do not even show
		if !hidden && (model.KindOf(err) != model.KindDenied || !strings.Contains(err.Error(), "at berlin itself only")) {
			t.Errorf("%s over a link: %v", name, err)
		}
	}
	_, err := hq.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/sites/berlin/devices/mine"), Kind: "exec", Arguments: settings})
	if model.KindOf(err) != model.KindDenied {
		t.Errorf("created over a link: %v", err)
	}
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/sites/berlin/devices/room"), Name: "points", Value: model.String("temperature:float64:C")}); err != nil {
		t.Errorf("points over a link: %v", err)
	}
	hq.waits("/sites/berlin/devices/room:temperature", is("21.5 good"))
}
