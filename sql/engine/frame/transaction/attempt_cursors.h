// AttemptCursors: what one attempt of a transaction knows of the cursors that were opened in it.
// sql/engine/commands derives the class that also holds the cursors of routines.
//
// Owner:       the SqlTransaction, as its cursors().
// Concurrency: the transaction's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_ATTEMPT_CURSORS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_ATTEMPT_CURSORS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "runtime/base/time.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/frame/transaction/sql_transaction.h"

namespace sql {

struct CursorOpening {
  uint64_t mark = 0;        // The cursor sees the moves of rows with lower numbers (moved_rows.h).
  bool by_routine = false;  // A new attempt opens and moves the cursor again.
  // The cursor's snapshot, if others may move its rows unnoticed: at READ COMMITTED, without locks.
  std::optional<runtime::Timestamp> snapshot = {};
};

struct AttemptCursors : TransactionPart {
  // Returns null unless a routine has opened a cursor, or an opening was noted.
  static const AttemptCursors* Of(SqlTransaction* attempt) {
    return static_cast<const AttemptCursors*>(attempt->cursors());
  }
  static bool HasAnyOfRoutines(SqlTransaction* attempt) {
    const AttemptCursors* const cursors = Of(attempt);
    return cursors != nullptr && cursors->opened > 0;
  }
  static CursorOpening OpeningOf(SqlTransaction* attempt, const std::string& name) {
    const AttemptCursors* const cursors = Of(attempt);
    if (cursors == nullptr) return {};
    const auto found = cursors->openings.find(name);
    return found != cursors->openings.end() ? found->second : CursorOpening();
  }

  std::map<std::string, CursorOpening> openings;  // By name. Some may be of closed cursors.
  uint64_t opened = 0;                            // How many cursors the routines have opened.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_ATTEMPT_CURSORS_H_
