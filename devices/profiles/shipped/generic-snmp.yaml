kind: snmp
title: Any device that speaks SNMP
description: Only the system group and the interfaces, which every device has. Used when no other profile fits.
