package system

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/store"
)

// checkBackups checks the backups and the recovery key that encrypts them, from the variables of
// /system.
func (n *System) checkBackups(now time.Time) []doctor.Finding {
	c, there := n.Tree.Lookup(controller.SystemPath)
	if !there {
		return nil
	}
	const generateKeyHint = "generate a recovery key with `banyan recovery renew` and store it away from the node"
	const elsewhereHint = "set /system:backup_dir, preferably on another disk, or have a consumer store backups"
	if n.Variable(controller.SystemPath, backups.VariableRecipient).Text() == "" {
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, generateKeyHint, "there is no recovery key, so no backup can be made")}
	}
	if c.SettingNamed(backups.SettingBackupDir).Text() == "" {
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, elsewhereHint, "this node keeps no backups of itself")}
	}
	made := n.Variable(controller.SystemPath, backups.VariableBackupTime).Time()
	every := c.SettingNamed(backups.SettingBackupEvery).Duration()
	omitted := n.Variable(controller.SystemPath, backups.VariableBackupOmitted).Text()
	switch {
	case n.Variable(controller.SystemPath, backups.VariableBackupState).Text() == "failed":
		return []doctor.Finding{doctor.Found("backup", doctor.Failed, "look at /system:backup_detail", "the newest one failed: %s", n.Variable(controller.SystemPath, backups.VariableBackupDetail).Text())}
	case made == 0:
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, "wait for the first one, or call /system:backup", "none was made yet")}
	case every > 0 && now.Sub(made.Std()) > 2*every+time.Minute:
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, "call /system:backup and check the result", "the newest one is %s old", now.Sub(made.Std()).Round(time.Minute))}
	case omitted != "":
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, "make space in backup_dir, or lower /system:backup_keep", "the newest one lacks %s", omitted)}
	case c.SettingNamed(backups.SettingBackupDir).Text() == backups.DefaultDir:
		return []doctor.Finding{doctor.Found("backup", doctor.Warning, elsewhereHint, "this node backs up only its settings, and to its own disk")}
	}
	return []doctor.Finding{doctor.Good("backup", "the newest one was made at %s", made)}
}

// scopeOfCount returns what follows a count of links or devices, so that a part is not taken for the whole.
func (n *System) scopeOfCount(by access.Principal) string {
	if n.seesTotals(by) {
		return ""
	}
	return ", of those that you may see"
}

// SentFound reports the consumers that should store this node's newest backup and do not. A local
// administrator is responsible for the backup, and so learns of a hidden one too, without its name.
func (n *System) SentFound(by access.Principal) []doctor.Finding {
	var found []doctor.Finding
	for _, c := range controller.DirectlyBelow(n.Tree, controller.LinksPath) {
		withheld := by.Link != "" && !n.Router.Sees(by, &c)
		if c.Schema.Kind != controller.KindLink || !c.SettingNamed(offsite.SettingBackupUp).Bool() || withheld {
			continue
		}
		problem := n.Variable(c.Path, offsite.VariableSentProblem).Text()
		if problem == "" {
			continue
		}
		name := c.Path.Base()
		if !n.Router.Sees(by, &c) {
			name, problem = "a node that you may not see", "check the log"
		}
		severity, kept := doctor.Failed, "no backup of this node"
		if at := n.Variable(c.Path, offsite.VariableSentBackup).Time(); at != 0 {
			severity = doctor.Warning
			kept = "only the backup of " + at.String()
		}
		found = append(found, doctor.Found("backup", severity, "fix the cause; the backup is retried automatically", "%s keeps %s: %s", name, kept, problem))
	}
	return found
}

// LogsFound reports the files of the event logs that are missing or cannot be read.
func (n *System) LogsFound() []doctor.Finding {
	var found []doctor.Finding
	for _, log := range n.Logs.All {
		if files := log.Kept.Unreadable(); len(files) > 0 {
			found = append(found, doctor.Found("events", doctor.Failed, "check the disk; stop the node and replace the file from a backup, or let retention drop it",
				"damaged, so their events cannot be found: %s", strings.Join(files, ", ")))
		}
		for _, loss := range log.Kept.Losses() {
			if loss.Missing {
				found = append(found, doctor.Found("events", doctor.Failed, "stop the node and put the file back from a backup, with any that are missing just before it, or let retention drop the gap",
					"%s is missing or incomplete, so %d %ss that arrived until %s cannot be found", loss.File, loss.Severities.Sum(), log.Of, loss.Through.Time()))
			}
		}
		if files := log.Kept.Damaged(); len(files) > 0 {
			found = append(found, doctor.Found("events", doctor.Failed, "check the disk; stop the node and replace the file from a backup, or let retention drop it",
				"partly damaged, so that some of their events may be left out: %s", strings.Join(files, ", ")))
		}
		if ahead := log.Ahead(); ahead > 0 && n.Store.ClockCorrected().IsZero() {
			found = append(found, doctor.Found("clock", doctor.Warning, "set the clock if it is wrong now, and keep it synchronised",
				"it is behind, or was ahead: some %ss are dated up to %s", log.Of, ahead))
		}
	}
	return found
}

