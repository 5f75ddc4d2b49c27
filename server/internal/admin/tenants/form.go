package tenants

import "banyan/model"

var form = model.Form{
	{Setting: "allow", Basic: true, Example: "10.1.0.0/16"},
	{Setting: "max_devices", Basic: true},
	{Setting: "max_users", Basic: true},
	{Setting: "max_probes", Basic: true},
	{Setting: "allow_status_page", Basic: true},
	{Setting: "max_storage", Unit: "bytes"},
}
