// StatementCounts: one loop's figures for each kind of statement and each shape of transaction,
// from which pg_stat_statements and its relatives are summed up, and its counters of commits,
// aborts and errors.
//
// A transaction's shape is the sequence of its statements' fingerprints, each at its first use. So
// a loop has one shape, however often it turns.
//
// Cost:        a statement takes one lookup in a map, and no lock. So does the end of a transaction
//              of several statements. A shape becomes text only when it is new, and a plan only
//              when somebody reads it.
// Bounds:      kKindsMax kinds, and as many shapes. One more evicts a tenth of them (Evict()).
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_STATEMENT_COUNTS_H_
#define SQL_ENGINE_FRAME_SHARED_STATEMENT_COUNTS_H_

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

#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "sql/engine/frame/shared/recent_entries.h"
#include "sql/engine/frame/shared/statement_cache.h"
#include "txn/gateway/timeline.h"

namespace sql {

// The figures of the statements that have one fingerprint, database and user. For transactions, the
// fingerprint is a hash of their shape.
struct FingerprintCounts {
  // The bounds of the buckets start at a microsecond, and double after every four.
  static constexpr size_t kBuckets = 128;
  static double UpperBoundMs(size_t bucket);

  void AddCall(runtime::Duration time, uint64_t rows_of_call);

  int64_t fingerprint = 0;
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

  // Only transactions have these. Their calls include those that were rolled back.
  std::vector<int64_t> shape;
  uint64_t rollbacks = 0;
  double commit_ms = 0;
};

// A bounded set of FingerprintCounts.
class CountedKinds {
 public:
  static constexpr size_t kKindsMax = 2000;
  using Key = std::tuple<int64_t, TableId, std::string>;  // Fingerprint, database and user.
  using Kinds = std::map<Key, std::shared_ptr<FingerprintCounts>, std::less<>>;

  // Adds the kind if it is new. Its `query` is then empty.
  const std::shared_ptr<FingerprintCounts>& Use(int64_t fingerprint, TableId database,
                                                const std::string& user);
  const Kinds& kinds() const { return kinds_; }
  void Reset(const std::function<bool(const Key&)>& matches);
  uint64_t evictions() const { return evictions_; }
  void ResetEvictions() { evictions_ = 0; }

 private:
  // Drops the kinds with the least usage, so that a flood of unique texts spares the regular ones.
  void Evict();

  Kinds kinds_;
  RecentEntries<Kinds, 256> recent_;
  uint64_t evictions_ = 0;
};

class StatementCounts {
 public:
  explicit StatementCounts(runtime::Metrics* metrics);

  CountedKinds& statements() { return statements_; }
  CountedKinds& transactions() { return transactions_; }

  void CountCommit() { commits_.Add(); }
  void CountAbort() { aborts_.Add(); }
  void CountError(const std::string& sqlstate) { ErrorsOf(sqlstate).Add(); }

 private:
  runtime::Counter& ErrorsOf(const std::string& sqlstate);

  runtime::Metrics& metrics_;
  runtime::Counter& commits_;
  runtime::Counter& aborts_;
  std::map<std::string, runtime::Counter*> errors_;
  CountedKinds statements_;
  CountedKinds transactions_;
};

// Collects the figures of a session's present transaction.
class TransactionTally {
 public:
  using Timeline = std::shared_ptr<const std::vector<txn::TimelineStep>>;

  // Forgets the statements so far. The next one begins a transaction.
  void Clear();
  void AddStatement(const std::shared_ptr<FingerprintCounts>& kind, runtime::MonotonicTime began);
  void AddAbort() { ++aborts_; }
  void AddCommitTime(runtime::Duration time) { commit_time_ += time; }
  // Gives the timeline to each kind of statement that has run, and later to the shape.
  void KeepTimeline(Timeline timeline);
  // Counts the transaction among `shapes`, unless it is a single statement, which has its own row.
  void End(bool committed, TableId database, const std::string& user, CountedKinds* shapes);

 private:
  static constexpr size_t kShapeMax = 32;

  int64_t HashOfShape() const;
  std::string TextOfShape() const;

  // It outlasts End(), because a procedure may go on to further transactions.
  std::vector<std::shared_ptr<FingerprintCounts>> kinds_;
  bool has_more_kinds_ = false;
  uint64_t statements_ = 0;
  uint64_t aborts_ = 0;
  runtime::MonotonicTime began_;
  runtime::Duration commit_time_{};
  Timeline timeline_;
};

// What a session's queries and transactions report about the client's running statement.
struct StatementTally {
  StatementCounts& counts;
  bool enabled = true;
  const ParsedStatement* running = nullptr;
  PlannedPtr plan = {};
  uint64_t aborts = 0;
  bool wants_timeline = false;  // A transaction that begins now must record one.
  TransactionTally transaction = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_STATEMENT_COUNTS_H_
