#include "sql/extensions/small/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"

namespace sql {

void RegisterInspections(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "pgstattuple",
                    .version = "1.5",
                    .comment = "the number and the size of rows",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{.subject = "Extension pgstattuple",
                        .entries = PgstattupleFunctions(),
                        .extension = "pgstattuple",
                        .slot = FunctionSlot::kAfterTriggers});
  to->Add(Extension{.name = "pg_prewarm",
                    .version = "1.2",
                    .comment = "reads a table or an index into the caches",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{.subject = "Extension pg_prewarm",
                        .entries = PrewarmFunctions(),
                        .extension = "pg_prewarm",
                        .slot = FunctionSlot::kAfterTriggers});
  // The functions of amcheck stand beside isochron.check(), and the view is in server/monitor.
  to->Add(Extension{.name = "amcheck",
                    .version = "1.3",
                    .comment = "checks of B-tree indexes",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(Extension{.name = "pg_stat_statements",
                    .version = "1.10",
                    .comment = "figures for each kind of statement, over all nodes",
                    .trusted = false});
}

void RegisterAccessMethods(ExtensionRegistrar* to) {
  // The engine names the classes of these two after each type (sql/engine/rows/index_classes.h).
  to->Add(
      Extension{.name = "btree_gin", .version = "1.3", .comment = "scalar columns in GIN indexes"});
  to->Add(Extension{.name = "btree_gist",
                    .version = "1.7",
                    .comment = "scalar columns in GiST indexes and exclusion constraints"});
  to->Add(Extension{.name = "tsm_system_rows",
                    .version = "1.0",
                    .comment = "TABLESAMPLE with a number of rows",
                    .since = runtime::Level::k3});
  to->Add(Extension{.name = "bloom",
                    .version = "1.0",
                    .comment = "an index for equality on any of its columns",
                    .since = runtime::Level::k3,
                    .trusted = false});
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{"varchar_ops", kGin, kTextType, false, "btree_gin", kByTerms, kValueTerms,
                     10'010});
  to->Add(
      IndexClass{"int4_ops", kBloom, kIntegerType, true, "bloom", kByTerms, kValueTerms, 10'346});
  to->Add(IndexClass{"text_ops", kBloom, kTextType, true, "bloom", kByTerms, kValueTerms, 10'347});
}

}  // namespace sql
