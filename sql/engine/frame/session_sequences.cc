#include "sql/engine/frame/session_sequences.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"

namespace sql {

Sequences::Drawn& SessionSequences::Change(TableId sequence) {
  const auto [entry, is_new] = drawn.try_emplace(sequence);
  const auto is_noted = [sequence](const auto& before) { return before.first == sequence; };
  if (std::ranges::none_of(values_before_, is_noted)) {
    values_before_.emplace_back(sequence,
                                is_new ? std::nullopt : std::optional(entry->second.value));
  }
  return entry->second;
}

void SessionSequences::BeginAttempt() {
  values_before_.clear();
  last_before_ = last;
}

void SessionSequences::UndoAttempt() {
  for (const auto& [sequence, value] : values_before_) {
    if (value.has_value()) {
      drawn[sequence].value = *value;
    } else {
      drawn.erase(sequence);
    }
  }
  values_before_.clear();
  last = last_before_;
}

SequenceRules RulesOfSequence(const Table& sequence) {
  const SequenceDefinition& defined = *sequence.sequence;
  return {.key = absl::StrCat(CounterPrefix(sequence.id, defined.home), defined.generation),
          .name = sequence.name,
          .first = defined.first,
          .increment = defined.increment,
          .min = defined.min,
          .max = defined.max,
          .cache = defined.cache,
          .cycle = defined.cycle};
}

}  // namespace sql
