// Builds indexes again from the rows: REINDEX and REFRESH VERSION (docs/operate/checking.md).
//
// An index gets a new id and keeps all else. The derived work then fills it (row_work.h).
#ifndef SQL_ENGINE_DEFINE_TABLES_REBUILDS_H_
#define SQL_ENGINE_DEFINE_TABLES_REBUILDS_H_

#include <string>

#include "sql/engine/define/editor.h"

namespace sql::define {

// Builds one index of a table that the statement has not created, and keeps the values of all rows.
void RebuildIndex(TableId table, const std::string& index, Editor* editor);

// Gives each index with a new id the libraries of this node, which will make its entries.
void RecordLibraries(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_REBUILDS_H_