// checkClockBehind reports a clock that is behind a time which the node has already reached.
func (n *System) checkClockBehind() []doctor.Finding {
	reached := n.Reached()
	lead := reached.Sub(n.Now())
	if lead <= store.ClockStep {
		return nil
	}
	return []doctor.Finding{doctor.Found("clock", doctor.Warning, "set the clock; if it is right, stop the node and delete clock.json in its data directory",
		"it is %s behind the time that this node has reached, %s, by which sessions, tokens and invitations expire",
		lead.Round(time.Second), reached.UTC().Format(time.RFC3339))}
}

// checkLinks reports the links that are not up, and the peers whose clock is skewed.
func (n *System) checkLinks(by access.Principal) []doctor.Finding {
	var found []doctor.Finding
	up, all, waiting := 0, 0, 0
	for _, c := range controller.DirectlyBelow(n.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || !n.Router.Sees(by, &c) {
			continue
		}
		name := c.Path.Base()
		state := n.Variable(c.Path, links.VariableState).Text()
		switch state {
		case string(peering.StateUp):
			up++
			all++
			if f, off := doctor.Skew("link "+name, n.Variable(c.Path, links.VariableSkew).Duration()); off {
				found = append(found, f)
			}
		case string(peering.StateDisabled):
			if links.ApprovalOf(&c) == links.ApprovalWaiting {
				waiting++
			}
		case "revoked", "invited":
		default:
			all++
			severity := doctor.Warning
			if state == string(peering.StateRefused) {
				severity = doctor.Failed
			}
			detail := n.Variable(c.Path, controller.VariableDetail).Text()
			found = append(found, doctor.Found("links", severity, "run `banyan links` on both nodes", "%s is %s since %s", name, state,
				strings.TrimSuffix(fmt.Sprint(n.Variable(c.Path, links.VariableSince).Time(), ": ", detail), ": ")))
		}
	}
	if waiting > 0 {
		found = append(found, doctor.Found("probes", doctor.Warning, "approve or reject them with `banyan probes`", "%d waiting for approval", waiting))
	}
	if all == up {
		found = append(found, doctor.Good("links", "%d of %d are up%s", up, all, n.scopeOfCount(by)))
	}
	return found
}

// checkDevices reports the devices that are not working.
func (n *System) checkDevices(by access.Principal) []doctor.Finding {
	named := map[string][]string{}
	counts := map[string]int{}
	contexts, _ := n.Tree.Snapshot(controller.DevicesPath) // a copy, because the tree must not be read during a walk
	for i := range contexts {
		c := &contexts[i]
		if !controller.Own(c) || c.Schema.SettingIndex(devices.SettingEnabled) < 0 || !n.Router.Sees(by, c) {
			continue
		}
		reading, _ := n.Tree.Read(model.Address{Path: c.Path, Name: "state"})
		state := reading.Sample.Value.Text()
		if state == devices.StateOK && reading.Sample.Quality.Level != model.Good { // from before the node's start
			state = devices.StateStarting
		}
		counts[state]++
		if len(named[state]) < maxNamed {
			named[state] = append(named[state], c.Path.String())
		}
	}
	var found []doctor.Finding
	all := 0
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		count := counts[state]
		all += count
		switch state {
		case "ok", "disabled", "starting", "":
			continue
		}
		names := strings.Join(named[state], ", ")
		if count > len(named[state]) {
			names += " ..."
		}
		found = append(found, doctor.Found("devices", doctor.Warning, "check last_error of each", "%d of them: %s (%s)", count, state, names))
	}
	if len(found) == 0 {
		found = append(found, doctor.Good("devices", "%d of %d are ok%s", counts["ok"], all, n.scopeOfCount(by)))
	}
	return found
}
