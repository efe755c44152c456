// SessionSequences: the values that one session has drawn, for currval() and lastval().
#ifndef SQL_FRAME_SESSION_SEQUENCES_H_
#define SQL_FRAME_SESSION_SEQUENCES_H_

#include <map>

#include "sql/catalog/table.h"
#include "sql/coordination/sequences.h"

namespace sql {

struct SessionSequences {
  // Implements DISCARD SEQUENCES.
  void Forget() { drawn.clear(); }

  std::map<TableId, Sequences::Drawn> drawn;
  TableId last;  // The sequence of the latest nextval().
};

// Returns what the node's Sequences need to know of a sequence.
SequenceRules RulesOfSequence(const Table& sequence);

}  // namespace sql

#endif  // SQL_FRAME_SESSION_SEQUENCES_H_
