// DatabaseOptions: how the sessions of one loop run their statements.
#ifndef SQL_ENGINE_FRAME_SHARED_DATABASE_OPTIONS_H_
#define SQL_ENGINE_FRAME_SHARED_DATABASE_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/dialer.h"
#include "sql/engine/history/history_options.h"
#include "txn/gateway/timeline.h"

namespace sql {

class Database;
class RowCounter;
class TableShards;
class Workspace;
struct Builtins;
struct UsageReport;
struct UsageRequest;

// A statement, or a batch of statements, that took at least DatabaseOptions::slow_after.
struct SlowStatement {
  std::string user;
  std::string application_name;
  runtime::Timestamp started;
  runtime::Duration duration;
  std::string query;
};

// What a node adds to SQL: the views and functions that are about the cluster. Their bodies get
// this object back from their frame. All loops of the node share it.
class ClusterServices {
 public:
  virtual ~ClusterServices() = default;
  // They extend Services::builtins.
  virtual const Builtins& builtins() const = 0;
  // Names the regions that each step crossed, such as "us to eu", or has an empty text for it.
  virtual runtime::Task<std::vector<std::string>> Crossings(std::vector<txn::TimelineStep> steps) {
    co_return std::vector<std::string>(steps.size());
  }
  // Passes the request to the usage counts of the other nodes, and adds their answers to `sum`.
  // Returns a warning for each node that does not answer.
  virtual runtime::Task<std::vector<std::string>> AskOthersForUsage(const UsageRequest* /*request*/,
                                                                    UsageReport* /*sum*/) {
    co_return std::vector<std::string>();
  }
};

struct DatabaseOptions {
  // The node's memory and temporary files for statements. If it is null, nothing spills and each
  // statement may use `statement_memory_max` bytes.
  Workspace* workspace = nullptr;
  size_t statement_memory_max = 64 << 20;
  // The maximum number of attempts for a statement that conflicts keep aborting.
  int attempts_max = 50;
  // Gives tables their own shards (split_at). Null if shards cannot be created.
  TableShards* table_shards = nullptr;
  // A new table starts in the shard with the fewest tables, and not beside those of its database.
  bool spread_tables = false;
  // Counts rows for the planner (counted_tables.h). If null, all tables are assumed to be large.
  RowCounter* row_counter = nullptr;
  HistoryOptions history = {};
  // Allows the functions for experiments, such as isochron.set_epsilon().
  bool experiments = false;
  // If set, this is called on the session's loop after each slow statement.
  std::function<void(SlowStatement)> on_slow_statement = nullptr;
  runtime::Duration slow_after = std::chrono::milliseconds(100);
  // Whether each kind of statement has a transaction record its timeline now and then.
  bool samples_timelines = false;
  // If a node has several Databases, all but the first name the first, which is closed last. They
  // share its list of sessions, its sequences and its advisory locks.
  Database* primary = nullptr;
  // For the simulator, where computing takes no time: how long the next batch of rows takes.
  std::function<runtime::Duration()> compute_time = nullptr;
  // The first login at level 2 makes the cluster enforce rights, unless it does already.
  bool enforce_rights = false;
  // A node that has run no statement for this time lets its schema lease end. 0 means never.
  runtime::Duration idle_after{};
  // Connects to servers outside the cluster. If it is null, none can be reached.
  runtime::Dialer dial = nullptr;
  // The folder with the control files and scripts of extensions. Empty if there is none.
  std::string extension_folder = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_DATABASE_OPTIONS_H_
