package server

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRestoredConsumerReportsAGap expects one gap for each restore, and none from a device that is newer.
func TestRestoredConsumerReportsAGap(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := backup.NewKey()
	check(err)
	n, broker := startNode(t), startKafka(t, "1000000")
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DefaultProduceTopic("t"))
	check(err)
	defer producer.Close()

	read := func(path, where string) []*apiv1.Event {
		page, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: path, Where: where}})
		check(err)
		return page.GetEvents()
	}
	gapsAfter := func(path, text string) []*apiv1.Event {
		check(producer.ProduceSync(t.Context(), kgo.StringRecord(text)).FirstErr())
		waittest.Until(t, text+" is stored", func() bool { return len(read(path, `message == "`+text+`"`)) > 0 })
		return read(path, `name == "gap"`)
	}
	call := func(function string, arguments ...model.Argument) router.Response {
		return n.must(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: function, Arguments: arguments})
	}
	n.must(setRequest("/system", backups.SettingBackupEvery, model.Duration(0)))
	n.must(setRequest("/system", backups.SettingBackupDir, model.String(t.TempDir())))
	call("set_recovery", textArgument("recipient", key.Recipient()))
	createFromText(t, n.Node, "/devices/logs", "kafka", "address="+broker, "tls=false", "topic=t")
	gapsAfter("/devices/logs", "first")

	for i, want := range []string{"partition 0, offsets 1 to 1", "all events"} {
		n.must(setRequest("/system", "backup_events", model.Bool(i == 0)))
		file := call("backup").Results[0].Value.Text()
		gapsAfter("/devices/logs", "lost before "+want)
		check(n.stop())
		r := backup.Restoring{Dir: filepath.Join(t.TempDir(), "again"), Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}
		_, err := backup.Restore(t.Context(), file, r)
		check(err)
		n = runNode(t, r.Dir, n.password)
		if gaps := gapsAfter("/devices/logs", "restored"); len(gaps) != 1 || !strings.Contains(gaps[0].GetMessage(), want) {
			t.Errorf("the gaps are %v, want %s", gaps, want)
		}
	}

	n.must(setRequest("/devices/logs", "enabled", model.Bool(false)))
	createFromText(t, n.Node, "/devices/newer", "kafka", "address="+broker, "tls=false", "topic=t")
	if gaps := gapsAfter("/devices/newer", "last"); len(gaps) > 0 {
		t.Errorf("a new device reports %v", gaps)
	}
}
