kind: snmp
title: Arista switch
description: From the standard MIBs in which EOS reports its health.
match: {sys_object_id: [1.3.6.1.4.1.30065.1], priority: 13}
options: {with: [generic-switch, host-resources, entity-state]}
