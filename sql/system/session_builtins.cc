#include "sql/system/session_builtins.h"

#include "sql/system/system_tables.h"
#include "sql/views/catalog_builtins.h"

namespace sql {

const Builtins& SessionBuiltins() {
  constexpr absl::string_view kSubject = "Sequences, locks, large objects and sizes";
  static const auto* const builtins = new Builtins(ExtendBuiltins(
      CatalogBuiltins(),
      {{kSubject, SequenceFunctions()},
       {kSubject, AdvisoryLockFunctions()},
       {kSubject, LargeObjectFunctions()},
       {kSubject, SizeFunctions()},
       {"Text search", SearchFunctions()},
       {"Triggers", TriggerFunctions()},
       {"Session and server", BackendFunctions()}},
      {SequenceViews(), AdvisoryLockViews(), LargeObjectViews(), SessionViews(), ActivityViews()}));
  return *builtins;
}

}  // namespace sql
