kind: snmp
title: Router with OSPF
description: The neighbours of OSPF-MIB, for any vendor.
match: {has: [1.3.6.1.2.1.14]}
tables:
  ospf_neighbours:
    title: OSPF neighbours
    description: A neighbour. Routers forget one that is dead, and it is then shown as gone.
    index: [neighbour:ip, interface]
    label: address
    rows: state
    vanished: {state: gone}
    columns:
      address: {index: neighbour, type: string, description: Address of the neighbour.}
      router_id: {oid: 1.3.6.1.2.1.14.10.1.3, type: string, description: Its router ID (ospfNbrRtrId).}
      state: {oid: 1.3.6.1.2.1.14.10.1.6, values: {0: gone, 1: down, 2: attempt, 3: init, 4: twoWay, 5: exchangeStart, 6: exchange, 7: loading, 8: full}, description: State of the adjacency (ospfNbrState).}
      changes: {oid: 1.3.6.1.2.1.14.10.1.7, type: int64, description: Changes of state and errors (ospfNbrEvents).}
checks:
  ospf-neighbour: {table: ospf_neighbours, value: state, learn: 'value != "gone"', ok: full|twoWay, critical_when: '!(value in ["full", "twoWay"])'}
