#include "sql/engine/coordination/sequence_counter.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "storage/coding.h"

namespace sql {

std::string EncodeCounter(const SequenceCounter& counter) {
  std::string bytes;
  storage::AppendFixed64(static_cast<uint64_t>(counter.position.value), &bytes);
  storage::AppendVarint(counter.position.called ? 1 : 0, &bytes);
  storage::AppendVarint(counter.version, &bytes);
  for (const auto& [node, until] : counter.leases) {
    storage::AppendVarint(node, &bytes);
    storage::AppendFixed64(static_cast<uint64_t>(until.nanoseconds()), &bytes);
  }
  return bytes;
}

absl::StatusOr<SequenceCounter> DecodeCounter(absl::string_view bytes) {
  storage::Decoder record(bytes);
  SequenceCounter counter;
  counter.position.value = static_cast<int64_t>(record.TakeFixed64());
  counter.position.called = record.TakeVarint() != 0;
  counter.version = record.TakeVarint();
  while (!record.at_end() && !record.failed()) {
    const uint64_t node = record.TakeVarint();
    counter.leases.emplace(node, runtime::Timestamp(static_cast<int64_t>(record.TakeFixed64())));
  }
  RETURN_IF_ERROR(record.Finish("the counter of a sequence"));
  return counter;
}

absl::StatusOr<SequenceRun> RunAfter(const SequenceRules& rules, SequencePosition position,
                                     uint64_t wanted) {
  constexpr int kShareOfRest = 64;  // A run takes at most this fraction of the remaining values.
  const bool ascending = rules.increment > 0;
  const int64_t begin = ascending ? rules.min : rules.max;
  const int64_t end = ascending ? rules.max : rules.min;
  __int128_t next = __int128_t{position.value} + (position.called ? rules.increment : 0);
  if (!rules.cycle && (ascending ? next > end : next < end)) {
    return SqlError("2200H", absl::StrCat("nextval: reached ", ascending ? "maximum" : "minimum",
                                          " value of sequence \"", rules.name, "\" (", end, ")"));
  }
  if (next < rules.min || next > rules.max) next = begin;
  const auto share = static_cast<uint64_t>((end - next) / rules.increment / kShareOfRest);
  return SequenceRun{.first = static_cast<int64_t>(next),
                     .increment = rules.increment,
                     .count = std::max<uint64_t>(1, std::min(wanted, share))};
}

SequenceRun RunFrom(const SequenceRules& rules, const SequenceCounter& counter, uint64_t wanted) {
  SequenceRun run{.first = counter.position.value, .increment = rules.increment, .count = 1};
  const absl::StatusOr<SequenceRun> more = RunAfter(rules, counter.position, wanted);
  if (more.ok() && more->count > 1 && more->first == run[1]) run.count += more->count;
  return run;
}

}  // namespace sql
