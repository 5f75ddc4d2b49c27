package server

import (
	"context"
	"maps"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/tree"
)

// systemCalls are what the functions of /system do, by name.
func (n *System) systemCalls() map[string]systemCall {
	calls := map[string]systemCall{
		functionAudit: n.Audit.read, functionVerifyAudit: n.Audit.verify, functionExplainRight: n.Router.explainRight,
		functionBackup: n.Backups.now, functionSetRecovery: n.Backups.setRecovery, functionDoctor: n.doctor,
		functionIdentity: n.identity, functionRotateRoot: n.rotateRoot,
	}
	maps.Copy(calls, n.Auth.sessionCalls())
	return calls
}

// systemShows are those of them that only show something.
var systemShows = map[string]bool{functionAudit: true, functionVerifyAudit: true, functionSessions: true, functionLocks: true, functionExplainRight: true, functionDoctor: true, functionIdentity: true}

// Call runs a function of the node itself.
func (c *nodes) Call(ctx context.Context, _ *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	run, known := c.calls[function]
	if !known {
		return nil, model.Errorf(model.KindUnsupported, "the node has no function %s", function)
	}
	return run(ctx, by, argumentsOf(arguments))
}

// nodes is the controller of the node's own context.
type nodes struct {
	passive
	calls map[string]systemCall
}

// Check reads the names for the certificate, and what is set for backups.
func (*nodes) Check(_ context.Context, p *Proposal) error {
	if p.Op == OpSet {
		if err := checkAudit(p); err != nil {
			return err
		}
		if err := checkLog(p); err != nil {
			return err
		}
	}
	if err := checkBackupSettings(p); err != nil {
		return err
	}
	if err := checkLimits(p); err != nil {
		return err
	}
	if v, given := p.Given(settingHosts); given && !v.IsNone() {
		for host := range strings.SplitSeq(v.Text(), ",") {
			if err := pki.CheckHost(strings.TrimSpace(host)); err != nil {
				return err
			}
		}
	}
	return nil
}
