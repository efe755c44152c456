// HistoryBuilder: builds a History event by event, and rejects impossible sequences.
// HistoryRecorder: a wrapper for workloads that run in this program.
//
//   HistoryRecorder recorder;
//   recorder.Invoke(process, {Append("x", 1), Read("y")}, now);
//   recorder.Ok(process, {Append("x", 1), ReadList("y", {3, 4})}, now, {.commit_timestamp = s});
//   absl::StatusOr<Verdict> verdict = Check(recorder.Take(), {});
//
// A process is a client that runs one transaction at a time. End a transaction with Info() if its
// outcome is unknown. A transaction that never ends also counts as unknown.
#ifndef WORKLOAD_CHECKER_HISTORY_BUILDER_H_
#define WORKLOAD_CHECKER_HISTORY_BUILDER_H_

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "workload/checker/history.h"

namespace checker {

enum class EventType : uint8_t { kInvoke, kOk, kFail, kInfo };

// An operation in a request or in its result.
struct EventOperation {
  OperationKind kind = OperationKind::kRead;
  Key key;
  int64_t value = kNil;                           // The value appended, written or read.
  std::optional<std::vector<int64_t>> list = {};  // The result of a list read.
};

EventOperation Append(Key key, int64_t value);
EventOperation Write(Key key, int64_t value);
// A read without a value: its result is not known yet, or is nil or an empty list.
EventOperation Read(Key key);
EventOperation Read(Key key, int64_t value);
EventOperation ReadList(Key key, std::vector<int64_t> list);

// The timestamps that the database reports at the end of a transaction, if any.
struct Timestamps {
  int64_t commit_timestamp = kUntold;
  int64_t read_timestamp = kUntold;
  bool stale = false;
};

struct Event {
  EventType type = EventType::kInvoke;
  int64_t process = 0;
  // Used for kInvoke and kOk events, and the first `answered` for kFail. Ignored for kInfo.
  std::vector<EventOperation> operations;
  int64_t time = kUntold;
  Timestamps timestamps;
  std::optional<Isolation> isolation = {};  // The start or the end may name it.
  size_t answered = 0;                      // See Transaction::answered.
};

class HistoryBuilder {
 public:
  // Returns InvalidArgument if the event cannot follow the earlier ones. The history must not be
  // used after an error.
  absl::Status Add(const Event& event);

  // Returns the history and resets the builder. Returns InvalidArgument if there are no
  // transactions, or both lists and registers.
  absl::StatusOr<History> Take();

 private:
  absl::Status Begin(const Event& event);
  absl::Status End(const Event& event);
  // Stores the results of the first `count` operations.
  absl::Status Complete(const Event& event, size_t count, Transaction* transaction);
  absl::Status Fill(const EventOperation& answer, Operation* operation);
  KeyId Intern(const Key& key);

  History history_;
  absl::flat_hash_map<Key, KeyId> key_ids_;
  absl::flat_hash_map<int64_t, TxnId> open_;  // The running transaction of each process.
  bool has_appends_ = false;
  bool has_writes_ = false;
  bool has_lists_ = false;
  bool has_values_ = false;
};

// Use it from one executor. An invalid event is a programming error and fails a CHECK.
class HistoryRecorder {
 public:
  HistoryRecorder() = default;
  // `clock` supplies the time of each event that is recorded without one.
  explicit HistoryRecorder(std::function<int64_t()> clock) : clock_(std::move(clock)) {}

  void Invoke(int64_t process, std::vector<EventOperation> operations, int64_t time = kUntold,
              Isolation isolation = Isolation::kSerializable);
  void Ok(int64_t process, std::vector<EventOperation> operations, int64_t time = kUntold,
          Timestamps timestamps = {});
  void Fail(int64_t process, int64_t time = kUntold);
  // Like Fail(), for a transaction whose first operations had the results `answered`.
  void FailAfter(int64_t process, std::vector<EventOperation> answered, int64_t time = kUntold,
                 Timestamps timestamps = {});
  void Info(int64_t process, int64_t time = kUntold, Timestamps timestamps = {});

  // Returns the history and resets the recorder. Requires at least one transaction.
  History Take();

 private:
  void Add(Event event);

  std::function<int64_t()> clock_;
  HistoryBuilder builder_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_HISTORY_BUILDER_H_
