# Each query needs no privilege or fails without it. Without PROCESS, the process list silently leaves
# out the sessions of other users, so the query locks also reads INNODB_TRX, which fails then.
kind: sql
title: MySQL or MariaDB server
description: The health of a server of MySQL 8.0.22, MariaDB 10.5.1 or later.
options:
  engine: mysql
  queries:
    server: SELECT VERSION() AS version, @@global.read_only NOT IN ('0', 'OFF') AS read_only, @@global.max_connections AS connection_limit
    status: |
      SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime', 'Threads_connected', 'Threads_running', 'Questions', 'Slow_queries',
        'Aborted_connects')
    connections: |
      SELECT 100.0 * VARIABLE_VALUE / @@global.max_connections AS connections_used
      FROM performance_schema.global_status WHERE VARIABLE_NAME = 'Threads_connected'
    locks: |
      SELECT VARIABLE_VALUE + (SELECT COUNT(*) FROM information_schema.PROCESSLIST
          WHERE STATE LIKE 'Waiting for % lock' OR STATE = 'Waiting for table flush') AS blocked_sessions
      FROM performance_schema.global_status WHERE VARIABLE_NAME = 'Innodb_row_lock_current_waits'
        AND (SELECT COUNT(*) FROM information_schema.INNODB_TRX) >= 0
    deadlocks: SELECT `COUNT` AS deadlocks FROM information_schema.INNODB_METRICS WHERE NAME = 'lock_deadlocks' AND STATUS = 'enabled'
    # trx_started is in the time zone of the server's host.
    transactions: |
      SELECT IF(COUNT(*) = 0, 0, GREATEST(TIMESTAMPDIFF(SECOND, MIN(trx_started), CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')), 0)) AS longest_transaction
      FROM information_schema.INNODB_TRX WHERE trx_mysql_thread_id <> CONNECTION_ID()
    replication: SHOW REPLICA STATUS
  mariadb_queries:
    connections: |
      SELECT 100.0 * VARIABLE_VALUE / @@global.max_connections AS connections_used
      FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'THREADS_CONNECTED'
    locks: |
      SELECT VARIABLE_VALUE + (SELECT COUNT(*) FROM information_schema.PROCESSLIST
          WHERE STATE LIKE 'Waiting for % lock' OR STATE = 'Waiting for table flush') AS blocked_sessions
      FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'INNODB_ROW_LOCK_CURRENT_WAITS'
        AND (SELECT COUNT(*) FROM information_schema.INNODB_TRX) >= 0
    deadlocks: SELECT VARIABLE_VALUE AS deadlocks FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'INNODB_DEADLOCKS'
    replication: SHOW ALL REPLICAS STATUS
points:
  version: {query: server, type: string, description: Version of the server.}
  software_version: {query: server, column: version, type: string, description: "Version of the server, under the name that all devices use."}
  uptime: {query: status, row: Uptime, unit: s, description: Time since the server started.}
  read_only: {query: server, type: bool, informative: true, description: Whether the server refuses writes of ordinary users.}
  connections: {query: status, row: Threads_connected, type: int64, description: "Client connections, including this one."}
  connection_limit: {query: server, type: int64, description: The value of max_connections.}
  connections_used: {query: connections, unit: "%", description: Share of the connection limit in use.}
  active_sessions: {query: status, row: Threads_running, type: int64, description: "Threads that are not sleeping, including this one."}
  blocked_sessions: {query: locks, type: int64, min: 0, description: "Sessions that wait for a row, table or metadata lock."}
  longest_transaction: {query: transactions, unit: s, description: Age of the oldest open InnoDB transaction.}
  statements_rate: {query: status, row: Questions, rate: true, unit: 1/s, description: Statements of clients per second.}
  slow_queries_rate: {query: status, row: Slow_queries, rate: true, unit: 1/s, description: Queries per second that took longer than long_query_time.}
  failed_connections_rate: {query: status, row: Aborted_connects, rate: true, unit: 1/s, description: Failed attempts to connect per second.}
  deadlocks: {query: deadlocks, type: int64, description: InnoDB deadlocks since the server started.}
  deadlocks_rate: {query: deadlocks, column: deadlocks, rate: true, unit: 1/s, description: Deadlocks per second.}
tables:
  replication:
    title: Replication sources
    query: replication
    index: Channel_Name|Connection_name
    columns:
      source: {column: Source_Host|Master_Host, type: string, description: The server that this one replicates.}
      receiving: {column: Replica_IO_Running|Slave_IO_Running, type: string, description: "Whether changes are received: Yes, No or Connecting."}
      applying: {column: Replica_SQL_Running|Slave_SQL_Running, type: string, description: "Whether changes are applied: Yes or No."}
      lag: {column: Seconds_Behind_Source|Seconds_Behind_Master, unit: s, description: How far the replica is behind; no value while replication is stopped.}
      delay: {column: SQL_Delay, unit: s, description: "The lag that the replica is meant to have: SOURCE_DELAY."}
      receive_error: {column: Last_IO_Errno, type: int64, description: "Number of the last error in receiving, or 0."}
      apply_error: {column: Last_SQL_Errno, type: int64, description: "Number of the last error in applying, or 0."}
checks:
  db-connections:
    {value: connections_used, warning: 80, critical: 95, hysteresis: 5, delay: 1m, message: "{device}: {measure} % of the connections are in use",
     description: The server will soon refuse clients. Look for a leak or use a connection pool.}
  db-long-transaction:
    {value: longest_transaction, warning: 900, critical: 3600, message: "{device}: a transaction has been open for {measure} s",
     description: An old transaction holds locks and prevents purging. Find it in information_schema.INNODB_TRX.}
  db-blocked:
    {value: blocked_sessions, warning: 1, delay: 5m, message: "{device}: {value} sessions wait for locks",
     description: Sessions keep waiting for locks. See SHOW PROCESSLIST and SHOW ENGINE INNODB STATUS.}
  db-deadlocks:
    {value: deadlocks_rate, warning_when: value > 0.0, message: "{device}: transactions have deadlocked",
     description: The server has aborted a transaction to end a deadlock. SHOW ENGINE INNODB STATUS has the last one.}
  db-replication:
    {table: replication, value: receiving, ok: "Yes", critical_when: value != "Yes" || vars.applying != "Yes", delay: 1m,
     message: "{device}: replication from {vars.source} has stopped", description: Replication has stopped. SHOW REPLICA STATUS has the error.}
  # There is no lag while replication has stopped, which db-replication reports.
  db-replication-lag:
    {table: replication, value: lag, transient: true,
     measure: "value > vars.delay ? value - vars.delay : 0.0", unit: s, warning: 60, critical: 600, delay: 1m, message: "{device}: replication is {measure} s behind",
     description: The replica applies changes more slowly than it receives them. Check its disks and long statements.}
