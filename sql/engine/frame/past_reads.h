// What a statement reads under isochron.read_timestamp or isochron.read_staleness.
//
// Only a read-only transaction reads the past. A statement that reads the present in spite of such
// a setting gets a notice. isochron.max_staleness gives none, because it allows the present.
#ifndef SQL_ENGINE_FRAME_PAST_READS_H_
#define SQL_ENGINE_FRAME_PAST_READS_H_

#include "sql/engine/frame/frame.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

// Whether a query outside a block needs a read-write transaction for the functions that it calls.
// Any volatile routine counts, except under these settings. Then it must show a sign of writing
// (routine_reach.h). A routine that writes must not decide on old rows, so it is not simply tried.
bool CallsWriter(const PlannedStatement& plan, const Frame& frame);

// Adds the notice if the frame's transaction ignores the setting. A client's statement gets one.
void NoteReadOfPresent(const PlannedStatement& plan, const Frame& frame);
// Which step gets that notice may differ in a replay, so a replay must not compare it.
bool IsNoteOfPresent(const ErrorReport& notice);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_PAST_READS_H_
