#include "sql/engine/syntax/trees/schema_statement.h"

#include <memory>
#include <string>
#include <utility>

namespace sql::syntax {

// It is not inline, because each user of the header would compile all alternatives of the command.
SchemaChange MakeSchemaChange(std::string tag, SchemaCommand command) {
  return {std::move(tag), std::make_shared<SchemaCommand>(std::move(command))};
}

}  // namespace sql::syntax
