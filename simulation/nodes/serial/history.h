// History: what the clients of sql-serial have sent and seen, and what the cluster has stored.
//
// Each request has a number, its *site*. A request writes its site into the column `site` of every
// row that it inserts or updates. So each version of a row names the request that made it.
//
// Owner:       the scenario. Its tasks share it on the universe's loop.
#ifndef SIMULATION_NODES_SERIAL_HISTORY_H_
#define SIMULATION_NODES_SERIAL_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "workload/sql/sql_connection.h"

namespace simulation::serial {

// A site divided by this is the number of its transaction. The first rows have the site 0.
inline constexpr int64_t kSitesPerTransaction = 1000;

// The values of a row as text, by column. Nulls are left out.
using NamedRow = std::map<std::string, std::string>;

struct Request {
  enum class End : uint8_t {
    kAnswered,  // `results` or `error` is what the client saw.
    kAccident,  // A conflict, a timeout or a cancel has ended it, and it had no effect.
    kUnknown,
  };

  int64_t site = 0;
  std::string text = {};
  // The explicit lock that it takes, if any. Two conflict if one name begins with the other.
  std::string lock = {};
  End end = End::kUnknown;
  std::vector<workload::SqlResult> results = {};
  std::string error = {};        // A SQLSTATE.
  runtime::Timestamp sent = {};  // This and `ended` are true times.
  runtime::Timestamp ended = {};
};

// A version of a row, as the change stream shows it.
struct Version {
  NamedRow row = {};
  NamedRow replaced = {};  // Empty after an INSERT.
};

struct Transaction {
  // What its client was told.
  enum class Outcome : uint8_t { kUnknown, kCommitted, kFailed };

  int64_t number = 0;
  std::vector<Request> requests = {};
  Outcome outcome = Outcome::kUnknown;
  // It is the effect of a lasting call in another transaction, and always writes.
  bool lasting = false;
  // Its commit timestamp, from its client or from the change stream.
  std::optional<runtime::Timestamp> committed = {};
  std::vector<Version> versions = {};
};

struct History {
  std::map<int64_t, Transaction> transactions;  // By number.
  std::vector<workload::SqlResult> tables;      // The result of ReadAllTables() at the end.

  Transaction& Add();
  // The transactions that have a commit timestamp, in its order.
  std::vector<const Transaction*> InCommitOrder() const;
};

// The value of an integer column, or 0 for a null.
int64_t NumberIn(const NamedRow& row, const std::string& column);
// The rows of all results of a request.
std::vector<NamedRow> RowsShownBy(const Request& request);
// Names a transaction in a violation, with its requests.
std::string Describe(const Transaction& transaction);

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_HISTORY_H_
