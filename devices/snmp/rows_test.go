package snmp

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// TestRowsBesideAFailingColumn polls a table that has a new row at every poll and one column that
// always fails. Vanished rows must eventually be removed and the row limit must hold, while a row
// that is only sometimes missing stays.
func TestRowsBesideAFailingColumn(t *testing.T) {
	a := newAgent(t, append(system("broken", "1.3.6.1.4.1.99999.2", 5), interfaces(3)...)...)
	a.behave(func(a *agent) {
		a.mangle = func(q, r *gosnmp.SnmpPacket) bool {
			for i, v := range q.Variables {
				if strings.HasPrefix(v.Name, "."+ifInOctets) {
					r.Error, r.ErrorIndex, r.Variables = gosnmp.GenErr, uint8(i+1), q.Variables
					break
				}
			}
			return true
		}
	})
	for most, want := range map[int64]int{50: 3 + goneAfter, 8: 8} {
		d := generic(t, a, devices.Settings{"max_rows": model.Int64(most)})
		record := devicetest.NewRecorder(d.Shape())
		for i := range 2 * goneAfter {
			fleeting := fmt.Sprintf("%s.%d", ifDescr, 100+i)
			a.put(text(fleeting, fmt.Sprintf("fleeting%d", i)))
			if i%goneAfter == goneAfter/2 {
				a.drop("." + ifDescr + ".2")
			}
			if err := pollWithin(t, d, record, 5*time.Second); err != nil {
				t.Fatal(err)
			}
			a.drop(oid("." + fleeting))
			a.put(text(ifDescr+".2", "port2"))
			if record.At("interfaces", "port2") == nil {
				t.Errorf("at most %d: port2 is gone in poll %d", most, i)
			}
		}
		if n := len(record.At("interfaces").Children()); n != want {
			t.Errorf("at most %d: there are %d rows, expected %d", most, n, want)
		}
	}
}

// TestRowsOfTheirColumn checks that if a column that every row has is named, a row missing from it is
// removed at once, whichever other column fails.
func TestRowsOfTheirColumn(t *testing.T) {
	const column = "1.3.6.1.4.1.99999.7.1."
	a := newAgent(t, append(system("broken", "1.3.6.1.4.1.99999.2", 5),
		text(column+"1.1", "one"), text(column+"1.2", "two"), number(column+"2.1", 1), number(column+"2.2", 2))...)
	a.behave(func(a *agent) {
		a.mangle = func(q, r *gosnmp.SnmpPacket) bool {
			for i, v := range q.Variables {
				if strings.HasPrefix(v.Name, "."+column+"2") {
					r.Error, r.ErrorIndex, r.Variables = gosnmp.GenErr, uint8(i+1), q.Variables
					break
				}
			}
			return true
		}
	})
	profile := "kind: snmp\ntitle: Parts\ntables:\n  parts:\n    rows: name\n    label: name\n    columns:\n" +
		"      name: {oid: " + column + "1, type: string}\n      size: {oid: " + column + "2, type: int64}\n"
	d := open(t, Driver{Profiles: library(t, map[string]string{"parts": profile})}, devices.Settings{
		"address": model.String(a.address()), "retries": model.Int64(0), "profile": model.String("parts"),
	})
	record := devicetest.NewRecorder(d.Shape())
	for n := 2; n > 0; n-- {
		if err := pollWithin(t, d, record, 5*time.Second); err != nil {
			t.Fatal(err)
		}
		if got := len(record.At("parts").Children()); got != n || !strings.Contains(record.Named("problems").Value.Text(), "fails") {
			t.Errorf("there are %d parts, expected %d; problems: %s", got, n, record.Named("problems").Value)
		}
		a.drop(oid("." + column + "1.2"))
	}
}

// TestTableThatWasEmpty: a row is shown by the next poll, as an alarm has to be, also where the table was empty for some polls.
func TestTableThatWasEmpty(t *testing.T) {
	a := newAgent(t, system("calm", "1.3.6.1.4.1.99999.2", 5)...)
	d := generic(t, a, nil)
	record := devicetest.NewRecorder(d.Shape())
	poll := func() {
		t.Helper()
		if err := pollWithin(t, d, record, 5*time.Second); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		poll()
		if record.At("interfaces") != nil {
			t.Fatal("there are interfaces already")
		}
		a.put(interfaces(3)...)
		poll()
		checkInterfaces(t, record, 3)
		a.drop(oid("." + ifDescr))
		a.drop(oid("." + ifInOctets))
	}
}
