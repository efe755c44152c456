\echo
\echo -- Accounts, whose rows are in three shards, each a Paxos group of its own.
CREATE TABLE accounts (id integer PRIMARY KEY, owner text NOT NULL,
                       balance numeric(10, 2) CHECK (balance >= 0))
  WITH (split_at = '(1000), (2000)');
INSERT INTO accounts VALUES (1, 'Ada', 100), (1001, 'Barbara', 100), (2001, 'Grace', 100);
SELECT current_setting('isochron.commit_timestamp') AS opened \gset
SELECT id, owner, balance FROM accounts ORDER BY id;
SELECT shard, start_key, nodes, leader FROM isochron.shards WHERE tables = 'accounts';

\echo
\echo -- A transfer between two of them, by two-phase commit, and where its time went.
SET isochron.keep_timeline = on;
BEGIN;
UPDATE accounts SET balance = balance - 25 WHERE id = 1;
UPDATE accounts SET balance = balance + 25 WHERE id = 2001;
COMMIT;
\timeline

\echo
\echo -- Reads can go back in time: first before the transfer, and then now.
SET isochron.read_timestamp = :'opened';
SELECT id, owner, balance, sum(balance) OVER () AS total FROM accounts ORDER BY id;
RESET isochron.read_timestamp;
SELECT id, owner, balance, sum(balance) OVER () AS total FROM accounts ORDER BY id;

\echo
\echo -- What each node knows of the time, which is what all of this rests on.
\truetime
