-- cluster/raft.db: the replicated log of a cluster member.

CREATE TABLE entries (
    number INTEGER PRIMARY KEY,        -- the Raft index; there are no gaps
    term   INTEGER NOT NULL,
    type   INTEGER NOT NULL,           -- as the Raft library numbers them
    time   INTEGER NOT NULL,           -- when the leader appended it, nanoseconds since 1970-01-01 UTC
    sum    INTEGER NOT NULL,           -- CRC-32C of data
    data   BLOB NOT NULL
) STRICT;

-- The current term, the last vote and the newest snapshot.
CREATE TABLE meta (
    key   TEXT PRIMARY KEY,
    value BLOB NOT NULL
) STRICT, WITHOUT ROWID;
