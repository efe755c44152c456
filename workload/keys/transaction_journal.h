// TransactionJournal: records the operations and outcome of every transaction attempt, and builds
// the checker's history from them.
//
// All clients share one journal, so it has the real order of their events. Operations are added as
// they happen, because most depend on earlier reads. If true time is available, each timestamp is
// checked against it immediately (TX-COMMIT-TS, TX-COMMIT-WAIT). Violations go to the `wrong`
// callback.
//
// Concurrency: one thread.
#ifndef WORKLOAD_KEYS_TRANSACTION_JOURNAL_H_
#define WORKLOAD_KEYS_TRANSACTION_JOURNAL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/gateway/read_only.h"
#include "txn/kernel/outcomes.h"
#include "txn/kernel/transaction_id.h"
#include "workload/checker/check.h"
#include "workload/checker/history_builder.h"
#include "workload/keys/answers/answer_log.h"

namespace workload {

struct JournalOptions {
  // Returns true time. Empty if true time is unavailable.
  std::function<runtime::Timestamp()> true_time;
  // Called with a description of each violation.
  std::function<void(absl::string_view)> wrong;
  // Called with a readable description of each attempt's outcome. May be empty.
  std::function<void(absl::string_view)> trace = {};
  // Set if clocks may exceed their error bounds. Disables the checks that depend on real time.
  bool clocks_lie = false;
};

class TransactionJournal {
 public:
  using EntryId = size_t;

  // A commit with an unknown outcome, and the coordinator's group to ask for it.
  struct Doubt {
    EntryId entry;
    txn::TransactionId id;
    storage::GroupId coordinator;
  };

  explicit TransactionJournal(JournalOptions options) : options_(std::move(options)) {}
  TransactionJournal(const TransactionJournal&) = delete;
  TransactionJournal& operator=(const TransactionJournal&) = delete;

  // Returns a unique value to write.
  int64_t NewValue() { return ++last_value_; }
  // Returns a new id for a sequential client. A client needs a new one after its machine crashes.
  int64_t NewProcess() { return ++last_process_; }

  // Records the start of an attempt. An unfinished attempt of the same process stays open forever.
  EntryId Begin(int64_t process);
  // Exempts an attempt from real-time order, because it asked for a snapshot of the past.
  void ReadsThePast(EntryId entry) { Open(entry).stale = true; }
  // Records an operation that was answered. Reads are judged even if the attempt fails.
  void Did(EntryId entry, checker::EventOperation operation);
  // Records that the attempt has requested its commit, and so may take effect from now on.
  // `writes` is set if it has written, even where Did() has recorded no write.
  void Commits(EntryId entry, bool writes = false);

  // These record an attempt's outcome. An attempt that never ends counts as unknown if it reached
  // Commits(), and as failed otherwise.
  void Committed(EntryId entry, runtime::Timestamp timestamp);
  void Failed(EntryId entry, const absl::Status& why);
  void Unknown(EntryId entry, std::optional<Doubt> doubt, const absl::Status& why);
  // Ends a read-only attempt that requested `bound` and read at `timestamp`.
  void Read(EntryId entry, runtime::Timestamp timestamp, const txn::ReadBound& bound);

  // doubts() lists the commits passed to Unknown(). Concluded() records an outcome obtained for one
  // of them later. All outcomes obtained for one commit must agree (TX-ONCE).
  const std::vector<Doubt>& doubts() const { return doubts_; }
  void Concluded(const Doubt& doubt, const txn::Outcome& outcome);

  // Returns the highest known commit timestamp, for reads in the past, or nullopt if there is none.
  std::optional<runtime::Timestamp> LastCommit() const;

  void Wrong(absl::string_view sentence) { options_.wrong(sentence); }
  // The rows that were read and written, which are judged apart from the history.
  AnswerLog& answers() { return answers_; }
  // Returns Min() if true time is unavailable.
  runtime::Timestamp TrueTime() const;
  bool clocks_lie() const { return options_.clocks_lie; }
  uint64_t committed() const { return committed_; }
  uint64_t read_only() const { return read_only_; }

  bool HasOperations() const;
  // Requires HasOperations().
  checker::History History() const;
  // Runs the checker on the history, using both the values read and the timestamps.
  absl::Status Judge() const;
  // Checks for strict serializability from the values read, even if `clocks_lie` is set.
  absl::Status JudgeRealTime() const;

 private:
  enum class End : uint8_t { kOpen, kCommitted, kRead, kFailed, kUnknown };
  struct Entry {
    int64_t process = 0;
    std::vector<checker::EventOperation> operations = {};
    bool commits = false;
    bool writes = false;
    bool stale = false;
    End end = End::kOpen;
    runtime::Timestamp timestamp = runtime::Timestamp::Min();
    runtime::Timestamp begun_at = runtime::Timestamp::Min();    // True time at Begin().
    runtime::Timestamp commits_at = runtime::Timestamp::Min();  // True time at Commits().
    runtime::Timestamp ended_at = runtime::Timestamp::Min();
  };
  struct Event {
    EntryId entry;
    bool begins;
  };

  Entry& Open(EntryId entry);
  void EndWith(EntryId entry, End end, const absl::Status& why = absl::OkStatus());
  bool KnowsTime() const { return options_.true_time != nullptr && !options_.clocks_lie; }
  checker::Timestamps TimestampsOf(const Entry& entry) const;
  absl::Status JudgeAs(const checker::History& history, const checker::CheckOptions& options) const;

  const JournalOptions options_;
  int64_t last_value_ = 0;
  int64_t last_process_ = 0;
  uint64_t committed_ = 0;
  uint64_t read_only_ = 0;
  runtime::Timestamp last_commit_ = runtime::Timestamp::Min();
  std::vector<Entry> entries_;
  std::vector<Event> events_;  // In the order of occurrence.
  AnswerLog answers_;
  std::vector<Doubt> doubts_;
  std::map<EntryId, txn::Outcome> concluded_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTION_JOURNAL_H_
