package server

import (
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/core/isolation"
)

// tenantFeature is a feature that tenants have.
type tenantFeature struct {
	// kinds are the kinds of contexts that it lets a tenant create.
	kinds []string
	// plant gives a tenant the feature's contexts, with secretWord in each text and secret. It returns
	// their paths at the front node, at which the tests of isolation then aim. It may be nil.
	plant func(c *cloud, victim tenant) []string
	// try is the feature's main test. It adds the tenants that it needs.
	try func(t *testing.T, c *cloud)
}

// tenantFeatures holds the features by name. Each adds itself with inTenants, beside its test.
var tenantFeatures = map[string]tenantFeature{}

func inTenants(name string, feature tenantFeature) bool {
	tenantFeatures[name] = feature
	return true
}

// TestTenantFeatures runs the main test of each feature in a tenant, on a lone node and on a worker.
func TestTenantFeatures(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, feature := range tenantFeatures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBothPlacements(t, feature.try)
		})
	}
}

// plantFeatures gives a tenant the contexts of every feature, and returns their paths.
func (c *cloud) plantFeatures(victim tenant) (paths []string) {
	for _, feature := range tenantFeatures {
		if feature.plant != nil {
			paths = append(paths, feature.plant(c, victim)...)
		}
	}
	return paths
}

// testedElsewhere are the kinds that have tests in tenants outside the table. Add no more.
var testedElsewhere = strings.Fields(`alert check-override maintenance route email webhook alertmanager table alert-report availability-report
	consumption-report query-report meter-change meter-type logo dashboard site-plan status-page status-notice folder tenant-probe prometheus-targets`)

func TestEveryKindOfTenantsHasAFeature(t *testing.T) {
	t.Parallel()
	covered := slices.Clone(testedElsewhere)
	for _, feature := range tenantFeatures {
		covered = append(covered, feature.kinds...)
	}
	kinds := startCloudNode(t, "front", nil).kinds
	for _, kind := range kinds.Where(isolation.Admitted) {
		if !slices.Contains(covered, kind) && !kinds.IsDevice(kind) {
			t.Errorf("tenants can create a %s: add its main test with inTenants", kind)
		}
	}
}
