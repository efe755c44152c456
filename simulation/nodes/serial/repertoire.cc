#include "simulation/nodes/serial/repertoire.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "simulation/nodes/serial/history.h"

namespace simulation::serial {

namespace {

using enum Piece::Place;

// The turns of a piece whose transactions often abort each other.
constexpr int kManyTurns = 9;

constexpr const char* kTableNames[] = {"accounts", "notes",   "gates",  "prices", "items",
                                       "clocks",   "entries", "ledger", "tills"};
constexpr const char* kTablesWithDrawnValues[] = {"items", "clocks", "entries", "ledger"};

// $0 stands for the storage parameters of the accounts, and $1 for their number.
constexpr char kTables[] = R"(
  CREATE SEQUENCE tickets;
  CREATE TABLE accounts (id int PRIMARY KEY, n int CHECK (n >= 0), site int) $0;
  CREATE TABLE notes (id int PRIMARY KEY, account int REFERENCES accounts, n int, site int);
  CREATE INDEX by_account ON notes (account);
  CREATE TABLE gates (id int PRIMARY KEY);
  CREATE TABLE prices (id int PRIMARY KEY, n int, site int);
  CREATE TABLE items (id int PRIMARY KEY, n int, tick timestamptz, site int);
  CREATE TABLE clocks (id int PRIMARY KEY, tick timestamptz, site int);
  CREATE TABLE entries (
    ticket bigint PRIMARY KEY DEFAULT nextval('tickets'), site int, follows int, n int,
    edition int DEFAULT 0, tick timestamptz DEFAULT clock_timestamp(),
    began timestamptz DEFAULT now(), coin int DEFAULT random() * 9,
    token uuid DEFAULT gen_random_uuid());
  CREATE TABLE ledger (
    ticket bigint PRIMARY KEY DEFAULT nextval('tickets'), site int, follows int, n int);
  CREATE TABLE tills (id int PRIMARY KEY, n int, rate int, site int);
  INSERT INTO tills VALUES (1, 10, 1, 0), (2, 20, 2, 0);
  INSERT INTO accounts SELECT id, 50, 0 FROM generate_series(1, $1) id;
  INSERT INTO gates VALUES (1), (2);
  INSERT INTO prices VALUES (1, 100, 0);
  INSERT INTO items VALUES (1, 0, '2000-01-01', 0), (2, 0, '2000-01-01', 0);
  INSERT INTO clocks VALUES (1, '2000-01-01', 0), (2, '2000-01-01', 0);
  INSERT INTO ledger VALUES (0, 0, 0, 100);)";

// A range whose bounds are in the wrong order fails with 22000. A deferred trigger runs after all
// requests, so it writes the last site of its transaction.
static_assert(kSitesPerTransaction == 1000);
constexpr char kRoutines[] = R"(
  CREATE FUNCTION fee() RETURNS int LANGUAGE sql AS 'SELECT 0';
  CREATE PROCEDURE transfer(payer int, payee int, at_site int, INOUT rest int) LANGUAGE plpgsql
  AS $$ DECLARE half int := (SELECT n / 2 FROM accounts WHERE id = payer);
  BEGIN
    UPDATE accounts SET n = (n + half + fee()) % 100, site = at_site WHERE id = payee;
    UPDATE accounts SET n = n - half, site = at_site WHERE id = payer RETURNING n INTO rest;
  END $$;
  CREATE FUNCTION begin_period() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN NEW.tick := clock_timestamp(); RETURN NEW; END $$;
  CREATE TRIGGER begin_period BEFORE UPDATE ON items FOR EACH ROW EXECUTE FUNCTION begin_period();
  CREATE FUNCTION end_period() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN
    PERFORM tstzrange(OLD.tick, NEW.tick);
    INSERT INTO entries (site, follows, n, tick) VALUES (NEW.site, OLD.site, NEW.n, NEW.tick);
    RETURN NULL;
  END $$;
  CREATE TRIGGER end_period AFTER UPDATE ON items FOR EACH ROW EXECUTE FUNCTION end_period();
  CREATE FUNCTION charge() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN
    UPDATE accounts SET n = (3 * n + NEW.n) % 100, site = NEW.site / 1000 * 1000 + 999
      WHERE id = NEW.account;
    RETURN NULL;
  END $$;
  CREATE CONSTRAINT TRIGGER charge AFTER INSERT ON notes INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION charge();)";

constexpr char kRoutinesOfClients[] = R"(
  CREATE FUNCTION last_ticket() RETURNS bigint LANGUAGE sql AS $$ SELECT currval('tickets') $$;
  CREATE FUNCTION in_bulk(change text) RETURNS void LANGUAGE plpgsql AS $$
  BEGIN PERFORM isochron.bulk_dml(change); END $$;)";

