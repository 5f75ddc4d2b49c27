kind: snmp
title: Router with OSPFv3
description: The neighbours of OSPFV3-MIB, for any vendor.
match: {has: [1.3.6.1.2.1.191.1]}
tables:
  ospfv3_neighbours:
    title: OSPFv3 neighbours
    description: A neighbour. Routers forget one that is dead, and it is then shown as gone.
    label: address
    rows: state
    vanished: {state: gone}
    columns:
      address: {oid: 1.3.6.1.2.1.191.1.9.1.5, as: ip, description: Address of the neighbour (ospfv3NbrAddress).}
      state: {oid: 1.3.6.1.2.1.191.1.9.1.8, values: {0: gone, 1: down, 2: attempt, 3: init, 4: twoWay, 5: exchangeStart, 6: exchange, 7: loading, 8: full}, description: State of the adjacency (ospfv3NbrState).}
checks:
  ospf-neighbour: {table: ospfv3_neighbours, value: state, learn: value != "gone", ok: full|twoWay, critical_when: '!(value in ["full", "twoWay"])'}
