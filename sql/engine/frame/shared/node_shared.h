// NodeShared: what the Databases of one node's loops have in common.
//
// Owner:       the node's Databases together. The primary one creates it.
// Concurrency: any loop. Each loop has its own part, which other loops reach by message.
#ifndef SQL_ENGINE_FRAME_SHARED_NODE_SHARED_H_
#define SQL_ENGINE_FRAME_SHARED_NODE_SHARED_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/admission/account.h"
#include "runtime/admission/gate.h"
#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "sql/engine/expression/functions/identifiers/row_ids.h"
#include "sql/engine/frame/shared/learned_locks.h"
#include "sql/engine/frame/shared/session_record.h"
#include "sql/engine/frame/shared/statistics_keeper.h"
#include "sql/engine/frame/shared/usage_counts.h"

namespace sql {

class CountedTables;

enum class SessionSignal : uint8_t { kNone, kCancel, kTerminate };

struct ReplayCounters {
  // The outcomes of aborts in transaction blocks.
  runtime::Counter& same;
  runtime::Counter& changed;
  runtime::Counter& impossible;
  runtime::Counter& learned;  // Kinds of statements.
};

class NodeShared {
 public:
  struct LoopPart {
    std::map<int32_t, const SessionRecord*> sessions;  // By process id.
    CountedTables* sizes = nullptr;                    // Null if the loop has no open Database.
    const txn::Gateway* gateway = nullptr;             // Likewise.
    UsageCounts usage;
    std::unique_ptr<runtime::Gate> gate;
    std::map<int32_t, const runtime::Account*> accounts;  // By process id.
  };

  explicit NodeShared(runtime::World* world);

  LoopPart& PartOfThisLoop();
  runtime::Timestamp started() const { return started_; }
  // The most sessions that the node's server admits, for SHOW.
  std::atomic<size_t>& connections_max() { return connections_max_; }
  RowIds& row_ids() { return row_ids_; }
  LearnedLocks& learned_locks() { return learned_locks_; }
  const ReplayCounters& replay_counters() const { return replay_counters_; }
  int32_t NewProcessId();

  // Returns copies of the records of all loops, in the order of their process ids.
  runtime::Task<std::vector<SessionRecord>> Sessions();
  // Copies only the records that pass the test. Each loop runs a copy of it.
  using SessionTest = std::function<bool(const SessionRecord&)>;
  runtime::Task<std::vector<SessionRecord>> SessionsWhere(SessionTest test);
  runtime::Task<std::optional<SessionRecord>> FindSession(int64_t process_id);
  // Returns false if the node has no such session. Does not wait for the signal to take effect.
  runtime::Task<bool> Signal(int32_t process_id, SessionSignal signal);
  // Returns the oldest open snapshot of any loop that is not below `limit`, or Max().
  runtime::Task<runtime::Timestamp> OldestSnapshot(runtime::Timestamp limit);
  // Passes the request to the usage counts of all loops, and returns the sum of their answers.
  runtime::Task<UsageReport> AskForUsage(UsageRequest request);
  // Sends the facts to the planners of all loops, and does not wait.
  void TellPlanners(const FactsByTable& facts);

 private:
  template <typename T, typename... Arguments>
  runtime::Task<std::vector<T>> OnEachLoop(runtime::Task<T> (*work)(std::shared_ptr<LoopPart>,
                                                                    Arguments...),
                                           Arguments... arguments);

  runtime::World& world_;
  const runtime::Timestamp started_;
  std::atomic<size_t> connections_max_ = 0;
  RowIds row_ids_;
  LearnedLocks learned_locks_;
  const ReplayCounters replay_counters_;
  std::atomic<uint64_t> sessions_opened_ = 0;
  // Indexed by loop. A message may outlive this object, so it shares its part.
  std::vector<std::shared_ptr<LoopPart>> parts_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_NODE_SHARED_H_
