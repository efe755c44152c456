// The statements about extensions. DROP, COMMENT and SET SCHEMA are those of other objects.
#ifndef SQL_ENGINE_SYNTAX_TREES_EXTENSION_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_EXTENSION_STATEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/syntax/trees/operator_statement.h"
#include "sql/engine/syntax/trees/routine_statement.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

// CREATE EXTENSION, or ALTER EXTENSION ... UPDATE.
struct InstallExtension {
  std::string name;
  bool update = false;
  std::optional<std::string> version = {};
  std::string schema = {};
  bool if_not_exists = false;
  bool cascade = false;
};

// One change of an extension's record during an InstallExtension. No text converts to it.
struct ExtensionStep {
  // Sets the version, before its script runs.
  struct Begin {
    std::string name;
    bool creates = false;
    std::string schema;  // If empty, the first of the search path.
    std::string comment;
    std::string version;
    bool relocatable = false;
    std::vector<std::string> required;
  };
  // A call of pg_extension_config_dump().
  struct DumpRows {
    uint32_t table = 0;
    std::string condition;
  };
  struct EndScript {};

  std::variant<Begin, DumpRows, EndScript> action;
};

// ALTER EXTENSION ... ADD or DROP.
struct ChangeMember {
  struct Named {
    ObjectKind kind;
    Name name;
  };
  struct OfTextSearch {
    bool dictionary;  // Otherwise it is a configuration.
    Name name;
  };

  std::string extension;
  bool add = false;
  std::variant<Named, OfTextSearch, RoutineName, OperatorOrCast> member = {};
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_EXTENSION_STATEMENT_H_
