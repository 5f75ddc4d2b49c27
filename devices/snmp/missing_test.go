package snmp

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

const (
	firstMember  = isCisco + "E.9.9.13.1.5.1.2.1=Sw1 PS; E.9.9.13.1.5.1.3.1=1; M.2.2.1.2.1=Gi1/0/1; M.2.2.1.8.1=1; "
	secondMember = "E.9.9.13.1.5.1.2.2=Sw2 PS; E.9.9.13.1.5.1.3.2=1; E.9.9.13.1.4.1.2.2=Sw2 Fan; E.9.9.13.1.4.1.3.2=1; " +
		"M.2.2.1.2.2=Gi2/0/1; M.2.2.1.8.2=1; M.2.2.1.2.3=Gi2/0/2; M.2.2.1.8.3=2; M.2.2.1.2.4=ppp0; M.2.2.1.8.4=1"
	memberGone = "Gi2/0/1 port-down warning; Sw2 Fan fan critical; Sw2 PS power-supply critical"
)

// stackWithoutAMember has just lost the rows of its second member, and with them all its fans.
func stackWithoutAMember(t *testing.T) *watched {
	t.Helper()
	w := newWatched(t, shippedProfiles(t), firstMember+secondMember)
	w.after(t, "", "")
	w.drop(".1.3.6.1.4.1.9.9.13")
	w.drop(".1.3.6.1.2.1.2.2")
	w.after(t, firstMember, "")
	return w
}

func TestPartsThatVanishAreMissing(t *testing.T) {
	needs.Time(t)
	w := stackWithoutAMember(t)
	if u := w.record.At("power_supplies", "Sw2-PS").Named("state"); u.Quality != qualityFailed {
		t.Errorf("in the first poll without it, the supply is %s, %s", u.Value, u.Quality)
	}
	w.after(t, "", memberGone)
	if w.record.At("interfaces", "ppp0") != nil {
		t.Error("an interface that is no port has stayed")
	}
	w.reopen(t)
	w.pass(missingAfterStart)
	w.poll(t)
	if w.Failing(t, w.d, w.record) != memberGone {
		t.Errorf("soon after a restart of the node, these fail: %s", w.Failing(t, w.d, w.record))
	}
	w.after(t, secondMember, "")
}

func TestMissingPartsEnd(t *testing.T) {
	needs.Time(t)
	w := stackWithoutAMember(t)
	w.after(t, "E.9.9.13.1.5.1.2.7=Spare; E.9.9.13.1.5.1.3.7=1", "Gi2/0/1 port-down warning; Sw2 Fan fan critical")
	w.pass(vanishedFor)
	w.after(t, "", "")
	if w.record.At("fans") != nil {
		t.Error("the table of fans has stayed")
	}
}

func TestNoPartIsMissingWhileTheDeviceStarts(t *testing.T) {
	needs.Time(t)
	w := stackWithoutAMember(t)
	w.restartedFor(0)
	w.after(t, "", "uptime reboot warning")
	w.after(t, "", "uptime reboot warning")
	w.pass(15 * time.Minute)
	w.after(t, "", memberGone)
}

func TestPulledDisk(t *testing.T) {
	needs.Time(t)
	const first = "E.6574.1.1.0=1; E.6574.2.1.1.2.0=Disk 1; E.6574.2.1.1.5.0=1"
	w := newWatched(t, shippedProfiles(t), first+"; E.6574.2.1.1.2.1=Disk 2; E.6574.2.1.1.5.1=1")
	w.after(t, "", "")
	w.drop(".1.3.6.1.4.1.6574.2")
	w.after(t, first, "")
	w.after(t, "", "Disk 2 disk critical")
}

// TestRebootWhileTheNodeIsStopped is what a power cut at a site looks like.
func TestRebootWhileTheNodeIsStopped(t *testing.T) {
	needs.Time(t)
	w := newWatched(t, shippedProfiles(t), "M.2.2.1.8.1=1")
	w.after(t, "", "")
	w.restartedFor(0)
	w.reopen(t)
	w.after(t, "", "uptime reboot warning")
	w.Checker = newWatched(t, w.library, "M.2.2.1.8.1=1").Checker
	w.after(t, "", "") // a device that is added soon after its start
}

func TestMemberThatIsNoLongerListed(t *testing.T) {
	needs.Time(t)
	const first = isCisco + "E.9.9.500.1.2.1.1.6.1001=4"
	w := newWatched(t, shippedProfiles(t), first+"; E.9.9.500.1.2.1.1.6.2001=4; E.9.9.500.1.2.1.1.6.3001=9")
	w.after(t, "", "")
	w.drop(".1.3.6.1.4.1.9.9.500")
	w.after(t, first, "")
	w.after(t, "", "2001 redundancy critical") // the third was only provisioned
	w.after(t, "E.9.9.500.1.2.1.1.6.2001=4", "")
}
