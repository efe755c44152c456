// The repertoire of sql-serial: its tables and routines, and the pieces of SQL from which its
// transactions are drawn. A new kind of statement joins as one more Piece.
//
// A piece keeps these conventions, on which the judge relies:
//   - It writes {site} into the column `site` of each row that it inserts or updates. If it changes
//     anything else, it also writes such a row.
//   - What it draws goes into the columns that DrawnColumns() names, with one value for each site.
//   - If it draws after it has read a row in the same request, it puts that row's site into the
//     column `follows`. The row that an UPDATE replaces needs no mention.
//   - If it takes an explicit lock and draws in the same request, it locks first.
#ifndef SIMULATION_NODES_SERIAL_REPERTOIRE_H_
#define SIMULATION_NODES_SERIAL_REPERTOIRE_H_

#include <cstdint>
#include <string>
#include <vector>

namespace simulation::serial {

inline constexpr int64_t kAccounts = 4;

// In the texts, {a} and {b} are two different accounts, {g} and {h} are 1 and 2 in any order, and
// {k} is a digit. They are drawn once for a piece. {site} is the site of the request, and {name} is
// unique to the piece.
struct Piece {
  enum class Place : uint8_t {
    kAnywhere,
    // A rollback would hide a drawn value on which other results depend.
    kOutsideSavepoints,
    kInBlock,
    kInBlockOutsideSavepoints,
    kAlone,  // It is a whole transaction, outside a block.
  };

  const char* name;
  Place place = Place::kAnywhere;
  const char* text;
  // A second request, if not empty. Other pieces may come between the two.
  const char* closing = "";
  // The SQLSTATEs with which `text` may fail because of the data.
  std::vector<std::string> errors = {};
  // The explicit locks that `text` and `closing` take, as in Request.
  const char* lock = "";
  const char* closing_lock = "";
  // A statement that `text` has another transaction commit. It stands there as {lasting}.
  const char* lasting = "";
  // The number of transactions whose theme it is (author.h).
  int turns = 3;
};

// The first piece is the plain UPDATE of an account, which causes most conflicts.
const std::vector<Piece>& Repertoire();

// These lone statements lock one row and then draw. The clients race with each (TX-DRAW).
const std::vector<Piece>& Races();

// These only read, in tables that no piece alters (TX-GIVE-WAY).
const std::vector<Piece>& Readings();

// `ticket` comes from a sequence and `tick` from a clock. Only these two have a promised order.
const std::vector<std::string>& DrawnColumns();

// Creates the tables and routines for the clients. The accounts are led in `zone`.
std::string CreateForClients(const std::string& zone);
// Creates them for the run of one transaction at a time. There, a row takes its drawn values from
// the table `given (site, drawn jsonb)`, and a lasting call does nothing.
std::string CreateForRerun();
// Gives a new session the settings that the pieces read.
std::string PrepareSession();
// One query for each table.
std::string ReadAllTables();

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_REPERTOIRE_H_
