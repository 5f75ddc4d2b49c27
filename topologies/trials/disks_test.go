package trials

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// halfFullHost has a fixed disk and memory in hrStorageTable, and a disk line of snmpd.conf.
const halfFullHost = `1.3.6.1.2.1.1.1.0|4|Linux db 6.1.0
1.3.6.1.2.1.1.2.0|6|1.3.6.1.4.1.8072.3.2.10
1.3.6.1.2.1.1.3.0|67|1000000
1.3.6.1.2.1.25.2.3.1.2.1|6|1.3.6.1.2.1.25.2.1.2
1.3.6.1.2.1.25.2.3.1.2.2|6|1.3.6.1.2.1.25.2.1.4
1.3.6.1.2.1.25.2.3.1.3.1|4|memory
1.3.6.1.2.1.25.2.3.1.3.2|4|/data
1.3.6.1.2.1.25.2.3.1.4.1|2|1024
1.3.6.1.2.1.25.2.3.1.4.2|2|4096
1.3.6.1.2.1.25.2.3.1.5.1|2|1000
1.3.6.1.2.1.25.2.3.1.5.2|2|2000
1.3.6.1.2.1.25.2.3.1.6.1|2|500
1.3.6.1.2.1.25.2.3.1.6.2|2|1000
1.3.6.1.4.1.2021.9.1.2.1|4|/srv
1.3.6.1.4.1.2021.9.1.3.1|4|/dev/sdb1
1.3.6.1.4.1.2021.9.1.9.1|2|50
`

const halfFullWindows = `windows_logical_disk_size_bytes{volume="C:"} 100
windows_logical_disk_free_bytes{volume="C:"} 50
`

// The console's story of disks has the Linux exporter, the list, rights and the alert.
func TestEachKindOfDiskIsForecast(t *testing.T) {
	needs.Time(t)
	recording := filepath.Join(t.TempDir(), "host.snmprec")
	if err := os.WriteFile(recording, []byte(halfFullHost), 0o600); err != nil {
		t.Fatal(err)
	}
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		_, _ = io.WriteString(w, halfFullWindows)
	}))
	defer exporter.Close()
	tr := start(t, fmt.Sprintf(`network: disks
nodes:
  solo:
    devices:
      /devices/snmp: {kind: snmp, address: %q, profile: linux-host, poll_interval: 1s}
      /devices/windows: {kind: prometheus, url: %q, profile: windows-exporter, poll_interval: 1s}
      /devices/own: {kind: host, poll_interval: 1s}
`, serveRecording(t, recording), exporter.URL), nil)

	var disks []string
	for _, table := range []string{"snmp/storage", "snmp/watched_disks", "windows/storage", "own/disks"} {
		disks = append(disks, tr.forecastRow("/devices/"+table))
	}
	if got := quality(tr.get("solo", "/devices/snmp/storage/memory:days_until_full")); !strings.HasSuffix(got, "/not-supported") {
		t.Errorf("the forecast of memory is %s", got)
	}

	for _, disk := range disks {
		// It has grown by a twentieth of what is free each day, for six days.
		used := tr.get("solo", disk+":used_percent").GetValue().GetNumberValue()
		full := tr.fullAt(disk)
		past := &apiv1.ImportHistoryRequest{Address: disk + ":used_percent"}
		for hours := 6 * 24; hours > 0; hours-- {
			at := model.TimeOf(time.Now().Add(-time.Duration(hours) * time.Hour))
			level := used - (full-used)/20*float64(hours)/24
			past.Samples = append(past.Samples, &apiv1.HistorySample{Time: at.String(), Value: structpb.NewNumberValue(level)})
		}
		if _, err := tr.at("solo").History.ImportHistory(t.Context(), past); err != nil {
			t.Fatal(err)
		}
	}
	for _, disk := range disks {
		tr.until(disk+" is full in 20 days", time.Minute, func() bool {
			days := tr.get("solo", disk+":days_until_full").GetValue().GetNumberValue()
			return days >= 18 && days <= 22
		})
	}
}

// fullAt returns the used_percent at which a disk's users have no space left.
func (t *trial) fullAt(disk string) float64 {
	t.Helper()
	number := func(name string) float64 { return t.get("solo", disk+":"+name).GetValue().GetNumberValue() }
	switch {
	case strings.Contains(disk, "snmp/watched_disks") && math.Abs(number("used_percent")-100*number("used")/number("size")) <= 1:
		return 100 * (number("used") + number("available")) / number("size")
	case strings.Contains(disk, "snmp/storage") && t.get("solo", disk+":reserves").GetValue().GetBoolValue():
		return 95
	}
	return 100
}

// forecastRow waits for a row of a table that is taken for a disk, and is neither empty nor full.
func (t *trial) forecastRow(table string) (path string) {
	t.Helper()
	t.until(table+" has a disk", time.Minute, func() bool {
		rows, _ := t.at("solo").Tree.List(t.Context(), &apiv1.ListRequest{Path: table})
		for _, row := range rows.GetEntries() {
			path = row.GetPath()
			used := t.get("solo", path+":used_percent").GetValue().GetNumberValue()
			if used > 0 && used < t.fullAt(path)-5 && quality(t.get("solo", path+":days_until_full")) == "good" {
				return true
			}
		}
		return false
	})
	return path
}
