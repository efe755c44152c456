// The storage parameter local_reads (docs/develop/placements.md).
#ifndef SQL_DEFINE_PLACEMENTS_LOCAL_READS_H_
#define SQL_DEFINE_PLACEMENTS_LOCAL_READS_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/define/editor.h"
#include "sql/syntax/schema_statement.h"

namespace sql::define {

inline constexpr char kLocalReads[] = "local_reads";

// Applies the parameter if it is among `written`, and ignores the others.
absl::Status SetLocalReads(const std::vector<syntax::StorageParameter>& written, Table* table,
                           Editor* editor);

}  // namespace sql::define

#endif  // SQL_DEFINE_PLACEMENTS_LOCAL_READS_H_
