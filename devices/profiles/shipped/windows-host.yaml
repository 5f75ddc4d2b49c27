kind: snmp
title: Computer with Windows
description: Windows, also where the agent's view lacks HOST-RESOURCES-MIB.
match: {sys_object_id: [1.3.6.1.4.1.311.1.1.3.1], priority: 1}
options: {with: [host-resources]}
