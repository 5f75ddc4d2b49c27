package topologies

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// column returns a column of a report's rows as NAME=CELL, where NAME is the last segment of the first cell.
func (n *alertNetwork) column(place, query, name string) string {
	n.Helper()
	time.Sleep(10 * time.Second)
	reader := csv.NewReader(strings.NewReader(n.report(place, query)))
	reader.FieldsPerRecord = -1
	rows, err := reader.ReadAll()
	n.must(err)
	at := slices.IndexFunc(rows[0], func(title string) bool { return strings.HasPrefix(title+" ", name+" ") })
	var got []string
	for _, row := range rows[1:] {
		path, _, _ := strings.Cut(row[0], ":")
		if strings.HasPrefix(path, "/") {
			got = append(got, path[strings.LastIndex(path, "/")+1:]+"="+row[at])
		}
	}
	slices.Sort(got)
	return strings.Join(got, " ")
}

func TestMovesChangeNoPastMaintenance(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const query = "type=availability&period=24h&maintenance=/maintenance/**&paths=/**/devices/*/*"
		expect := func(what, want string) {
			n.Helper()
			n.same(what, n.column("hq", query, "maintenance"), want)
		}
		window := func(place, name, paths string, minutes time.Duration) {
			time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
			n.create(place, "/maintenance/"+name, "maintenance", "paths="+paths, inMinutes(minutes))
			time.Sleep(minutes * time.Minute)
		}
		n.create("berlin", "/devices/hall/a", "simulator", "points=1")
		n.create("berlin", "/devices/yard/b", "simulator", "points=1")
		window("berlin", "hall", "/devices/hall", 1)
		window("hq", "yard", berlinAtHQ+"/devices/yard", 2)
		window("north", "sites", "/sites/*/devices/*/a", 4)
		window("berlin", "one", "/devices/yard/b", 8)
		expect("at first", "a=300 b=600")

		n.move("berlin", "/devices/hall/a", "/devices/yard/a", true)
		n.move("hq", berlinAtHQ+"/devices/yard/b", berlinAtHQ+"/devices/hall/c", true)
		expect("after the devices have moved", "a=300 c=600")
		n.same("at their own node", n.column("berlin", query, "maintenance"), "a=60 c=480")
		n.move("hq", berlinAtHQ+"/devices/hall", berlinAtHQ+"/devices/shed", true)
		expect("after a folder was renamed", "a=300 c=600")
		window("berlin", "shed", "/devices/shed", 16)
		expect("with a later window", "a=300 c=1560")

		n.move("hq", "/regions/north", "/zones/north", true)
		time.Sleep(time.Minute)
		expect("after the region has moved", "a=300 c=1560")
		n.restart("berlin")
		n.restart("hq")
		time.Sleep(time.Minute)
		expect("after restarts", "a=300 c=1560")

		// An excuse names today's paths. The devices were in no window in that minute.
		n.create("berlin", "/maintenance/excuse", "maintenance", "paths=/devices/yard", "from=2026-01-02T03:06:00Z", "until=2026-01-02T03:07:00Z")
		expect("with an excuse", "a=360 c=1560")
	})
}

func TestHandoverChangesNoPastMaintenance(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const query = "type=availability&period=24h&maintenance=/maintenance/**&paths=/**/pump"
		n.create("berlin", "/devices/hall/pump", "simulator", "points=1")
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
		n.create("berlin", "/maintenance/hall", "maintenance", "paths=/devices/hall", inMinutes(1))
		n.create("laboe", "/maintenance/all", "maintenance", "paths=/devices", inMinutes(3))
		time.Sleep(5 * time.Minute)
		n.move("berlin", "/devices/hall/pump", "/devices/pump", true)
		time.Sleep(time.Minute)

		n.handOver("hq", &apiv1.HandOverRequest{Path: "/north/sites/berlin/devices/pump", To: "/sites/laboe/devices/pump"})
		time.Sleep(time.Minute)
		n.same("the maintenance", n.column("hq", query, "maintenance"), "pump=60")
	})
}

