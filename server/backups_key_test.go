package server

import (
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
)

// TestKeyOfBackups checks that a user who administers the node but not the whole tree cannot have
// backups encrypted to their own key, which would let them read hidden data.
func TestKeyOfBackups(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	renew := router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: backups.FunctionSetRecovery, Arguments: []model.Argument{{Name: "recipient", Value: model.String(key.Recipient())}}}
	for _, who := range []access.Principal{
		n.user("keeper", rule("/system/**", model.RightAdminister)),
		n.user("almost", rule("/users/boss", model.RightView), rule("/**", model.RightAdminister)),
	} {
		if _, err := n.execute(who, renew); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s: %v", who.Chain.Person.Name, err)
		}
	}
	n.must(renew)
}
