#include "sql/extensions/tablefunc/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"

namespace sql {
namespace {

constexpr char kTablefuncScript[] = R"(
CREATE TYPE tablefunc_crosstab_2 AS
  (row_name text, category_1 text, category_2 text);
CREATE FUNCTION crosstab2(text) RETURNS SETOF tablefunc_crosstab_2 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text); END;
CREATE TYPE tablefunc_crosstab_3 AS
  (row_name text, category_1 text, category_2 text, category_3 text);
CREATE FUNCTION crosstab3(text) RETURNS SETOF tablefunc_crosstab_3 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text, c text); END;
CREATE TYPE tablefunc_crosstab_4 AS
  (row_name text, category_1 text, category_2 text, category_3 text, category_4 text);
CREATE FUNCTION crosstab4(text) RETURNS SETOF tablefunc_crosstab_4 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text, c text, d text); END;
)";

}  // namespace

void RegisterTablefunc(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "tablefunc",
                    .version = "1.0",
                    .comment = "pivot tables and hierarchies",
                    .since = runtime::Level::k3,
                    .script = kTablefuncScript});
  to->Add(FunctionTable{.subject = "Extension tablefunc",
                        .entries = TablefuncFunctions(),
                        .extension = "tablefunc",
                        .slot = FunctionSlot::kAfterTriggers});
}

}  // namespace sql