// The tickets that nobody has seen are above all given ones.
constexpr char kRoutinesOfRerun[] = R"(
  ALTER SEQUENCE tickets RESTART 1000000000;
  CREATE TABLE given (site int PRIMARY KEY, drawn jsonb);
  CREATE FUNCTION take_given() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE found_values jsonb := (SELECT drawn FROM given WHERE site = NEW.site);
  BEGIN
    NEW := jsonb_populate_record(NEW, coalesce(found_values, '{}'));
    PERFORM set_config('app.ticket', to_jsonb(NEW) ->> 'ticket', true);
    RETURN NEW;
  END $$;
  CREATE FUNCTION last_ticket() RETURNS bigint LANGUAGE sql AS $$
    SELECT current_setting('app.ticket')::bigint $$;
  CREATE FUNCTION in_bulk(change text) RETURNS void LANGUAGE plpgsql AS 'BEGIN END';)";

// The updates do not commute, so the tables tell their order.
std::vector<Piece> PiecesWithRows() {
  return {
      {.name = "update",
       .text = "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {a}",
       .turns = kManyTurns},
      {.name = "returning",
       .text = "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} "
               "WHERE id IN ({a}, {b}) AND n % 3 > 0 RETURNING id, n"},
      {.name = "select", .place = kInBlock, .text = "SELECT site, n FROM accounts WHERE id = {a}"},
      // A node that does not lead these rows defers the locks of the later reads (TX-DEFER).
      {.name = "run",
       .place = kInBlock,
       .text = "SELECT site FROM prices; SELECT site, n FROM items WHERE id = {g}; "
               "SELECT site, n FROM tills WHERE id = {h}; SELECT count(*) FROM notes",
       .turns = kManyTurns},
      {.name = "scan",
       .place = kInBlock,
       .text = "SELECT count(*), sum(p.n) FROM notes, prices p WHERE account = {a}"},
      {.name = "check",
       .text = "UPDATE accounts SET n = n - 50, site = {site} WHERE id = {a}",
       .errors = {"23514"}},
      {.name = "deferred",
       .text = "INSERT INTO notes VALUES ({k}, {a}, {k}, {site})",
       .errors = {"23505"}},
      {.name = "upsert",
       .text = "INSERT INTO notes VALUES ({g}, {a}, {k}, {site}) ON CONFLICT (id) "
               "DO UPDATE SET n = (3 * notes.n + {k}) % 100, site = {site}"},
      {.name = "queue",
       .text = "WITH taken AS (DELETE FROM notes WHERE id = (SELECT min(id) FROM notes) "
               "RETURNING site, n) INSERT INTO entries (site, follows, n) "
               "SELECT {site}, site, n FROM taken"},
      {.name = "cursor",
       .place = kInBlock,
       .text = "DECLARE {name} CURSOR FOR SELECT site, n FROM accounts WHERE id >= {a} "
               "ORDER BY id; FETCH {name}",
       .closing = "FETCH ALL {name}; CLOSE {name}"},
  };
}

// These use only some columns of a row (TX-COLUMNS, TX-FOLLOW-BLOCK). Their closings sometimes go
// on to the others.
std::vector<Piece> PiecesWithColumns() {
  return {
      {.name = "columns",
       .place = kInBlock,
       .text = "SELECT rate FROM tills WHERE id = {g}; "
               "UPDATE tills SET n = {k} - n, site = {site} WHERE id = {h}",
       .closing = "SELECT n FROM tills WHERE id = {g} AND {k} < 3; "
                  "UPDATE tills SET rate = {k} - rate, site = {site} WHERE id = {h} AND {k} > 6",
       .turns = kManyTurns},
      {.name = "following",
       .place = kInBlock,
       .text = "UPDATE tills SET n = {k} - n, site = {site} WHERE id = 1 RETURNING rate",
       .closing = "SELECT n FROM tills WHERE id = 1 AND {k} < 3; "
                  "UPDATE tills SET rate = n - rate, site = {site} WHERE id = 1 AND {k} > 6",
       .turns = kManyTurns},
  };
}

