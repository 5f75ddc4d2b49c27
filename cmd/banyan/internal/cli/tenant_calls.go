package cli

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
)

// CallOfTenant calls a function that /system has for the node, and a context of each tenant for that tenant.
// below is the path of that context within the tenant, or "". Without a tenant's name it calls /system, unless
// the caller cannot see that, and sees exactly one tenant.
func (client *Client) CallOfTenant(ctx context.Context, tenant, below, function string, texts map[string]string) (*apiv1.CallResponse, error) {
	if tenant == "" {
		answer, err := client.System(ctx, function, texts)
		if model.KindOf(err) != model.KindNotFound {
			return answer, err
		}
		visible, _, _ := client.List(ctx, model.MustPath("/tenants"), "", 2) // on failure, the first error stands
		if len(visible) != 1 {
			return nil, err
		}
		tenant = strings.TrimPrefix(visible[0].GetPath(), "/tenants/")
	}

	path, err := model.ParsePath("/tenants/" + tenant + below)
	if err != nil {
		return nil, err
	}
	return client.Call(ctx, model.Address{Path: path, Name: function}, Named{Texts: texts})
}
