-- Rows of format 0 were written by 0.2.0 or earlier; see package journal for format 1.
ALTER TABLE journal ADD COLUMN format INTEGER NOT NULL DEFAULT 0;

-- The units that the series has had; see unit.go.
ALTER TABLE series ADD COLUMN units BLOB;

-- Readers keep rows of series in memory for as long as this number stays.
ALTER TABLE state ADD COLUMN edits INTEGER NOT NULL DEFAULT 0;

-- Beginnings that several blocks have in common: the times at which a context was polled. The ID
-- contains a hash of the data before compression.
CREATE TABLE common (id INTEGER PRIMARY KEY, users INTEGER NOT NULL, data BLOB NOT NULL) STRICT;
ALTER TABLE blocks ADD COLUMN common INTEGER;

CREATE TRIGGER common_used AFTER INSERT ON blocks WHEN new.common IS NOT NULL BEGIN
    UPDATE common SET users = users + 1 WHERE id = new.common;
END;
CREATE TRIGGER common_released AFTER DELETE ON blocks WHEN old.common IS NOT NULL BEGIN
    UPDATE common SET users = users - 1 WHERE id = old.common;
END;
CREATE INDEX common_unused ON common (id) WHERE users = 0;

-- blocks.level can now be 2, for daily rollups. blocks.count is 0 in a block that is left only to
-- tell which value held when its older rows were deleted; the disk budget passes over those.
DROP INDEX blocks_by_age;
CREATE INDEX blocks_by_age ON blocks (level, last) WHERE count > 0;

-- The series that have lost hourly rollups.
CREATE TABLE reach (
    series     INTEGER PRIMARY KEY,
    hours_from INTEGER NOT NULL, -- before this time there are daily rollups in place of hourly ones
    kept_from  INTEGER NOT NULL  -- before this time they were deleted too
) STRICT;
CREATE TRIGGER reach_deleted AFTER DELETE ON series BEGIN
    DELETE FROM reach WHERE series = old.id;
END;

ALTER TABLE state ADD COLUMN daily_bytes INTEGER NOT NULL DEFAULT 0;
CREATE TRIGGER daily_added AFTER INSERT ON blocks WHEN new.level = 2 BEGIN
    UPDATE state SET daily_bytes = daily_bytes + length(new.data);
END;
CREATE TRIGGER daily_deleted AFTER DELETE ON blocks WHEN old.level = 2 BEGIN
    UPDATE state SET daily_bytes = daily_bytes - length(old.data);
END;

-- Older rollups have no mean weighted by time. Where the samples exist, they are computed again.
UPDATE series SET rolled = min(rolled, iif(expired = 0, 0, expired - expired % 3600000 + 3599999));
DELETE FROM blocks WHERE level = 1 AND first > (SELECT rolled FROM series WHERE id = blocks.series);

-- Ranges that were changed behind the end of a series; see revisions.go.
CREATE TABLE revisions (
    number  INTEGER PRIMARY KEY,
    key     TEXT    NOT NULL,
    first   INTEGER NOT NULL,
    until   INTEGER NOT NULL,
    deleted INTEGER NOT NULL
) STRICT;

PRAGMA user_version = 3;