std::vector<Piece> PiecesThatDraw() {
  return {
      {.name = "entry",
       .text = "INSERT INTO entries (site, follows, n) SELECT {site}, site, n FROM accounts "
               "WHERE id = {g}",
       .closing = "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {g}",
       .turns = kManyTurns},
      {.name = "seen_entry",
       .text = "INSERT INTO entries (site) VALUES ({site}) RETURNING site, ticket, tick, began, "
               "coin, token, edition"},
      {.name = "statement_time",
       .text = "INSERT INTO entries (site, tick) VALUES ({site}, statement_timestamp())"},
      {.name = "ledger",
       .place = kOutsideSavepoints,
       .text = "INSERT INTO ledger (site, follows, n) SELECT {site}, site, n + {k} FROM ledger "
               "ORDER BY ticket DESC LIMIT 1",
       .turns = kManyTurns},
      {.name = "trigger",
       .place = kOutsideSavepoints,
       .text = "UPDATE items SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {g}"},
      {.name = "clock",
       .text = "UPDATE clocks SET tick = clock_timestamp(), site = {site} WHERE id = {g}"},
      {.name = "random",
       .place = kOutsideSavepoints,
       .text = "WITH drawn AS (INSERT INTO entries (site) VALUES ({site}) RETURNING coin) "
               "UPDATE accounts SET n = (3 * n + coin) % 100, site = {site} FROM drawn "
               "WHERE id = {a}"},
      {.name = "currval",
       .text = "INSERT INTO entries (site) VALUES ({site}); "
               "UPDATE entries SET n = {k} WHERE ticket = (SELECT last_ticket())"},
  };
}

std::vector<Piece> PiecesWithRoutines() {
  return {
      {.name = "call", .text = "CALL transfer({a}, {b}, {site}, NULL)"},
      {.name = "exception",
       .text = "DO $$ BEGIN UPDATE accounts SET n = n - 50, site = {site} WHERE id = {a}; "
               "EXCEPTION WHEN check_violation THEN "
               "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {b}; END $$"},
      {.name = "raise",
       .place = kInBlock,
       .text = "DO $$ BEGIN IF (SELECT n FROM accounts WHERE id = {g}) % 2 = 0 THEN "
               "RAISE 'even' USING ERRCODE = '53400'; END IF; END $$",
       .closing = "UPDATE accounts SET n = (n + 1) % 100, site = {site} WHERE id = {g}",
       .errors = {"53400"},
       .turns = kManyTurns},
      {.name = "set",
       .place = kInBlock,
       .text = "DO $$ BEGIN EXECUTE format('SET LOCAL app.n = %s', "
               "(SELECT n FROM accounts WHERE id = {g})); END $$",
       .closing = "UPDATE accounts SET n = (current_setting('app.n')::int + {k}) % 100, "
                  "site = {site} WHERE id = {g}",
       .turns = kManyTurns},
      {.name = "set_config",
       .place = kInBlock,
       .text = "DO $$ BEGIN PERFORM set_config('app.n', n::text, true) FROM accounts "
               "WHERE id = {a}; END $$",
       .closing = "INSERT INTO entries (site, n) VALUES ({site}, current_setting('app.n')::int)"},
      {.name = "lasting_call",
       .place = kAlone,
       .text = "DO $$ BEGIN PERFORM in_bulk('{lasting}'); "
               "PERFORM n FROM accounts WHERE id = {g}; PERFORM pg_sleep(0.1); "
               "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {g}; END $$",
       .lasting = "UPDATE prices SET n = n + {k}, site = {site}",
       .turns = kManyTurns},
  };
}

std::vector<Piece> PiecesWithLocks() {
  return {
      {.name = "for_update",
       .place = kInBlockOutsideSavepoints,
       .text = "SELECT id FROM gates WHERE id = {g} FOR UPDATE",
       .closing = "SELECT id FROM gates WHERE id = {h} FOR UPDATE",
       .lock = "gates/{g}",
       .closing_lock = "gates/{h}",
       .turns = kManyTurns},
      {.name = "for_update_and_write",
       .place = kInBlockOutsideSavepoints,
       .text = "SELECT id FROM accounts WHERE id = {a} FOR UPDATE",
       .closing = "UPDATE accounts SET n = (3 * n + {k}) % 100, site = {site} WHERE id = {b}",
       .lock = "accounts/{a}"},
      {.name = "lock_table",
       .place = kInBlockOutsideSavepoints,
       .text = "LOCK TABLE gates IN EXCLUSIVE MODE",
       .lock = "gates/"},
      // A session that has lost an advisory lock may still commit if it writes nothing.
      {.name = "advisory_lock",
       .place = kInBlockOutsideSavepoints,
       .text = "SELECT pg_advisory_xact_lock({g})",
       .closing = "INSERT INTO entries (site) VALUES ({site})",
       .lock = "advisory/{g}"},
  };
}

