#include "sql/frame/session_sequences.h"

#include "absl/strings/str_cat.h"
#include "sql/catalog/key_space.h"

namespace sql {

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
