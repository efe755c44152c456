// Binds TABLESAMPLE as a filter on a hash of the seed and the row's key.
//
// So one seed selects the same rows on every node and with every plan. Tables have no pages, and
// SYSTEM therefore samples single rows, as BERNOULLI does.
#ifndef SQL_ENGINE_PLAN_BIND_TABLE_SAMPLE_H_
#define SQL_ENGINE_PLAN_BIND_TABLE_SAMPLE_H_

#include "absl/status/status.h"
#include "sql/engine/plan/bind/query_binder.h"

namespace sql {

// `table` is the bound form of `item`. The arguments of the clause are bound in `scope`.
absl::Status KeepSample(Binding* binding, const syntax::FromItem& item, const Scope& scope,
                        From* table);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_TABLE_SAMPLE_H_
