#include "sql/engine/commands/schema/schema_elements.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/commands/extensions/script.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/types/error.h"

namespace sql {

runtime::Task<absl::Status> RunSchemaElements(Frame* frame, const syntax::CreateSchema* written,
                                              const Object* schema) {
  const std::string name = QuoteIdentifier(schema->name);
  std::string path = frame->Setting("search_path").value_or("");
  absl::StripAsciiWhitespace(&path);
  SqlScript script{
      .settings = {{"search_path", path.empty() ? name : absl::StrCat(name, ", ", path)}},
      .as_owner_of = schema};
  for (syntax::CreateSchema::Element element : written->elements) {
    if (!element.schema.empty() && element.schema != schema->name) {
      co_return SqlError(
          sqlstate::kInvalidSchemaDefinition,
          absl::StrCat("CREATE specifies a schema (", element.schema,
                       ") different from the one being created (", schema->name, ")"));
    }
    if (element.name_at && element.schema.empty())
      element.text.insert(*element.name_at, absl::StrCat(" ", name, "."));
    absl::StrAppend(&script.text, element.text, "\n;");
  }
  co_return co_await RunSqlScript(frame, std::move(script));
}

}  // namespace sql
