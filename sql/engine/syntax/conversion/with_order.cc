#include "sql/engine/syntax/conversion/with_order.h"

#include <cstddef>
#include <map>
#include <set>
#include <string_view>

#include "sql/engine/syntax/scanning/tree_walk.h"

namespace sql::syntax {
namespace {

// Returns the names without a schema in all FROM clauses within `query`.
std::set<std::string_view> BareTableNamesIn(PgQuery__Node* query) {
  std::set<std::string_view> names;
  for (std::vector<ProtobufCMessage*> open = {&query->base}; !open.empty();) {
    const PgQuery__Node* const node = AsNode(open.back());
    const std::vector<ProtobufCMessage*> children = ChildrenOf(open.back());
    open.pop_back();
    open.insert(open.end(), children.begin(), children.end());
    if (node != nullptr && node->node_case == PG_QUERY__NODE__NODE_RANGE_VAR &&
        *node->range_var->schemaname == '\0')
      names.insert(node->range_var->relname);
  }
  return names;
}

}  // namespace

std::vector<const PgQuery__CommonTableExpr*> InOrderOfUse(const PgQuery__WithClause& with) {
  std::vector<const PgQuery__CommonTableExpr*> written(with.n_ctes), ordered;
  for (size_t i = 0; i < written.size(); ++i) written[i] = with.ctes[i]->common_table_expr;
  if (with.recursive == 0 || written.size() == 1) return written;

  std::map<std::string_view, std::vector<size_t>> readers;
  for (const PgQuery__CommonTableExpr* query : written) readers.try_emplace(query->ctename);
  if (readers.size() < written.size()) return written;  // The binder refuses a repeated name.
  std::vector<size_t> missing_inputs(written.size());
  std::set<size_t> ready;
  for (size_t i = 0; i < written.size(); ++i) {
    for (const std::string_view name : BareTableNamesIn(written[i]->ctequery)) {
      if (name == written[i]->ctename || !readers.contains(name)) continue;
      readers[name].push_back(i);
      ++missing_inputs[i];
    }
    if (missing_inputs[i] == 0) ready.insert(i);
  }
  while (!ready.empty()) {
    ordered.push_back(written[*ready.begin()]);
    ready.erase(ready.begin());
    for (const size_t reader : readers[ordered.back()->ctename]) {
      if (--missing_inputs[reader] == 0) ready.insert(reader);
    }
  }
  return ordered.size() == written.size() ? ordered : written;
}

}  // namespace sql::syntax
