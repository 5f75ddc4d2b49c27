# Without the role pg_monitor, PostgreSQL shows other users' sessions with empty columns and no error.
# Values that need them are NULL then, because a zero would look healthy.
kind: sql
title: PostgreSQL server
description: The health of a PostgreSQL server, version 10 or later.
options:
  engine: postgresql
  queries:
    server: |
      SELECT current_setting('server_version') AS version,
        extract(epoch FROM now() - pg_postmaster_start_time()) AS uptime,
        pg_is_in_recovery() AS standby,
        pg_has_role('pg_read_all_stats', 'USAGE') AS sees_all_sessions
    connections: |
      SELECT used AS connections, usable AS connection_limit, 100.0 * used / usable AS connections_used
      FROM (SELECT count(*) AS used FROM pg_stat_activity
            WHERE datid IS NOT NULL AND usesysid IS NOT NULL AND coalesce(backend_type, 'client backend') = 'client backend') a,
        (SELECT current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
          - coalesce(current_setting('reserved_connections', true)::int, 0) AS usable) s
    sessions: |
      SELECT CASE WHEN sees THEN active END AS active_sessions, CASE WHEN sees THEN idle END AS idle_in_transaction,
        CASE WHEN sees THEN greatest(longest, 0) END AS longest_transaction
      FROM (SELECT count(*) FILTER (WHERE state = 'active') AS active,
              count(*) FILTER (WHERE state LIKE 'idle in transaction%') AS idle,
              extract(epoch FROM now() - min(xact_start)) AS longest
            FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()) a,
        (SELECT pg_has_role('pg_read_all_stats', 'USAGE') AND current_setting('track_activities')::bool AS sees) s
    locks: SELECT count(DISTINCT pid) AS blocked_sessions FROM pg_locks WHERE NOT granted
    prepared: SELECT greatest(extract(epoch FROM now() - min(prepared)), 0) AS oldest_prepared FROM pg_prepared_xacts
    counters: |
      SELECT sum(xact_commit) AS commits, sum(xact_rollback) AS rollbacks, sum(deadlocks) AS deadlocks
      FROM pg_stat_database WHERE current_setting('track_counts')::bool
    wraparound: |
      SELECT 100.0 * max(greatest(age(datfrozenxid), mxid_age(datminmxid))) / 2147483647 AS wraparound FROM pg_database
    # The age of the last replayed transaction also grows while the primary is idle, so it counts only
    # if there is something left to receive or replay, and is limited as an age. There is no such
    # transaction after a start. A standby that receives nothing cannot know its lag.
    standby: |
      SELECT CASE WHEN pg_is_in_recovery() THEN receiving END AS receiving_wal,
        CASE WHEN NOT pg_is_in_recovery() THEN NULL
          WHEN greatest(pg_last_wal_receive_lsn(), (SELECT latest_end_lsn FROM pg_stat_wal_receiver)) > pg_last_wal_replay_lsn()
            THEN greatest(extract(epoch FROM now() - coalesce(pg_last_xact_replay_timestamp(), pg_postmaster_start_time())), 0)
          WHEN receiving THEN 0 END AS replication_lag,
        coalesce((SELECT setting::bigint / 1000.0 FROM pg_settings WHERE name = 'recovery_min_apply_delay'), 0) AS replication_delay
      FROM (SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming') AS receiving) r
    archiver: |
      SELECT current_setting('archive_mode') <> 'off'
        AND coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false) AS archiving_fails
      FROM pg_stat_archiver
    # pg_stat_archiver misses a command that is empty, hangs, is not found or is killed. query_to_xml
    # defers the call, which would fail the whole query before version 12 or without pg_monitor.
    archive_queue: |
      SELECT CASE WHEN current_setting('archive_mode') = 'off' OR current_setting('archive_mode') = 'on' AND pg_is_in_recovery() THEN '0'
        WHEN has_function_privilege(to_regprocedure('pg_ls_archive_statusdir()')::oid, 'EXECUTE') THEN substring(query_to_xml(
          $$SELECT greatest(extract(epoch FROM now() - min(modification)), 0)::bigint AS age FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'$$,
          false, true, '')::text FROM '<age>([0-9]+)</age>') END AS archive_wait
    checksums: SELECT sum((to_jsonb(d) ->> 'checksum_failures')::bigint) AS checksum_failures FROM pg_stat_database d
    databases: |
      SELECT datname, numbackends AS connections, age(datfrozenxid) AS transaction_id_age
      FROM pg_database JOIN pg_stat_database USING (datname) WHERE NOT datistemplate
    slots: |
      SELECT slot_name, active, coalesce(to_jsonb(s) ->> 'wal_status', '') = 'lost' AS lost,
        greatest(pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn), 0) AS retained_wal
      FROM pg_replication_slots s WHERE NOT temporary
