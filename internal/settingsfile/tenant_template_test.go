package settingsfile

import (
	"testing"

	"banyan/model"
)

// FuzzTenantTemplate checks that no template or variable names a context outside the tenant.
func FuzzTenantTemplate(f *testing.F) {
	f.Add([]byte("variables: {a: }\ntenant: {label: '${a}'}\nusers: {'${a}': view}\nprobes: {'${a}': }\ncontexts: {'/devices/${a}': {kind: ping}}"), "x")
	f.Add([]byte("variables: {a: b}\ntemplates: {t: {kind: ping}}\ninstances: [{template: t, path: '/${n}', with: [{n: '${a}'}]}]"), "../other")
	tenant := model.MustPath("/tenants/acme")
	f.Fuzz(func(t *testing.T, source []byte, value string) {
		_, _ = TemplateVariables("t.yaml", source)
		template, err := ReadTenantTemplate("t.yaml", source, tenant, map[string]string{"a": value})
		if err != nil {
			return
		}
		for _, path := range template.Paths() {
			if !tenant.Contains(path) {
				t.Errorf("%s is outside the tenant", path)
			}
		}
	})
}
