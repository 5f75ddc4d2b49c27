package audit

import "banyan/model"

// The parameters and results of the functions that list the tunnels in the log, for the node or for a tenant.
var (
	TunnelParameters = []model.Field{
		{Name: "path", Type: model.TypeString, Optional: true, Description: "Only those to devices at or below this path, such as a site's or a tenant's."},
		{Name: "since", Type: model.TypeTime, Optional: true, Description: "Only those that began at or after this time."},
		{Name: "until", Type: model.TypeTime, Optional: true, Description: "Only those that began before this time."},
		{Name: "after", Type: model.TypeInt64, Optional: true, Description: "The result next of the previous page."},
	}
	TunnelResults = []model.Field{
		{Name: "tunnels", Type: model.TypeTable, Description: "id, user, device, port, reason, began, ended, the bytes sent and received, and the cause of the end."},
		{Name: "next", Type: model.TypeInt64, Optional: true, Description: "Set if there are more."},
	}
)
