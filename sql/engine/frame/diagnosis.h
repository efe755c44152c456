// Lets an operator ask what is wrong while the catalog's shard has no majority.
//
// A diagnosis is a query outside a transaction block that reads only the views of schema isochron
// and the pg_stat views. It reads no table, so an outdated catalog can only give it outdated names.
// It runs with such a catalog only for a superuser, because a REVOKE may be unknown here.
#ifndef SQL_ENGINE_FRAME_DIAGNOSIS_H_
#define SQL_ENGINE_FRAME_DIAGNOSIS_H_

#include <memory>

#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// A quick test that rules out nearly all other statements. `query` may be null.
inline bool MayBeDiagnosis(const BoundStatement* query) {
  return query != nullptr && query->parsed != nullptr &&
         query->parsed->may_name_monitoring_view() && query->IsPlainSelect();
}

// Returns the last catalog that the node knows, if `query` is a diagnosis and the newest catalog
// is out of reach. Otherwise returns null. Requires MayBeDiagnosis().
runtime::Task<std::shared_ptr<const Catalog>> CatalogForDiagnosis(Frame* frame,
                                                                  const BoundStatement* query);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_DIAGNOSIS_H_
