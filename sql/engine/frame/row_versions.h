// Computes the system column xmin (sql/engine/plan/bind/row_version.h).
//
// The xmin of a committed row follows from the timestamp of its version, which no move or fold
// changes. A transaction's own rows have no timestamp yet. They show its id, and the commit then
// stores that in them (sql/engine/rows/writer_tag.h).
#ifndef SQL_ENGINE_FRAME_ROW_VERSIONS_H_
#define SQL_ENGINE_FRAME_ROW_VERSIONS_H_

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/plan/bind/row_version.h"

namespace sql {

runtime::Task<absl::StatusOr<Datum>> ReadFactOfVersion(Frame* frame, VersionFact fact,
                                                       Row arguments);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_ROW_VERSIONS_H_
