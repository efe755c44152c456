// Compares the expressions of two tables. Equal texts are not enough, because a text does not show
// which casts and which implied operators it uses.
#ifndef SQL_ENGINE_DEFINE_TABLES_SAME_DEFINITION_H_
#define SQL_ENGINE_DEFINE_TABLES_SAME_DEFINITION_H_

#include "sql/engine/define/editor.h"

namespace sql::define {

bool HaveSameText(const Editor& editor, const Table& one, const Definition& of_one,
                  const Table& other, const Definition& of_other);
// Whether two indexes with the same text call different operators or casts of users.
bool DifferInCalls(const Catalog& catalog, const Table& one, const Index& of_one,
                   const Table& other, const Index& of_other);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_SAME_DEFINITION_H_