// TestMoveOutOfAHiddenFolderIsNotSent can tell that by a window that names the folder.
func TestMoveOutOfAHiddenFolderIsNotSent(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const query = "type=availability&period=24h&maintenance=/maintenance/**&paths=/**/devices/hall/*"
		n.create("berlin", "/devices/vault/a", "simulator", "points=1")
		n.create("berlin", "/devices/yard/b", "simulator", "points=1")
		n.exportFromBerlin("/system, /devices/hall/**, /devices/yard/**")
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(2 * time.Minute)))
		n.create("hq", "/maintenance/work", "maintenance", "paths="+berlinAtHQ+"/devices/vault, "+berlinAtHQ+"/devices/yard", inMinutes(1))
		time.Sleep(2 * time.Minute)

		n.move("berlin", "/devices/vault/a", "/devices/hall/a", true)
		n.move("berlin", "/devices/yard/b", "/devices/hall/b", true)
		n.same("the maintenance", n.column("hq", query, "maintenance"), "a=0 b=60")
	})
}

// importDay gives a simulator hourly readings for the first of January.
func (n *alertNetwork) importDay(place, meter string, reading func(hour int) float64) {
	n.Helper()
	q := &apiv1.ImportHistoryRequest{Address: meter + ":setpoint", Hold: "2h"}
	for hour := range 25 {
		at := time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC).Format(time.RFC3339)
		q.Samples = append(q.Samples, &apiv1.HistorySample{Time: at, Value: structpb.NewNumberValue(reading(hour))})
	}
	_, err := n.at(place).History.ImportHistory(n.Context(), q)
	n.must(err)
}

const firstOfJanuary = "type=consumption&variables=setpoint&period=2026-01-01&paths=/**/devices/*/*"

func TestMovesChangeNoPastBill(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		expect := func(what, want string) {
			n.Helper()
			for _, place := range []string{"berlin", "hq"} {
				n.same(what+" at "+place, n.column(place, firstOfJanuary, "consumption"), want)
			}
		}
		n.create("berlin", "/devices/new/amounts", "simulator", "points=1")
		n.create("berlin", "/devices/yard/total", "simulator", "points=1")
		n.importDay("berlin", "/devices/new/amounts", func(int) float64 { return 2 })
		n.importDay("berlin", "/devices/yard/total", func(hour int) float64 { return float64(10 + hour) })
		n.move("berlin", "/devices/new/amounts", "/devices/hall/amounts", true)
		time.Sleep(time.Second)
		n.create("berlin", "/reports/hall", "meter-type", "paths=/devices/hall/**", "variables=setpoint", "meter_type=interval-end")
		expect("declared after a move", "amounts=48 total=24")

		n.move("berlin", "/devices/yard/total", "/devices/hall/total", true)
		n.move("berlin", "/devices/hall/amounts", "/devices/yard/amounts", true)
		expect("after they have changed places", "amounts=48 total=24")
		n.move("berlin", "/devices/hall", "/devices/shed", true)
		expect("after the folder was renamed", "amounts=48 total=24")
	})
}

func TestReportCountsEachDeviceThatHasHadAPath(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const meter = "/devices/hall/m"
		expect := func(what, want string) {
			n.Helper()
			for _, place := range []string{"berlin", "hq"} {
				n.same(what+" at "+place, n.column(place, firstOfJanuary, "consumption"), want)
			}
		}
		n.create("hq", "/history/all", "history-copy")
		for i, name := range []string{"", "2", "3"} {
			n.create("berlin", meter+name, "simulator", "points=1")
			n.importDay("berlin", meter+name, func(hour int) float64 { return float64(hour * (i + 1)) })
		}
		time.Sleep(10 * time.Minute)
		n.remove("berlin", meter)
		expect("after a removal", "m2=48 m3=72 m=24")

		n.move("berlin", meter+"2", meter, true)
		n.same("the mark", n.get("berlin", meter+":earlier_device"), meter)
		expect("after another has moved there", "m3=72 m=24 m=48")
		n.hideFrom("partial", berlinAtHQ+meter)
		n.same("for a viewer", n.column("viewer@hq", firstOfJanuary, "consumption"), "m3=72 m=24 m=48")
		n.same("for a user from whom the path is hidden", n.column("partial@hq", firstOfJanuary, "consumption"), "m3=72")
		_, text := restCall(n.T, n.at("hq"), "GET /report?timezone=UTC&"+firstOfJanuary, nil)
		n.contains("the chart", text, `"categories":["`+berlinAtHQ+meter)

		n.remove("berlin", meter)
		expect("after both are gone", "m3=72 m=24 m=48")
		n.move("berlin", meter+"3", meter, true)
		n.restart("berlin")
		time.Sleep(time.Minute)
		expect("with a third", "m=24 m=48 m=72")
	})
}
