#include "sql/engine/frame/transaction/step_inputs.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"

namespace sql {

namespace {

// Later values are new in each attempt. That matters only if the client has seen them.
constexpr size_t kRecordedValuesMax = 100'000;
constexpr size_t kRecordedCallsMax = 10'000;
// A repetition that locks more rows does not list them, and so keeps no values after them.
constexpr size_t kListedRowsMax = 10'000;

Digest DigestOfResult(const absl::StatusOr<Datum>& result) {
  Digest digest;
  if (result.ok()) digest.Add(Row{*result});
  return digest;
}

}  // namespace

bool StepInputs::Record::has_values() const {
  return !clock.empty() || !row_ids.empty() || !sequence_values.empty() || uses_statement_start;
}

void StepInputs::Record::ForgetValues() {
  clock.clear();
  row_ids.clear();
  sequence_values.clear();
  uses_statement_start = false;
}

size_t StepInputs::Record::bytes() const {
  size_t bytes = (clock.capacity() + row_ids.capacity()) * sizeof(int64_t);
  for (const Call& call : calls) bytes += sizeof(Call) + call.text.size() + call.counter.size();
  for (const SequenceValue& drawn : sequence_values)
    bytes += sizeof(drawn) + drawn.text.size() + drawn.counter.size();
  for (const std::vector<TableId>& ids : object_ids)
    bytes += sizeof(std::vector<TableId>) + ids.capacity() * sizeof(TableId);
  return bytes + (random != nullptr ? sizeof(runtime::Random) : 0);
}

void StepInputs::Begin(Record* record, Mode mode) {
  ClearRun();
  run_.record = record;
  run_.mode = mode;
  has_read_ = false;
  if (repeating()) {
    if (record->statements != nullptr) record->statements->BeginRepetition();
    return;
  }
  if (const std::unique_ptr<UsedStatements> used = std::move(record->statements)) used->Undo();
  record->object_ids.clear();
  if (!record->keeps_old_values) {
    // Ids are kept where that is harmless, so that a retry leaves no gap. A clock has no gaps.
    if (!record->reads.empty() || !record->calls.empty()) record->ForgetValues();
    record->clock.clear();
  }
  for (Call& call : std::views::reverse(record->calls)) {
    if (call.lasting && call.result.ok()) run_.owed.push_back(std::move(call));
  }
  record->calls.clear();
}

StepInputs::Summary StepInputs::End() {
  Digest& effects = run_.summary.effects;
  if (run_.calls > 0) effects.Add('c', absl::StrCat(run_.calls));
  // A repetition that drew more would have taken the numbers of a later step.
  if (run_.random != nullptr) effects.Add('r', absl::StrCat(run_.random->Next()));
  run_.record->reads = run_.reads;
  for (Call& call : std::views::reverse(run_.owed)) run_.record->calls.push_back(std::move(call));
  Summary summary = std::move(run_.summary);
  ClearRun();
  return summary;
}

// Assigning an empty Run would build and destroy a second one.
void StepInputs::ClearRun() {
  std::destroy_at(&run_);
  std::construct_at(&run_);
}

runtime::Random& StepInputs::random() {
  if (run_.fresh_random || run_.record == nullptr) {
    if (fresh_random_ == nullptr) {
      fresh_random_ = std::make_unique<runtime::Random>(fresh_seed_);
    }
    return *fresh_random_;
  }
  if (run_.random != nullptr) return *run_.random;
  std::unique_ptr<runtime::Random>& before = run_.record->random;
  if (before == nullptr) before = std::make_unique<runtime::Random>(random_);
  if (repeating()) {
    repeated_random_ = std::make_unique<runtime::Random>(*before);
    run_.random = repeated_random_.get();
  } else {
    random_ = *before;
    run_.random = &random_;
  }
  return *run_.random;
}

// --- Ordered values ---

int64_t StepInputs::RecordedOr(int64_t fresh, std::vector<int64_t>* recorded, size_t* position) {
  if (*position < recorded->size() && keeps_values()) return (*recorded)[(*position)++];
  run_.summary.drew_anew = true;
  if (*position == kRecordedValuesMax) return fresh;
  recorded->resize((*position)++);
  return recorded->emplace_back(fresh);
}

int64_t StepInputs::Clock(int64_t fresh) {
  ++draws_;
  return run_.record == nullptr ? fresh : RecordedOr(fresh, &run_.record->clock, &run_.clock);
}

int64_t StepInputs::RowId(int64_t fresh) {
  ++draws_;
  return run_.record == nullptr ? fresh : RecordedOr(fresh, &run_.record->row_ids, &run_.row_ids);
}

void StepInputs::NoteUseOfStatementStart() {
  ++draws_;
  if (run_.record != nullptr) run_.record->uses_statement_start = true;
}

std::optional<int64_t> StepInputs::RecallNextValue(const SequenceValue& wanted) {
  ++draws_;
  if (run_.record == nullptr) return std::nullopt;
  std::vector<SequenceValue>& recorded = run_.record->sequence_values;
  size_t& position = run_.sequence_values;
  if (position < recorded.size() && keeps_values() && recorded[position].text == wanted.text) {
    if (recorded[position].counter != wanted.counter) return std::nullopt;
    recorded[position].sequence = wanted.sequence;
    return recorded[position++].value;
  }
  recorded.resize(position);
  return std::nullopt;
}

absl::Status StepInputs::NoteNextValue(SequenceValue drawn) {
  if (run_.record == nullptr) return absl::OkStatus();
  // The value follows a setval() that, for the statement, is yet to come.
  if (std::ranges::count(run_.owed, drawn.counter, &Call::counter) > 0) return RefuseRetry();
  if (repeating()) run_.summary.counters_used.insert(drawn.counter);
  std::vector<SequenceValue>& recorded = run_.record->sequence_values;
  size_t& position = run_.sequence_values;
  if (position < recorded.size()) {
    // The sequence has a new counter, whose values have no order with the recorded ones.
    recorded[position++] = std::move(drawn);
    return absl::OkStatus();
  }
  run_.summary.drew_anew = true;
  if (position < kRecordedCallsMax) {
    recorded.push_back(std::move(drawn));
    ++position;
  }
  return absl::OkStatus();
}

// --- New objects ---

std::vector<TableId> StepInputs::RecallObjectIds() const {
  if (!repeating() || run_.object_ids == run_.record->object_ids.size()) return {};
  return run_.record->object_ids[run_.object_ids];
}

void StepInputs::NoteObjectIds(std::vector<TableId> ids) {
  if (run_.mode == Mode::kUnlogged) return;
  std::vector<std::vector<TableId>>& recorded = run_.record->object_ids;
  if (run_.object_ids == recorded.size()) recorded.emplace_back();
  recorded[run_.object_ids++] = std::move(ids);
}

// --- Reads ---

void StepInputs::NoteRow(absl::string_view key, absl::string_view value) {
  if (run_.record == nullptr) return;
  if (run_.reads.rows++ == 0) has_read_ = true;
  if (run_.mode == Mode::kUnlogged) return;
  // Only attempts in the same process compare such hashes.
  run_.reads.hash += absl::HashOf(key, value);
}

void StepInputs::NoteLockedRow(txn::Key key) {
  if (run_.summary.locked_rows.size() == kListedRowsMax) return NoteUntracedLock();
  run_.summary.locked_rows.push_back(std::move(key));
}

void StepInputs::NoteUntracedLock() {
  NoteExplicitLock();
  run_.reads.unlisted = true;
}

void StepInputs::NoteExplicitLock() {
  run_.reads.untraced = true;
  has_read_ = true;
}

// --- Calls ---

// The mark tells the repetition from the original even if that failed too.
absl::Status StepInputs::Diverge() {
  run_.summary.effects.Add('x', "");
  return absl::FailedPreconditionError("the statement makes other calls than before");
}

// NOLINTNEXTLINE(readability-make-member-function-const): it changes the record.
absl::Status StepInputs::RefuseRetry() {
  run_.record->obstacle = "it made a call with a lasting effect, and would now act differently";
  return absl::AbortedError("an earlier attempt of the statement was aborted");
}

absl::Status StepInputs::CheckLastingCalls() {
  return run_.owed.empty() ? absl::OkStatus() : RefuseRetry();
}

std::optional<absl::StatusOr<Datum>> StepInputs::RecallLasting(const Call& call) {
  if (!call.lasting || run_.owed.empty()) return std::nullopt;
  if (run_.owed.back().text != call.text) return RefuseRetry();
  Call old = std::move(run_.owed.back());
  run_.owed.pop_back();
  if (old.counter != call.counter) return std::nullopt;
  return Note(std::move(old));
}

std::optional<absl::StatusOr<Datum>> StepInputs::Recall(const Call& call) {
  if (!repeating()) return RecallLasting(call);
  const std::vector<Call>& calls = run_.record->calls;
  if (run_.calls >= calls.size() || calls[run_.calls].text != call.text) return Diverge();
  if (calls[run_.calls].counter != call.counter) return std::nullopt;
  return calls[run_.calls++].result;
}

absl::StatusOr<Datum> StepInputs::Note(Call call) {
  if (run_.record == nullptr) return std::move(call.result);
  std::vector<Call>& calls = run_.record->calls;
  if (repeating()) {
    if (run_.calls >= calls.size()) return Diverge();
    const bool same = DigestOfResult(calls[run_.calls++].result) == DigestOfResult(call.result);
    return same ? std::move(call.result) : Diverge();
  }
  if (run_.calls == kRecordedCallsMax) {
    if (run_.record->obstacle.empty()) {
      run_.record->obstacle = absl::StrCat("a statement made more than ", kRecordedCallsMax,
                                           " calls of functions such as setval()");
    }
    return std::move(call.result);
  }
  ++run_.calls;
  return calls.emplace_back(std::move(call)).result;
}

absl::Status StepInputs::NoteUnrepeatable(absl::string_view function) {
  if (repeating()) return Diverge();
  if (run_.record != nullptr) run_.record->obstacle = absl::StrCat("it called ", function, "()");
  return absl::OkStatus();
}

void StepInputs::NoteEffect(const Row& description) {
  if (run_.record != nullptr) run_.summary.effects.Add(description);
}

}  // namespace sql
