package snmp

import (
	"slices"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// TestRowsKeepTheirPathsAcrossEncodings begins with the rows that an earlier release made by reading their
// names as Latin-1. The names in Windows-1251 look alike while they cannot be decoded.
func TestRowsKeepTheirPathsAcrossEncodings(t *testing.T) {
	t.Parallel()
	const rows, renumbered = "1=1=B\xfcro|2=2=\xd1\xe5\xf2\xfc|3=3=\xcf\xee\xf0\xf2", "3=1=B\xfcro|1=2=\xd1\xe5\xf2\xfc|2=3=\xcf\xee\xf0\xf2"
	paths := []string{"B-ro", "unnamed", "unnamed-01234567"}
	labels := map[string][]string{
		"auto": {"B\uFFFDro", "\uFFFD", "\uFFFD"}, "windows-1252": {"Büro", "Ñåòü", "Ïîðò"}, "windows-1251": {"Bьro", "Сеть", "Порт"}, "koi8-r": {"BЭro", "яЕРЭ", "оНПР"},
	}
	for _, steps := range []string{"auto auto windows-1252", "windows-1251", "auto koi8-r windows-1251 auto", "auto renumber auto windows-1251"} {
		for _, profile := range []string{partProfile, strings.Replace(partProfile, "    columns:\n", "    vanished: {state: gone}\n    columns:\n"+
			"      state: {oid: "+partEntry+".3, values: {1: there, 2: gone}}\n", 1)} {
			a := newAgent(t, system("parts", "1.3.6.1.4.1.99999.2", 1e8)...)
			start := func(encoding string) *device {
				return open(t, Driver{Profiles: library(t, map[string]string{"parts": profile})}, devices.Settings{
					"address": model.String(a.address()), "profile": model.String("parts"), "encoding": model.String(encoding),
				})
			}
			d := start("")
			record := devicetest.NewRecorder(d.Shape())
			folder, err := record.Child("parts", "", devices.FolderSchema)
			for i := 0; i < len(paths) && err == nil; i++ {
				_, err = folder.Child(paths[i], labels["windows-1252"][i], d.tables[0].schema)
			}
			if err != nil {
				t.Fatal(err)
			}
			contexts := []*devicetest.Recorder{record.At("parts", paths[0]), record.At("parts", paths[1]), record.At("parts", paths[2])}

			loadParts(a, rows)
			for step := range strings.FieldsSeq(steps) {
				if step == "renumber" {
					loadParts(a, renumbered)
					step = "auto"
				} else {
					d = start(step)
				}
				if err := poll(t, d, record); err != nil {
					t.Fatal(err)
				}

				if got := record.At("parts").Children(); !slices.Equal(got, paths) {
					t.Fatalf("%s, at %s: the rows are %v", steps, step, got)
				}
				for i, path := range paths {
					row := record.At("parts", path)
					if row != contexts[i] || row.Named("serial").Value.Int64() != int64(i+1) || !strings.HasPrefix(row.Label(), labels[step][i]) {
						t.Errorf("%s, at %s: %s is %q, part %v", steps, step, path, row.Label(), row.Named("serial").Value)
					}
					if quality := row.Named("name").Quality; (quality == model.QualityGood) == (step == "auto") {
						t.Errorf("%s, at %s: the name of %s is %v", steps, step, path, quality)
					}
				}
				if reports := record.TakeUndecodable(); slices.Equal(reports, []string{"name"}) != (step == "auto") {
					t.Errorf("%s, at %s: reported %q", steps, step, reports)
				}
			}
		}
	}
}

func TestUndecodablePortStaysSelected(t *testing.T) {
	t.Parallel()
	a := newAgent(t, system("any", "1.3.6.1.4.1.99999.2", 5)...)
	a.put(text(ifDescr+".1", "B\xfcro 1"))
	if record := polled(t, generic(t, a, devices.Settings{"interfaces": model.String("Büro*")})); record.At("interfaces", "B-ro-1") == nil {
		t.Error("the port is not shown")
	}
}
