#include "sql/frame/transaction/step_inputs.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace sql {

namespace {

// Later values are new in each attempt. That matters only if the client has seen them.
constexpr size_t kRecordedValuesMax = 100'000;
constexpr size_t kRecordedCallsMax = 10'000;

int64_t RecordedOr(int64_t fresh, std::vector<int64_t>* recorded, size_t* position) {
  if (*position == kRecordedValuesMax) return fresh;
  if (*position == recorded->size()) recorded->push_back(fresh);
  return (*recorded)[(*position)++];
}

Digest DigestOfResult(const absl::StatusOr<Datum>& result) {
  Digest digest;
  if (result.ok()) digest.Add(Row{*result});
  return digest;
}

}  // namespace

size_t StepInputs::Record::bytes() const {
  size_t bytes = (clock.capacity() + row_ids.capacity()) * sizeof(int64_t);
  for (const Call& call : calls) bytes += sizeof(Call) + call.text.size() + call.counter.size();
  return bytes + (random != nullptr ? sizeof(runtime::Random) : 0);
}

void StepInputs::Begin(Record* record, bool finished) {
  run_ = {.record = record, .finished = finished};
}

Digest StepInputs::End() {
  if (run_.calls > 0) run_.effects.Add('c', absl::StrCat(run_.calls));
  // A repetition that drew more would have taken the numbers of a later step.
  if (run_.random != nullptr) run_.effects.Add('r', absl::StrCat(run_.random->Next()));
  return std::exchange(run_, {}).effects;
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
  if (run_.finished) {
    repeated_random_ = std::make_unique<runtime::Random>(*before);
    run_.random = repeated_random_.get();
  } else {
    random_ = *before;
    run_.random = &random_;
  }
  return *run_.random;
}

int64_t StepInputs::Clock(int64_t fresh) {
  return run_.record == nullptr ? fresh : RecordedOr(fresh, &run_.record->clock, &run_.clock);
}

int64_t StepInputs::RowId(int64_t fresh) {
  return run_.record == nullptr ? fresh : RecordedOr(fresh, &run_.record->row_ids, &run_.row_ids);
}

// The mark tells the repetition from the original even if that failed too.
absl::Status StepInputs::Diverge() {
  run_.effects.Add('x', "");
  return absl::FailedPreconditionError("the statement makes other calls than before");
}

std::optional<absl::StatusOr<Datum>> StepInputs::Recall(const Call& call) {
  if (run_.record == nullptr) return std::nullopt;
  const std::vector<Call>& calls = run_.record->calls;
  if (run_.calls >= calls.size() || calls[run_.calls].text != call.text) {
    if (run_.finished) return Diverge();
    return std::nullopt;
  }
  const Call& old = calls[run_.calls];
  const bool reusable = run_.finished || (call.kind == Call::Kind::kNextValue && old.result.ok());
  if (!reusable || old.counter != call.counter) return std::nullopt;
  ++run_.calls;
  return old.result;
}

absl::StatusOr<Datum> StepInputs::Note(Call call) {
  if (run_.record == nullptr) return std::move(call.result);
  std::vector<Call>& calls = run_.record->calls;
  if (run_.finished) {
    if (run_.calls >= calls.size()) return Diverge();
    const bool same = DigestOfResult(calls[run_.calls++].result) == DigestOfResult(call.result);
    return same ? std::move(call.result) : Diverge();
  }
  if (run_.calls == kRecordedCallsMax) {
    if (run_.record->obstacle.empty()) {
      run_.record->obstacle = absl::StrCat("a statement made more than ", kRecordedCallsMax,
                                           " calls of functions such as nextval()");
    }
    return std::move(call.result);
  }
  // The values that an earlier attempt drew after this point may now be out of order.
  if (run_.calls == calls.size() || call.kind != Call::Kind::kOther) calls.resize(run_.calls + 1);
  calls[run_.calls] = std::move(call);
  return calls[run_.calls++].result;
}

absl::Status StepInputs::NoteUnrepeatable(absl::string_view function) {
  if (run_.finished) return Diverge();
  if (run_.record != nullptr) run_.record->obstacle = absl::StrCat("it called ", function, "()");
  return absl::OkStatus();
}

void StepInputs::NoteEffect(const Row& description) {
  if (run_.record != nullptr) run_.effects.Add(description);
}

}  // namespace sql
