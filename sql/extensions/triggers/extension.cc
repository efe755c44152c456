#include "sql/extensions/triggers/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"

namespace sql {
namespace {

constexpr char kLoScript[] = R"(
CREATE DOMAIN lo AS pg_catalog.oid;
CREATE FUNCTION lo_oid(lo) RETURNS pg_catalog.oid IMMUTABLE STRICT PARALLEL SAFE RETURN $1;
)";

}  // namespace

void RegisterTriggerExtensions(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "moddatetime",
                    .version = "1.0",
                    .comment = "a trigger that records when a row changes",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{.subject = "Extension moddatetime",
                        .entries = ModdatetimeFunctions(),
                        .extension = "moddatetime",
                        .slot = FunctionSlot::kAfterTriggers});

  to->Add(Extension{.name = "insert_username",
                    .version = "1.0",
                    .comment = "a trigger that records who changes a row",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{.subject = "Extension insert_username",
                        .entries = UsernameFunctions(),
                        .extension = "insert_username",
                        .slot = FunctionSlot::kAfterTriggers});

  to->Add(Extension{.name = "autoinc",
                    .version = "1.0",
                    .comment = "a trigger that fills columns from sequences",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{.subject = "Extension autoinc",
                        .entries = AutoincFunctions(),
                        .extension = "autoinc",
                        .slot = FunctionSlot::kAfterTriggers});

  to->Add(Extension{.name = "lo",
                    .version = "1.1",
                    .comment = "a trigger that removes unused large objects",
                    .since = runtime::Level::k3,
                    .script = kLoScript});
  to->Add(FunctionTable{.subject = "Extension lo",
                        .entries = LoFunctions(),
                        .extension = "lo",
                        .slot = FunctionSlot::kAfterTriggers});

  to->Add(Extension{.name = "tcn",
                    .version = "1.0",
                    .comment = "a trigger that notifies of changed rows",
                    .since = runtime::Level::k3});
  to->Add(FunctionTable{.subject = "Extension tcn",
                        .entries = TcnFunctions(),
                        .extension = "tcn",
                        .slot = FunctionSlot::kAfterTriggers});
}

}  // namespace sql
