package models

import (
	"sync"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// Limits of a tenant. Its models do not count against maxModels.
const (
	maxFormulasInTenant = 200
	// A tenant's models may compute for one part in budgetShare of the time, and save up to budgetReserve.
	budgetShare   = 10
	budgetReserve = 10 * time.Second

	problemBudget = "the tenant's models need more than a tenth of a CPU; simplify them, or raise their intervals"
)

// checkInTenant refuses a model that a tenant cannot have.
func (m *Models) checkInTenant(p *controller.Proposal, tenant *tree.Context, s *spec) error {
	folder, _ := tenant.Path.Join(root) // three segments always fit
	_, setsInterval := p.Given(settingInterval)
	switch minimum := tenant.SettingNamed(isolation.SettingMinPollInterval).Duration(); {
	case !folder.Contains(p.Path.Parent()):
		return model.Errorf(model.KindInvalid, "a tenant's model must be below %s", folder)
	case s.records != nil:
		return invalid.Setting(settingRecords, "use formulas", "a tenant has no receiver for recording rules")
	case s.interval < minimum && (setsInterval || p.Op == controller.OpCreate):
		return invalid.Setting(settingInterval, "", "the tenant's minimum interval is %s", minimum)
	}

	var others []string
	p.Tree.Walk(folder, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == kind && c.Path != p.Path {
			others = append(others, c.SettingNamed(settingFormulas).Text())
		}
		return true
	})
	count := len(s.variables)
	for _, formulas := range others {
		variables, _ := m.compile(formulas) // one that is invalid computes nothing
		count += len(variables)
	}
	if _, setsFormulas := p.Given(settingFormulas); setsFormulas && count > maxFormulasInTenant {
		return model.Errorf(model.KindExhausted, "the models of a tenant have at most %d formulas", maxFormulasInTenant)
	}
	return nil
}

// budget limits the time for which the models of one tenant compute. A nil budget has no limit.
type budget struct {
	mu     sync.Mutex // guards repaid
	repaid time.Time  // when all that was spent has been earned back
}

func (b *budget) isSpent() bool {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return time.Until(b.repaid) > budgetReserve*budgetShare
}

// spend records an evaluation. The debt is bounded, so that corrected models soon run again.
func (b *budget) spend(d time.Duration) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	debt := max(time.Until(b.repaid), 0) + d*budgetShare
	b.repaid = time.Now().Add(min(debt, 2*budgetReserve*budgetShare))
}
