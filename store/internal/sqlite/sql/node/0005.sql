-- Durable state of modules that is not a setting of any context, such as the notification queue.
CREATE TABLE records (
    space TEXT NOT NULL,   -- the module that owns the row
    key   TEXT NOT NULL,
    value BLOB NOT NULL,   -- in the module's own encoding
    PRIMARY KEY (space, key)
) STRICT;
