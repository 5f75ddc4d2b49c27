package system

import (
	"context"
	"maps"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/admin/tunnels"
	"banyan/server/internal/collection/cabling"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/upgrades"
	"banyan/tree"
)

// SystemCalls returns the implementations of the functions of /system, by name.
func (n *System) SystemCalls() map[string]controller.SystemCall {
	calls := map[string]controller.SystemCall{
		audit.FunctionAudit: n.Audit.Read, audit.FunctionVerifyAudit: n.Audit.Verify, router.FunctionExplainRight: n.Router.ExplainRight,
		backups.FunctionBackup: n.Backups.Now, backups.FunctionSetRecovery: n.Backups.SetRecovery, FunctionDoctor: n.doctor,
		functionIdentity: n.identity, FunctionRotateRoot: n.rotateRoot, backups.FunctionPlan: n.Backups.Plan,
	}
	maps.Copy(calls, n.Auth.SessionCalls())
	maps.Copy(calls, n.Calls)
	return calls
}

// readOnlyFunctions lists the functions of /system that change nothing.
var readOnlyFunctions = map[string]bool{audit.FunctionAudit: true, audit.FunctionVerifyAudit: true, auth.FunctionSessions: true, auth.FunctionLocks: true, router.FunctionExplainRight: true, FunctionDoctor: true, functionIdentity: true,
	cluster.FunctionStatus: true, cluster.FunctionDifference: true, auth.FunctionSignInMethods: true, auth.FunctionHeld: true, backups.FunctionPlan: true, tunnels.FunctionList: true, tunnels.FunctionRecords: true}

func unaudited() map[string]bool {
	all := maps.Clone(readOnlyFunctions)
	maps.Copy(all, upgrades.Unaudited)
	return all
}

// Call runs a function of /system.
func (c *nodeController) Call(ctx context.Context, _ *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	run, known := c.calls[function]
	if !known {
		return nil, model.Errorf(model.KindUnsupported, "the node has no function %s", function)
	}
	return run(ctx, by, controller.ArgumentsOf(arguments))
}

// nodeController is the controller of the node's own context.
type nodeController struct {
	controller.Passive
	calls   map[string]controller.SystemCall
	backups *backups.Backups
	decider func() *access.Decider
}

// Screen checks a call of any node's /system, at each node on its way.
func (c *nodeController) Screen(who access.Principal, _ *tree.Context, function string, _ []model.Argument) error {
	return upgrades.Screen(c.decider(), who, function)
}

// Unaudited reports whether a call is forwarded without a row in the audit log.
func (*nodeController) Unaudited(function string) bool { return upgrades.Unaudited[function] }

// Check validates changes to the settings of /system.
func (c *nodeController) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpSet {
		if err := audit.CheckAudit(p); err != nil {
			return err
		}
		if err := checkLog(p); err != nil {
			return err
		}
	}
	if err := c.backups.CheckSettings(p); err != nil {
		return err
	}
	if err := cabling.CheckSettings(p); err != nil {
		return err
	}
	if err := auth.CheckLimits(p); err != nil {
		return err
	}
	if v, given := p.Given(controller.SettingHosts); given && !v.IsNone() {
		for host := range strings.SplitSeq(v.Text(), ",") {
			if err := pki.CheckHost(strings.TrimSpace(host)); err != nil {
				return err
			}
		}
	}
	return nil
}
