// Computes the system column xmin (sql/plan/bind/row_version.h).
//
// The xmin of a committed row follows from the timestamp of its version, which no move or fold
// changes. A transaction's own rows have no timestamp yet. They show its id, and the commit then
// stores that in them (sql/rows/writer_tag.h).
#ifndef SQL_FRAME_ROW_VERSIONS_H_
#define SQL_FRAME_ROW_VERSIONS_H_

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"
#include "sql/plan/bind/row_version.h"

namespace sql {

runtime::Task<absl::StatusOr<Datum>> ReadFactOfVersion(Frame* frame, VersionFact fact,
                                                       Row arguments);

}  // namespace sql

#endif  // SQL_FRAME_ROW_VERSIONS_H_
