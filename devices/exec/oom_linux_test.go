package exec

import (
	"bufio"
	"context"
	"os/exec"
	"testing"
	"time"
)

const awaitOOMScore = "until grep -qx 1000 /proc/self/oom_score_adj; do sleep 0.02; done"

func TestProgramsAreKilledBeforeTheNode(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if _, err := run(ctx, &options{program: script(t, t.TempDir(), "plugin", awaitOOMScore)}); err != nil {
		t.Errorf("the program's oom_score_adj does not become 1000: %v", err)
	}
}

func TestEarlyChildrenAreKilledBeforeTheNode(t *testing.T) {
	cmd := exec.Command("timeout", "20", "sh", "-c", "echo started; "+awaitOOMScore)
	cmd.SysProcAttr = attributes()
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	bufio.NewScanner(out).Scan()

	defer preferForOOMKill(cmd.Process.Pid)()
	if err := cmd.Wait(); err != nil {
		t.Errorf("the child's oom_score_adj does not become 1000: %v", err)
	}
}