// An open cursor or a pending trigger refuses a change of its table with 55006.
std::vector<Piece> SchemaChanges() {
  return {
      {.name = "add_column",
       .text = "ALTER TABLE notes ADD IF NOT EXISTS spare int DEFAULT {k}; "
               "INSERT INTO entries (site) VALUES ({site})",
       .errors = {"55006"}},
      {.name = "drop_column",
       .text = "ALTER TABLE notes DROP IF EXISTS spare; DROP INDEX IF EXISTS by_account; "
               "INSERT INTO entries (site) VALUES ({site})",
       .errors = {"55006"}},
      {.name = "index",
       .text = "DROP INDEX IF EXISTS by_account; CREATE INDEX by_account ON notes (account); "
               "INSERT INTO entries (site) VALUES ({site})",
       .errors = {"55006"}},
      {.name = "truncate",
       .text = "INSERT INTO entries (site, n) SELECT {site}, sum(n) FROM notes; TRUNCATE notes",
       .errors = {"55006"}},
      {.name = "default",
       .text = "ALTER TABLE entries ALTER edition SET DEFAULT {k}; "
               "INSERT INTO entries (site) VALUES ({site})"},
      {.name = "function",
       .text = "CREATE OR REPLACE FUNCTION fee() RETURNS int LANGUAGE sql AS 'SELECT {k}'; "
               "INSERT INTO entries (site) VALUES ({site})"},
  };
}

}  // namespace

const std::vector<Piece>& Repertoire() {
  static const auto* const pieces = [] {
    auto* const all = new std::vector<Piece>;
    for (const auto& some : {PiecesWithRows(), PiecesWithColumns(), PiecesThatDraw(),
                             PiecesWithRoutines(), PiecesWithLocks(), SchemaChanges()}) {
      all->insert(all->end(), some.begin(), some.end());
    }
    return all;
  }();
  return *pieces;
}

const std::vector<Piece>& Readings() {
  static const auto* const kReadings = new std::vector<Piece>{
      {.name = "account", .text = "SELECT site, n FROM accounts WHERE id = {a}"},
      {.name = "sum", .text = "SELECT sum(n), max(site) FROM accounts WHERE id >= {a}"},
      {.name = "count", .text = "SELECT count(*) FROM accounts WHERE n >= 0 AND id <= {a}"},
      {.name = "tills",
       .text = "SELECT rate FROM tills WHERE id = {g}; SELECT site, n FROM items WHERE id = {h}",
       .closing = "SELECT site, n FROM tills WHERE id = {g}"},
      {.name = "cursor",
       .text = "DECLARE {name} CURSOR FOR SELECT site, n FROM accounts WHERE id = {a} "
               "UNION ALL SELECT site, n FROM accounts WHERE id = {b}; FETCH {name}",
       .closing = "FETCH ALL {name}; CLOSE {name}"},
      {.name = "savepoint",
       .text = "SAVEPOINT {name}; SELECT site, n FROM accounts WHERE id = {b}; ROLLBACK TO {name}"},
  };
  return *kReadings;
}

const std::vector<Piece>& Races() {
  static const auto* const races = new std::vector<Piece>{
      // The holders of this lock leave the row as it is.
      {.name = "locked_entry",
       .place = kAlone,
       .text = "INSERT INTO entries (site) SELECT {site} "
               "FROM (SELECT id FROM gates WHERE id = 1 FOR UPDATE) gate",
       .lock = "gates/1"},
      // It reads the clock before it calls nextval().
      {.name = "locked_clock",
       .place = kAlone,
       .text =
           "INSERT INTO entries (site, tick) SELECT {site}, tick FROM (SELECT clock_timestamp() "
           "AS tick FROM (SELECT id FROM gates WHERE id = 2 FOR UPDATE) gate OFFSET 0) drawn",
       .lock = "gates/2"},
      {.name = "hot_clock",
       .place = kAlone,
       .text = "UPDATE clocks SET tick = clock_timestamp(), site = {site} WHERE id = 1"},
  };
  return *races;
}

const std::vector<std::string>& DrawnColumns() {
  static const auto* const columns =
      new std::vector<std::string>{"ticket", "tick", "began", "coin", "token"};
  return *columns;
}

std::string CreateForClients(const std::string& zone) {
  const std::string placement = absl::Substitute("WITH (leader_zone = '$0')", zone);
  return absl::StrCat(absl::Substitute(kTables, placement, kAccounts), kRoutines,
                      kRoutinesOfClients);
}

std::string CreateForRerun() {
  std::string text =
      absl::StrCat(absl::Substitute(kTables, "", kAccounts), kRoutines, kRoutinesOfRerun);
  // Triggers fire in the order of their names, so this one has the last word.
  for (const char* const table : kTablesWithDrawnValues) {
    absl::StrAppend(&text, "CREATE TRIGGER take_given BEFORE INSERT OR UPDATE ON ", table,
                    " FOR EACH ROW EXECUTE FUNCTION take_given();");
  }
  return text;
}

std::string PrepareSession() { return "SET app.n = 0"; }

std::string ReadAllTables() {
  std::string text;
  for (const char* const table : kTableNames) {
    absl::StrAppend(&text, "SELECT * FROM ", table, " ORDER BY 1;");
  }
  return text;
}

}  // namespace simulation::serial
