// StatementCounts: one loop's figures for each kind of statement, from which pg_stat_statements is
// summed up, and its counters of commits, aborts and errors.
//
// Cost:        a statement takes one lookup in a map, and no lock. Plans become text only when
//              somebody reads them.
// Bounds:      kKindsMax kinds. A new one beyond that evicts a tenth of them (Evict()).
// Concurrency: one loop.
#ifndef SQL_FRAME_SHARED_STATEMENT_COUNTS_H_
#define SQL_FRAME_SHARED_STATEMENT_COUNTS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/metrics.h"
#include "runtime/time.h"
#include "sql/frame/shared/statement_cache.h"
#include "txn/gateway/timeline.h"

namespace sql {

// The figures of the statements that have one fingerprint, database and user.
struct FingerprintCounts {
  // The bounds of the buckets start at a microsecond, and double after every four.
  static constexpr size_t kBuckets = 128;
  static double UpperBoundMs(size_t bucket);

  void AddCall(runtime::Duration time, uint64_t rows_of_call);

  std::string query;
  uint64_t errors = 0;
  uint64_t retries = 0;
  // These describe the calls that succeeded.
  uint64_t calls = 0;
  uint64_t rows = 0;
  double total_ms = 0;
  double sum_of_squares = 0;
  double min_ms = 0;
  double max_ms = 0;
  std::array<uint64_t, kBuckets> buckets = {};

  runtime::Timestamp last_call = runtime::Timestamp::Min();
  ParsedStatementPtr planned;  // The statement of `plan`.
  PlannedPtr plan;             // The last plan. Null for a command or a long text.
  // The steps of a recent read-write transaction in which the statement ran, or null.
  std::shared_ptr<const std::vector<txn::TimelineStep>> timeline;
  std::optional<runtime::MonotonicTime> next_timeline;  // When it asks for another.
  double usage = 0;                                     // Its calls, halved at each eviction.
};

class StatementCounts {
 public:
  static constexpr size_t kKindsMax = 2000;
  using Key = std::tuple<int64_t, TableId, std::string>;  // Fingerprint, database and user.
  using Kinds = std::map<Key, std::shared_ptr<FingerprintCounts>, std::less<>>;

  explicit StatementCounts(runtime::Metrics* metrics);

  // Adds the kind if it is new.
  std::shared_ptr<FingerprintCounts> Use(const syntax::Fingerprint& fingerprint, TableId database,
                                         const std::string& user);
  const Kinds& kinds() const { return kinds_; }
  void Reset(const std::function<bool(const Key&)>& matches);
  uint64_t evictions() const { return evictions_; }
  void ResetEvictions() { evictions_ = 0; }

  void CountCommit() { commits_.Add(); }
  void CountAbort() { aborts_.Add(); }
  void CountError(const std::string& sqlstate) { ErrorsOf(sqlstate).Add(); }

 private:
  // Drops the kinds with the least usage, so that a flood of unique texts spares the regular ones.
  void Evict();
  runtime::Counter& ErrorsOf(const std::string& sqlstate);

  runtime::Metrics& metrics_;
  runtime::Counter& commits_;
  runtime::Counter& aborts_;
  std::map<std::string, runtime::Counter*> errors_;
  Kinds kinds_;
  uint64_t evictions_ = 0;
};

// What a session's queries and transactions report about the client's running statement.
struct StatementTally {
  StatementCounts& counts;
  bool enabled = true;
  const ParsedStatement* running = nullptr;
  PlannedPtr plan = {};
  uint64_t aborts = 0;
  bool wants_timeline = false;  // A transaction that begins now must record one.
  // The kinds that have run in the present transaction. They get its timeline.
  std::vector<std::shared_ptr<FingerprintCounts>> in_transaction = {};
};

}  // namespace sql

#endif  // SQL_FRAME_SHARED_STATEMENT_COUNTS_H_
