-- What changes whenever a series is stored. These rows are a fifth as wide as those of series, so
-- that a compaction changes few pages.
CREATE TABLE ends (
    id      INTEGER PRIMARY KEY,
    last    INTEGER NOT NULL DEFAULT 0,
    open    INTEGER NOT NULL DEFAULT 0,
    expired INTEGER NOT NULL DEFAULT 0,
    rolled  INTEGER NOT NULL DEFAULT 0,
    through INTEGER NOT NULL DEFAULT 0,
    cut     INTEGER NOT NULL DEFAULT 0, -- its blocks of samples in segments that end by this time have given way
    filed   INTEGER NOT NULL DEFAULT -1 -- the bytes of its blocks in segments; -1 if it never had one
) STRICT;
INSERT INTO ends (id, last, open, expired, rolled, through) SELECT id, last, open, expired, rolled, through FROM series;

-- Dropping these would rewrite the table.
ALTER TABLE series RENAME COLUMN last TO unused_last;
ALTER TABLE series RENAME COLUMN open TO unused_open;
ALTER TABLE series RENAME COLUMN expired TO unused_expired;
ALTER TABLE series RENAME COLUMN rolled TO unused_rolled;
ALTER TABLE series RENAME COLUMN through TO unused_through;

-- The files of blocks; see segments.go. A row exists before its file does, and until that is deleted.
CREATE TABLE segments (
    id      INTEGER PRIMARY KEY,
    state   INTEGER NOT NULL DEFAULT 0, -- 0: being written, 1: in use, 2: to be deleted
    level   INTEGER NOT NULL DEFAULT 0,
    class   INTEGER NOT NULL DEFAULT 0,
    low     INTEGER NOT NULL DEFAULT 0,
    high    INTEGER NOT NULL DEFAULT 0,
    first   INTEGER NOT NULL DEFAULT 0,
    last    INTEGER NOT NULL DEFAULT 0,
    size    INTEGER NOT NULL DEFAULT 0,
    total   INTEGER NOT NULL DEFAULT 0,
    live    INTEGER NOT NULL DEFAULT 0,
    fresh   INTEGER NOT NULL DEFAULT 0,
    amended INTEGER NOT NULL DEFAULT 0,
    partial INTEGER NOT NULL DEFAULT 0,
    scrub   INTEGER NOT NULL DEFAULT 0
) STRICT;

-- The blocks in segments that were deleted, or have moved to the table blocks. See also damage.go.
CREATE TABLE superseded (
    segment INTEGER NOT NULL,
    series  INTEGER NOT NULL,
    first   INTEGER NOT NULL,
    PRIMARY KEY (segment, series, first)
) STRICT, WITHOUT ROWID;

-- Readers keep the list of segments in memory for as long as this number stays.
ALTER TABLE state ADD COLUMN segments INTEGER NOT NULL DEFAULT 0;

-- No ID is used twice, because segments may still have blocks of a deleted series.
ALTER TABLE state ADD COLUMN last_series INTEGER NOT NULL DEFAULT 0;
UPDATE state SET last_series = (SELECT coalesce(max(id), 0) FROM series);

-- Rows of the journal can now have format 2.
PRAGMA user_version = 5;
