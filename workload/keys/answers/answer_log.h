// AnswerLog: records every answer that a client gets, and judges it against the true versions.
//
// The rules follow from the answers alone, whatever ground the gateway had for a read:
//
// - TX-TRUE-READS: at each answer, all that an attempt has been shown was true at one timestamp
//   that has passed, since the attempt began. No version in it is above the newest that the attempt
//   is told of, or lies in a gap of its locks (due_locks.h). That holds even if it fails later.
// - TX-READ-SET: all that a transaction has read is true at its commit timestamp. No other
//   transaction has written it since the answer, even if that write was undone by a third.
// - TX-EXTERNAL, TX-CHANGES: a snapshot shows exactly the versions of its timestamp.
// - TX-ONCE: an attempt commits at most once, and never after it was told that it has failed.
//
// A read may return a commit before any replica has applied it, so Judge() runs at the end. The
// rules need correct clocks.
//
// Concurrency: one thread.
#ifndef WORKLOAD_KEYS_ANSWERS_ANSWER_LOG_H_
#define WORKLOAD_KEYS_ANSWERS_ANSWER_LOG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/scans/version_scan.h"
#include "txn/kernel/rows.h"
#include "txn/kernel/transaction_id.h"
#include "workload/keys/answers/due_locks.h"
#include "workload/keys/answers/skipping_reads.h"
#include "workload/keys/answers/true_versions.h"

namespace workload {

class AnswerLog {
 public:
  using AttemptId = size_t;

  // Declares a key that is written without a record here. Its row is not judged.
  void LeaveOut(storage::Key key) { left_out_.insert(std::move(key)); }

  // These turn the result of a read into answers. They check at once that a page is in order, and
  // that the reader sees its `own` writes.
  std::vector<Answer> OfKeys(const std::vector<storage::Key>& keys, const txn::Values& values,
                             const Writes& own, bool only_existence = false);
  Answer OfPage(const txn::ScanQuery& query, const txn::ScanPage& page, const Writes& own,
                bool filtered = false);

  // --- Attempts; `now` is the true time ---

  AttemptId Begin(int64_t process, runtime::Timestamp now);
  // Records an answer that the client may use only after Confirmed(), or by its commit.
  void Answered(AttemptId attempt, Answer answer);
  // Records that the client may use all its answers so far, and that no version in them is said to
  // be above `newest`.
  void Confirmed(AttemptId attempt, runtime::Timestamp now,
                 runtime::Timestamp newest = runtime::Timestamp::Max());
  // Records that the confirmed answers are said to stay true at least until `through`.
  void HoldsThrough(AttemptId attempt, runtime::Timestamp through);
  // Records an answer that must be true only at the commit timestamp.
  void ReliesOn(AttemptId attempt, Answer answer);
  // Records a request to commit `writes` under `id`.
  void Commits(AttemptId attempt, const txn::TransactionId& id, Writes writes);
  // Records that the client was told that the attempt has certainly not committed.
  void Failed(AttemptId attempt) { attempts_[attempt].failed = true; }
  // Records a commit that a replica has applied, or of which a client was told.
  void Committed(const txn::TransactionId& id, runtime::Timestamp timestamp);

  // --- Answers that stand alone ---

  void AnsweredAt(Answer answer, runtime::Timestamp at);
  // Records all versions in (after, through] that a read has found, with the rows they replaced.
  void FoundVersions(storage::KeyRange range, runtime::Timestamp after, runtime::Timestamp through,
                     std::vector<storage::KeyVersion> versions);
  // Records that `key` is said to have a version above `since`, or even a deletion.
  void FoundChange(storage::Key key, runtime::Timestamp since, bool deletion);
  // Records the error of a call. No tolerated fault explains a code such as INTERNAL.
  void Refused(const absl::Status& error);
  // Declares that nothing fails. A call may then only lose a conflict, or be ended by its client.
  void ExpectNoFault() { faultless_ = true; }

  // --- Answers that are judged at once, by the leaders' state ---

  // `leaders` visits all present leaders. Without it, the three methods below do nothing.
  using LeaderVisit = std::function<void(const DueLocks::Leader&)>;
  void SetLeaders(std::function<void(const LeaderVisit&)> leaders) {
    leaders_ = std::move(leaders);
  }
  // Judges the claim that the attempt's locks hold `through` a timestamp, even if they get lost.
  void DemandFloors(AttemptId attempt, runtime::Timestamp through);
  // These enclose a read that skips locked keys. If it fails, the caller only drops the call.
  using SkippingCall = std::shared_ptr<const SkippingReads::Call>;
  SkippingCall BeginSkipping(SkippingReads::Call call);
  void EndSkipping(const SkippingCall& call, const std::vector<bool>& locked);

  // Its readers are the attempts.
  DueLocks& dues() { return dues_; }
  SkippingReads& skips() { return skips_; }

  absl::Status Judge() const;

 private:
  // The first `answers` of an attempt were confirmed at the true time `at`.
  struct Confirmation {
    size_t answers;
    runtime::Timestamp at;
    runtime::Timestamp newest;
    std::optional<DueLocks::Gap> gap;  // The lowest at that time.
    runtime::Timestamp through = runtime::Timestamp::Min();
  };
  struct Attempt {
    int64_t process;
    runtime::Timestamp begun;
    std::vector<Answer> answers = {};
    std::vector<Confirmation> confirmations = {};
    std::vector<Answer> relied_on = {};
    std::set<txn::TransactionId> ids = {};
    Writes writes = {};
    bool failed = false;
  };
  struct Window {
    storage::KeyRange range;
    runtime::Timestamp after;
    runtime::Timestamp through;
    std::vector<storage::KeyVersion> versions;
  };
  struct Change {
    storage::Key key;
    runtime::Timestamp since;
    bool deletion;
  };

  void Wrong(const std::string& sentence) { wrong_.Update(absl::InternalError(sentence)); }
  void ShowLeadersToSkips();
  // Takes the reader's own writes out of `answer`.
  Answer WithoutOwn(Answer answer, const Writes& own);
  // Returns nullopt if the attempt has not committed.
  absl::StatusOr<std::optional<runtime::Timestamp>> CommitOf(const Attempt& attempt) const;
  // Looks for the timestamps of the confirmed answers from `from` on.
  absl::Status JudgeConfirmed(const TrueVersions& truth, AttemptId id,
                              runtime::Timestamp from) const;
  absl::Status JudgeCommit(const TrueVersions& truth, AttemptId id, runtime::Timestamp at) const;
  // Judges the times of the confirmed answers, which JudgeConfirmed() has found true.
  absl::Status JudgeTimes(const TrueVersions& truth, AttemptId id) const;
  // Looks for a write between an answer and the commit at `at`.
  absl::Status JudgeUntouched(const TrueVersions& truth, AttemptId id, runtime::Timestamp at) const;
  absl::Status JudgeLoneAnswers(const TrueVersions& truth) const;

  std::set<storage::Key> left_out_;
  std::vector<Attempt> attempts_;
  std::map<txn::TransactionId, runtime::Timestamp> commits_;
  std::vector<std::pair<Answer, runtime::Timestamp>> snapshots_;
  std::vector<Window> windows_;
  std::vector<Change> changes_;
  DueLocks dues_;
  SkippingReads skips_;
  std::function<void(const LeaderVisit&)> leaders_;
  bool faultless_ = false;
  absl::Status wrong_;  // The first violation that needs no true versions.
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_ANSWERS_ANSWER_LOG_H_
