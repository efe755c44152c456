#include "workload/keys/answers/answer_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/lock_conflict.h"

namespace workload {

using runtime::Timestamp;

namespace {

Periods OnlyAt(Timestamp at) { return {{at, at + runtime::Duration(1)}}; }

std::string DescribeAnswer(const Answer& answer, const storage::Key& key) {
  const auto row = std::ranges::find(answer.rows, key, &txn::ScannedRow::key);
  if (row == answer.rows.end()) return absl::StrCat(key, " is absent");
  if (answer.only_existence) return absl::StrCat(key, " exists");
  return absl::StrCat(key, " is '", row->value.substr(0, 40), "'");
}

absl::Status Contradiction(const char* rule, const std::string& claim) {
  return absl::InternalError(absl::StrCat(rule, ": ", claim, "; the true versions deny that"));
}

// Returns the part of the query's range that the page has covered.
storage::KeyRange CoveredBy(const txn::ScanQuery& query, const txn::ScanPage& page) {
  if (!page.rest) return query.range;
  if (*page.rest == query.range) return {"-", "-"};  // No keys.
  if (query.backward) return {page.rest->end, query.range.end};
  return {query.range.start, page.rest->start};
}

}  // namespace

// --- Recording ---

std::vector<Answer> AnswerLog::OfKeys(const std::vector<storage::Key>& keys,
                                      const txn::Values& values, const Writes& own,
                                      bool only_existence) {
  std::vector<Answer> answers;
  answers.reserve(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    Answer answer{.range = txn::PointRange(keys[i]), .only_existence = only_existence};
    if (values.at(i)) answer.rows.push_back({keys[i], *values[i]});
    answers.push_back(WithoutOwn(std::move(answer), own));
  }
  return answers;
}

Answer AnswerLog::OfPage(const txn::ScanQuery& query, const txn::ScanPage& page, const Writes& own,
                         bool filtered) {
  Answer answer{.range = CoveredBy(query, page),
                .rows = page.rows,
                .columns = query.columns,
                .filtered = filtered};
  if (page.rows.size() > query.rows_max) Wrong("scan: a page has more rows than its limit");
  if (page.rest && !query.range.Contains(*page.rest)) Wrong("scan: its rest leaves its range");
  if (query.backward) std::ranges::reverse(answer.rows);
  for (size_t i = 0; i < answer.rows.size(); ++i) {
    const storage::Key& key = answer.rows[i].key;
    if (answer.range.Contains(key) && (i == 0 || answer.rows[i - 1].key < key)) continue;
    Wrong(absl::StrCat("scan: row ", key, " is out of place"));
  }
  std::erase_if(answer.rows, [this](const auto& row) { return left_out_.contains(row.key); });
  return WithoutOwn(std::move(answer), own);
}

Answer AnswerLog::WithoutOwn(Answer answer, const Writes& own) {
  for (auto write = own.lower_bound(answer.range.start);
       write != own.end() && answer.range.Contains(write->first); ++write) {
    const auto& [key, value] = *write;
    const auto row = std::ranges::find(answer.rows, key, &txn::ScannedRow::key);
    const bool found = row != answer.rows.end();
    const bool expected = value && (!answer.filtered || PassesFilter(*value));
    if (found != expected || (found && !answer.only_existence && row->value != *value)) {
      Wrong(absl::StrCat("own writes: a transaction reads that ", DescribeAnswer(answer, key),
                         ", and has written otherwise"));
    }
    if (found) answer.rows.erase(row);
    answer.own.push_back(key);
  }
  return answer;
}

AnswerLog::AttemptId AnswerLog::Begin(int64_t process, Timestamp now) {
  attempts_.push_back({.process = process, .begun = now});
  return attempts_.size() - 1;
}

void AnswerLog::Answered(AttemptId attempt, Answer answer) {
  attempts_[attempt].answers.push_back(std::move(answer));
}

void AnswerLog::Confirmed(AttemptId attempt, Timestamp now, Timestamp newest) {
  attempts_[attempt].confirmations.push_back(
      {attempts_[attempt].answers.size(), now, newest, dues_.LowestGap(attempt)});
}

void AnswerLog::HoldsThrough(AttemptId attempt, Timestamp through) {
  std::vector<Confirmation>& confirmations = attempts_[attempt].confirmations;
  if (confirmations.empty()) return;
  Confirmation next = confirmations.back();
  next.gap = dues_.LowestGap(attempt);
  next.through = through;
  confirmations.push_back(std::move(next));
}

void AnswerLog::ReliesOn(AttemptId attempt, Answer answer) {
  attempts_[attempt].relied_on.push_back(std::move(answer));
}

void AnswerLog::Commits(AttemptId attempt, const txn::TransactionId& id, Writes writes) {
  attempts_[attempt].ids.insert(id);
  attempts_[attempt].writes = std::move(writes);
}

void AnswerLog::Committed(const txn::TransactionId& id, Timestamp timestamp) {
  dues_.Committed(id, timestamp);
  if (commits_.try_emplace(id, timestamp).first->second == timestamp) return;
  Wrong(absl::StrCat("TX-ONCE: transaction ", ToText(id), " has two commit timestamps"));
}

void AnswerLog::AnsweredAt(Answer answer, Timestamp at) {
  if (answer.own.empty()) dues_.AddSnapshot(answer.range, at);
  snapshots_.emplace_back(std::move(answer), at);
}

void AnswerLog::FoundVersions(storage::KeyRange range, Timestamp after, Timestamp through,
                              std::vector<storage::KeyVersion> versions) {
  std::erase_if(versions, [this](const auto& version) { return left_out_.contains(version.key); });
  dues_.AddSnapshot(range, through);
  windows_.push_back({std::move(range), after, through, std::move(versions)});
}

void AnswerLog::FoundChange(storage::Key key, Timestamp since, bool deletion) {
  changes_.push_back({std::move(key), since, deletion});
}

void AnswerLog::Refused(const absl::Status& error) {
  if (faultless_ && (absl::IsUnavailable(error) || absl::IsUnknown(error))) {
    Wrong(absl::StrCat("LIVENESS: without any fault, a client gets ", error.ToString()));
  }
  switch (error.code()) {
    case absl::StatusCode::kOk:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kUnknown:
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kOutOfRange:
      return;
    default:
      Wrong(absl::StrCat("a client gets an unexpected refusal: ", error.ToString()));
  }
}

// --- Judging ---

void AnswerLog::DemandFloors(AttemptId attempt, Timestamp through) {
  if (!leaders_) return;
  leaders_([&](const DueLocks::Leader& leader) { dues_.DemandFloor(attempt, through, leader); });
}

void AnswerLog::ShowLeadersToSkips() {
  leaders_([this](const DueLocks::Leader& leader) { skips_.Show(*leader.table, leader.keys); });
}

AnswerLog::SkippingCall AnswerLog::BeginSkipping(SkippingReads::Call call) {
  if (!leaders_) return nullptr;
  SkippingCall begun = skips_.Begin(std::move(call));
  ShowLeadersToSkips();
  return begun;
}

void AnswerLog::EndSkipping(const SkippingCall& call, const std::vector<bool>& locked) {
  if (call == nullptr) return;
  ShowLeadersToSkips();
  skips_.Answered(*call, locked);
}

absl::StatusOr<std::optional<Timestamp>> AnswerLog::CommitOf(const Attempt& attempt) const {
  std::optional<Timestamp> committed;
  for (const txn::TransactionId& id : attempt.ids) {
    const auto found = commits_.find(id);
    if (found == commits_.end()) continue;
    if (attempt.failed || committed) {
      return Contradiction("TX-ONCE", absl::StrCat("process ", attempt.process, " is told that ",
                                                   ToText(id), " has not committed"));
    }
    committed = found->second;
  }
  return committed;
}

absl::Status AnswerLog::JudgeConfirmed(const TrueVersions& truth, AttemptId id,
                                       Timestamp from) const {
  const Attempt& attempt = attempts_[id];
  Periods periods = {{from, Timestamp::Max()}};
  size_t next = 0;
  for (const Confirmation& confirmation : attempt.confirmations) {
    const auto deny = [&](const std::string& what) {
      return Contradiction("TX-TRUE-READS",
                           absl::StrCat("process ", attempt.process, " learns at ",
                                        confirmation.at.nanoseconds(), " that ", what));
    };
    for (; next < confirmation.answers; ++next) {
      const Answer& answer = attempt.answers[next];
      if (const auto key = truth.Narrow(answer, id, &periods)) {
        return deny(DescribeAnswer(answer, *key) + ", in one state with its earlier reads");
      }
    }
    if (periods.front().from > confirmation.at) return deny("its reads were true by then");
    if (periods.back().until <= confirmation.through) return deny("its reads hold at its snapshot");
  }
  return absl::OkStatus();
}

absl::Status AnswerLog::JudgeCommit(const TrueVersions& truth, AttemptId id, Timestamp at) const {
  const Attempt& attempt = attempts_[id];
  Periods periods = OnlyAt(at);
  for (const std::vector<Answer>* const answers : {&attempt.answers, &attempt.relied_on}) {
    for (const Answer& answer : *answers) {
      const std::optional<storage::Key> key = truth.Narrow(answer, id, &periods);
      if (!key) continue;
      return Contradiction(
          "TX-READ-SET", absl::StrCat("process ", attempt.process, " commits at ", at.nanoseconds(),
                                      " as if ", DescribeAnswer(answer, *key)));
    }
  }
  return absl::OkStatus();
}

absl::Status AnswerLog::JudgeTimes(const TrueVersions& truth, AttemptId id) const {
  const Attempt& attempt = attempts_[id];
  Periods periods = {{attempt.begun, Timestamp::Max()}};
  const auto who = [&attempt] { return absl::StrCat("process ", attempt.process); };
  size_t next = 0;
  for (const Confirmation& confirmation : attempt.confirmations) {
    for (; next < confirmation.answers; ++next) {
      const Answer& answer = attempt.answers[next];
      const std::optional<storage::Key> key = truth.Narrow(answer, id, &periods);
      if (!key) continue;
      return Contradiction("TX-EXTERNAL",
                           absl::StrCat(who(), " learns that ", DescribeAnswer(answer, *key),
                                        " after its transaction has begun"));
    }
    const Timestamp from = periods.front().from;
    if (from > std::max(attempt.begun, confirmation.newest)) {
      return Contradiction("TX-READ-SET",
                           absl::StrCat(who(), " is told that it has read nothing above ",
                                        confirmation.newest.nanoseconds()));
    }
    const Timestamp needed = std::max(from, confirmation.through);
    if (confirmation.gap && confirmation.gap->floor < needed) {
      return confirmation.gap->Violation("TX-TRUE-READS", who() + " is shown a state", needed);
    }
  }
  return absl::OkStatus();
}

absl::Status AnswerLog::JudgeUntouched(const TrueVersions& truth, AttemptId id,
                                       Timestamp at) const {
  const Attempt& attempt = attempts_[id];
  size_t next = 0;
  for (const Confirmation& confirmation : attempt.confirmations) {
    for (; next < confirmation.answers; ++next) {
      const Answer& answer = attempt.answers[next];
      const bool admits_updates =
          answer.columns != txn::kAllColumns || (answer.only_existence && !answer.rows.empty());
      for (const storage::KeyVersion& version :
           truth.Between(answer.range, confirmation.at, at - runtime::Duration(1))) {
        const bool is_update = version.value && version.previous;
        if ((admits_updates && is_update) || std::ranges::binary_search(answer.own, version.key)) {
          continue;
        }
        return Contradiction(
            "TX-READ-SET",
            absl::StrCat("process ", attempt.process, " commits at ", at.nanoseconds(),
                         " as if nobody had written ", version.key, " since its read"));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status AnswerLog::JudgeLoneAnswers(const TrueVersions& truth) const {
  for (const auto& [answer, at] : snapshots_) {
    Periods periods = OnlyAt(at);
    const std::optional<storage::Key> key = truth.Narrow(answer, TrueVersions::kNobody, &periods);
    if (!key) continue;
    return Contradiction("TX-EXTERNAL", absl::StrCat("a snapshot at ", at.nanoseconds(), " says ",
                                                     DescribeAnswer(answer, *key)));
  }
  for (const Window& window : windows_) {
    if (window.versions == truth.Between(window.range, window.after, window.through)) continue;
    return Contradiction("TX-CHANGES", absl::StrCat("a read lists ", window.versions.size(),
                                                    " versions of ", txn::PrintKeys(window.range),
                                                    " as all between ", window.after.nanoseconds(),
                                                    " and ", window.through.nanoseconds()));
  }
  for (const Change& change : changes_) {
    const auto counts = [&change](const auto& one) { return !change.deletion || !one.value; };
    const storage::KeyRange key = txn::PointRange(change.key);
    if (std::ranges::any_of(truth.Between(key, change.since, Timestamp::Max()), counts)) continue;
    return Contradiction(
        "TX-FIRST-WRITER",
        absl::StrCat(change.key, " is said to have changed after ", change.since.nanoseconds()));
  }
  return absl::OkStatus();
}

absl::Status AnswerLog::Judge() const {
  std::vector<std::pair<Timestamp, AttemptId>> commits;
  for (AttemptId id = 0; id < attempts_.size(); ++id) {
    ASSIGN_OR_RETURN(const std::optional<Timestamp> committed, CommitOf(attempts_[id]));
    if (committed) commits.emplace_back(*committed, id);
  }
  std::ranges::sort(commits);
  TrueVersions truth;
  for (const auto& [at, id] : commits) truth.Add(id, at, attempts_[id].writes);
  for (const auto& [at, id] : commits) RETURN_IF_ERROR(JudgeCommit(truth, id, at));
  for (AttemptId id = 0; id < attempts_.size(); ++id) {
    // Nearly all answers are true after their attempt has begun, and that search is short.
    if (JudgeConfirmed(truth, id, attempts_[id].begun).ok()) continue;
    RETURN_IF_ERROR(JudgeConfirmed(truth, id, Timestamp::Min()));
  }
  RETURN_IF_ERROR(JudgeLoneAnswers(truth));
  RETURN_IF_ERROR(wrong_);
  // The remaining violations need not show in any value, so they are reported last.
  for (const auto& [at, id] : commits) RETURN_IF_ERROR(JudgeUntouched(truth, id, at));
  for (AttemptId id = 0; id < attempts_.size(); ++id) RETURN_IF_ERROR(JudgeTimes(truth, id));
  RETURN_IF_ERROR(dues_.status());
  return skips_.status();
}

}  // namespace workload
