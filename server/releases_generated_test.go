package server

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"banyan/internal/needs"
	"banyan/model"
	"banyan/server/internal/core/releases"
)

// TestGeneratedVariables checks that each variable of a kind or a shipped profile has its release. The first
// findings on one that is missing would page and start tasks after an upgrade.
func TestGeneratedVariables(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const file = "internal/core/releases/variables.txt"
	lines := unlistedVariables(builtinSchemas(t))
	if len(lines) == 0 {
		return
	}
	if !*writeReference {
		t.Fatalf("%s lacks these variables; run 'make gen':\n%s", file, strings.Join(lines, ""))
	}

	listed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, append(listed, strings.Join(lines, "")...), 0o600); err != nil {
		t.Fatal(err)
	}
}

func unlistedVariables(schemas map[string]*model.Schema) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		v := releases.Variable{Kind: schemas[name].Kind, Profile: releases.NoProfile}
		if _, profile, is := strings.Cut(name, "profile "); is {
			v.Profile = profile
		}

		var unlisted []string
		for _, declared := range schemas[name].Variables {
			v.Name = declared.Name
			if v.Release() == 0 {
				unlisted = append(unlisted, v.Name)
			}
		}
		if len(unlisted) > 0 {
			lines = append(lines, fmt.Sprintln(releases.Current, v.Kind, v.Profile, strings.Join(unlisted, " ")))
		}
	}
	return lines
}

// TestGeneratedDifferences checks the tables of the upgrade page against the table of releases.
func TestGeneratedDifferences(t *testing.T) {
	t.Parallel()
	const (
		file  = "../docs/upgrading.md"
		begin = "<!-- Generated from the table of releases by `make gen`. Do not edit. -->\n"
		end   = "<!-- End of the generated part. -->\n"
	)
	committed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(committed), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s has no generated part", file)
	}

	page := before + begin + differences() + "\n" + end + after
	if *writeReference {
		if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if page != string(committed) {
		t.Errorf("%s is stale: run 'make gen'", file)
	}
}

func differences() string {
	var kept, findings, clusters []string
	for i, row := range releases.Table() {
		from := "Up to " + releases.Change(i).LastWithout()
		if row.Restored {
			from = releases.Change(i).LastWithout()
		}
		switch row.Effect {
		case releases.NewFindings:
			findings = append(findings, markdownRow(from, row.Sentence))
		case releases.NeedsAllMembers:
			clusters = append(clusters, markdownRow(from, row.Sentence))
		default:
			if row.Imposed {
				from += ", unless it has run " + row.Release.String()
			}
			scope := "The node"
			if row.Effect == releases.KeptByContext {
				scope = "What it had at the upgrade"
			}
			var settings []string
			for _, name := range row.Settings {
				settings = append(settings, "`"+name+"`")
			}
			kept = append(kept, markdownRow(from, scope, row.Sentence, strings.Join(settings, ", ")))
		}
	}

	return "\n### What it keeps\n" + markdownTable("Created by | Applies to | Behaviour | Setting", kept) +
		"\n### What it finds for the first time\n" + markdownTable("Upgraded from | New findings", findings) +
		"\n### What waits for a cluster's last member\n" + markdownTable("Not while a member runs | Feature", clusters)
}
