-- series.key now continues with " CONTEXT-ID", and then " VIA" unless the series is recorded here.
ALTER TABLE series ADD COLUMN identity BLOB;                       -- hash of the key without its path
ALTER TABLE series ADD COLUMN rolled INTEGER NOT NULL DEFAULT 0;   -- rollups cover the samples up to this time
ALTER TABLE series ADD COLUMN through INTEGER NOT NULL DEFAULT 0;  -- an appended series is valid until then
UPDATE series SET rolled = last;
CREATE UNIQUE INDEX series_by_identity ON series (identity);

-- How far each series was sent to each remote store.
CREATE TABLE cursors (
    sink     TEXT    NOT NULL,
    identity BLOB    NOT NULL,
    time     INTEGER NOT NULL,
    PRIMARY KEY (sink, identity)
) STRICT, WITHOUT ROWID;

PRAGMA user_version = 2;