points:
  version: {query: server, type: string, description: Version of the server.}
  software_version: {query: server, column: version, type: string, description: "Version of the server, under the name that all devices use."}
  uptime: {query: server, unit: s, description: Time since the server started.}
  standby: {query: server, type: bool, description: Whether the server is a standby.}
  sees_all_sessions: {query: server, type: bool, description: "Whether the user may see the sessions of others, as with the role pg_monitor."}
  connections: {query: connections, type: int64, description: "Client connections, including this one."}
  connection_limit: {query: connections, type: int64, description: max_connections without the reserved ones.}
  connections_used: {query: connections, unit: "%", description: Share of the connection limit in use.}
  active_sessions: {query: sessions, type: int64, description: Sessions that are running a statement.}
  idle_in_transaction: {query: sessions, type: int64, description: Sessions that are idle inside a transaction.}
  longest_transaction: {query: sessions, unit: s, description: Age of the oldest open transaction of a client.}
  blocked_sessions: {query: locks, type: int64, description: Sessions that wait for a lock.}
  oldest_prepared: {query: prepared, unit: s, description: Age of the oldest prepared transaction.}
  commits_rate: {query: counters, column: commits, rate: true, unit: 1/s, description: Committed transactions per second.}
  rollbacks_rate: {query: counters, column: rollbacks, rate: true, unit: 1/s, description: "Transactions rolled back per second, including those of this device."}
  deadlocks: {query: counters, type: int64, description: Deadlocks since the statistics were reset.}
  deadlocks_rate: {query: counters, column: deadlocks, rate: true, unit: 1/s, description: Deadlocks per second.}
  wraparound: {query: wraparound, unit: "%", description: How far the oldest transaction or multixact ID is on the way to wraparound.}
  receiving_wal: {query: standby, type: bool, description: Whether a standby streams from its primary.}
  replication_lag: {query: standby, age: true, unit: s, description: How far a standby's replay is behind the changes that it knows of.}
  replication_delay: {query: standby, unit: s, description: "The lag that a standby is meant to have: recovery_min_apply_delay."}
  archiving_fails: {query: archiver, type: bool, description: Whether the last attempt to archive WAL failed.}
  archive_wait: {query: archive_queue, unit: s, description: How long the oldest WAL segment has waited to be archived.}
  checksum_failures: {query: checksums, type: int64, description: "Pages with a wrong checksum since the statistics were reset, if data checksums are on."}
tables:
  databases:
    title: Databases
    query: databases
    index: datname
    columns:
      connections: {type: int64, description: Backends connected to the database.}
      transaction_id_age: {type: int64, description: Age of its oldest unfrozen transaction ID.}
  slots:
    title: Replication slots
    query: slots
    index: slot_name
    columns:
      active: {type: bool, informative: true, description: Whether a consumer is connected.}
      lost: {type: bool, description: Whether WAL that the slot needs has been removed.}
      retained_wal: {scale: 0.000001, unit: MB, description: WAL that the server keeps for the slot.}
checks:
  db-privileges:
    {value: sees_all_sessions, warning_when: value == false, message: "{device}: long transactions and waiting WAL are not monitored, because the user lacks the role pg_monitor",
     description: The database user cannot see the sessions of others. Grant it pg_monitor.}
  db-connections:
    {value: connections_used, warning: 80, critical: 95, hysteresis: 5, delay: 1m, message: "{device}: {measure} % of the connections are in use",
     description: The server will soon refuse clients. Look for a leak or use a connection pool.}
  db-long-transaction:
    - {value: longest_transaction, warning: 900, critical: 3600, message: "{device}: a transaction has been open for {measure} s",
       description: An old transaction holds locks and prevents vacuum. Find it in pg_stat_activity.}
    - {value: oldest_prepared, warning: 900, critical: 3600, message: "{device}: a transaction has been prepared for {measure} s",
       description: An old transaction holds locks and prevents vacuum. Find it in pg_prepared_xacts.}
  db-blocked:
    {value: blocked_sessions, warning: 1, delay: 5m, message: "{device}: {value} sessions wait for locks",
     description: Sessions keep waiting for locks. pg_blocking_pids shows for whom.}
  db-deadlocks:
    {value: deadlocks_rate, warning_when: value > 0.0, message: "{device}: transactions have deadlocked",
     description: The server has aborted a transaction to end a deadlock. Its log has the statements.}
  db-wraparound:
    {value: wraparound, warning: 50, critical: 75, hysteresis: 2, message: "{device}: {measure} % of the transaction IDs are used",
     description: Near 100 % the server refuses writes. Find what prevents vacuum.}
  db-replication:
    - {value: receiving_wal, where: vars.standby == true, transient: true, critical_when: value == false, delay: 1m, message: "{device}: the standby does not stream from its primary",
       description: Replication has stopped. Disable this check for a standby that only restores archived WAL.}
    - {value: standby, learn: value == true, warning_when: value == false, message: "{device}: the standby has been promoted, and no longer replicates",
       description: "The server is now a primary. If that was intended, accept the new state."}
  # There is no lag while replication has stopped, which db-replication reports.
  db-replication-lag:
    {value: replication_lag, where: vars.standby == true, transient: true,
     measure: "value > vars.replication_delay ? value - vars.replication_delay : 0.0", unit: s,
     warning: 60, critical: 600, delay: 1m, message: "{device}: replication is {measure} s behind",
     description: The standby falls behind its primary. Check the network and the standby's disks and long queries.}
  db-replication-slot:
    {table: slots, value: retained_wal, warning: 5000, critical: 20000, critical_when: vars.lost, delay: 5m, transient: true,
     message: "{device}: the slot {label} is lost or far behind ({measure} MB)", description: A slot's consumer is behind or gone. Its WAL fills the disk until the slot is dropped.}
  db-archiving:
    - {value: archiving_fails, critical_when: value == true, delay: 5m, message: "{device}: WAL archiving fails",
       description: Backups are incomplete and WAL fills the disk. The server's log has the error.}
    - {value: archive_wait, unless: vars.archiving_fails == true, warning: 900, critical: 3600, message: "{device}: WAL has waited {measure} s to be archived",
       description: "Backups are incomplete and WAL fills the disk. archive_command is empty, not found, hanging or too slow; see the server's log."}
  db-corruption:
    {value: checksum_failures, critical: 1, message: "{device}: {value} pages had a wrong checksum",
     description: "Data on the disk is damaged; the server's log names the pages. After the repair, call pg_stat_reset in that database."}
