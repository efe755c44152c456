// The storage parameter local_reads (docs/develop/placements.md).
#ifndef SQL_ENGINE_DEFINE_PLACEMENTS_LOCAL_READS_H_
#define SQL_ENGINE_DEFINE_PLACEMENTS_LOCAL_READS_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

inline constexpr char kLocalReads[] = "local_reads";

// Applies the parameter if it is among `written`, and ignores the others.
absl::Status SetLocalReads(const std::vector<syntax::StorageParameter>& written, Table* table,
                           Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_PLACEMENTS_LOCAL_READS_H_
