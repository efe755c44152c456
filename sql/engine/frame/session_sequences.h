// SessionSequences: the values that one session has drawn, for currval() and lastval().
#ifndef SQL_ENGINE_FRAME_SESSION_SEQUENCES_H_
#define SQL_ENGINE_FRAME_SESSION_SEQUENCES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/coordination/sequences.h"

namespace sql {

class SessionSequences {
 public:
  // Implements DISCARD SEQUENCES.
  void Forget() { drawn.clear(); }
  // Returns the sequence's entry of `drawn`, for a change that UndoAttempt() can take back.
  Sequences::Drawn& Change(TableId sequence);

  // A new attempt must not see the values of an aborted one. UndoAttempt() restores the values that
  // the session had at BeginAttempt().
  void BeginAttempt();
  void UndoAttempt();

  std::map<TableId, Sequences::Drawn> drawn;
  TableId last;  // The sequence of the latest nextval().

 private:
  std::vector<std::pair<TableId, std::optional<int64_t>>> values_before_;
  TableId last_before_;
};

// Returns what the node's Sequences need to know of a sequence.
SequenceRules RulesOfSequence(const Table& sequence);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SESSION_SEQUENCES_H_
