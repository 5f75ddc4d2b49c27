-- Times are Unix milliseconds.
CREATE TABLE series (
    id      INTEGER PRIMARY KEY,
    key     TEXT    NOT NULL UNIQUE, -- "PATH:NAME KIND TYPE"
    last    INTEGER NOT NULL,        -- time of the newest point
    open    INTEGER NOT NULL,        -- that point is not a gap
    expired INTEGER NOT NULL         -- samples up to this time may have been deleted
) STRICT;

-- Blocks of one series and level do not overlap.
CREATE TABLE blocks (
    series INTEGER NOT NULL,
    level  INTEGER NOT NULL, -- 0: samples, 1: hourly rollups
    first  INTEGER NOT NULL,
    last   INTEGER NOT NULL,
    count  INTEGER NOT NULL,
    data   BLOB    NOT NULL  -- see encoding.go; compressed with zstd
) STRICT;
CREATE UNIQUE INDEX blocks_by_series ON blocks (series, level, first);
CREATE INDEX blocks_by_age ON blocks (level, last);

-- Points that may not be in blocks yet: one row for each flush.
CREATE TABLE journal (
    id   INTEGER PRIMARY KEY AUTOINCREMENT,
    data BLOB NOT NULL
) STRICT;

-- One row.
CREATE TABLE state (
    alive        INTEGER NOT NULL, -- the node recorded at least until then
    rollup_bytes INTEGER NOT NULL
) STRICT;
INSERT INTO state VALUES (0, 0);

CREATE TRIGGER rollup_added AFTER INSERT ON blocks WHEN new.level = 1 BEGIN
    UPDATE state SET rollup_bytes = rollup_bytes + length(new.data);
END;
CREATE TRIGGER rollup_deleted AFTER DELETE ON blocks WHEN old.level = 1 BEGIN
    UPDATE state SET rollup_bytes = rollup_bytes - length(old.data);
END;

PRAGMA user_version = 1;
