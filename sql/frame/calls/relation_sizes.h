// pg_relation_size() and its relatives. A size counts the keys and values of the committed rows in
// one replica, before compression and without old versions. It is exact for a small index. For a
// large one, it is the mean size of the first rows times the estimated number of rows.
#ifndef SQL_FRAME_CALLS_RELATION_SIZES_H_
#define SQL_FRAME_CALLS_RELATION_SIZES_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/expression/evaluate.h"
#include "sql/frame/shared/loop_shared.h"

namespace sql {

// Returns null for an unknown OID.
runtime::Task<absl::StatusOr<Datum>> CallSizeFunction(LoopShared* database, std::string name,
                                                      Row arguments, const SessionFacts* session);

}  // namespace sql

#endif  // SQL_FRAME_CALLS_RELATION_SIZES_H_
