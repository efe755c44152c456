// isochron_row_id(): the default of serial columns, and of the hidden key column of a table without
// a primary key.
#include <cstdint>

#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"

namespace sql {
namespace {

int64_t RowId(const Evaluation& in) { return in.session->NewRowId(); }

constexpr FunctionEntry kRowIdFunctions[] = {
    {"isochron_row_id() int8", Wrap<RowId>, kVolatile},
};

}  // namespace

FunctionEntries RowIdFunctions() { return kRowIdFunctions; }

}  // namespace sql
