package devices

import "banyan/model"

// SettingMember pins a device that reads the local machine to one member of a failover cluster.
const SettingMember = "member"

// MemberSetting declares it. A driver with this setting runs only while that member is the leader.
var MemberSetting = model.Option(SettingMember, model.Plain, model.String(""),
	"In a failover cluster, the member whose machine is read; empty for the oldest member. The device runs only while that member is the leader.").ForAdministrators()
