// Syntax trees of the statements that change the schema. Names and types are not resolved yet.
#ifndef SQL_SYNTAX_SCHEMA_STATEMENT_H_
#define SQL_SYNTAX_SCHEMA_STATEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/syntax/statement.h"

namespace sql::syntax {

// One storage parameter of a `WITH (name = value)` clause.
struct StorageParameter {
  std::string name;
  std::string value;
  int position = -1;
};

struct ColumnDefinition {
  std::string name;
  TypeName type;
  bool not_null = false;
  ExpressionPtr default_value = {};
  std::string default_text = {};  // The default's SQL text, which the catalog stores.
  bool identity = false;          // The column is GENERATED ... AS IDENTITY.
  bool generated_always = false;
  bool collated = false;    // A COLLATE clause is present.
  bool compressed = false;  // COMPRESSION names a method.
  int position = -1;
};

struct ColumnOrder {
  std::string column;
  bool descending = false;
  std::optional<bool> nulls_first = {};
  bool collated = false;  // A COLLATE clause is present.
  std::string operator_class = {};
};

struct Constraint {
  enum class Kind : uint8_t { kPrimaryKey, kUnique, kCheck, kForeignKey };
  Kind kind = Kind::kCheck;
  std::string name = {};  // If empty, a name is generated.
  std::vector<std::string> columns = {};
  ExpressionPtr check = {};
  std::string check_text = {};
  Name referenced_table = {};
  std::vector<std::string> referenced_columns = {};
  bool no_inherit = false;
  std::vector<StorageParameter> storage = {};  // The parameters of the constraint's index.
  int position = -1;
};

struct CreateTable {
  Name table;
  bool if_not_exists = false;
  std::vector<ColumnDefinition> columns;
  // Both table constraints and column constraints.
  std::vector<Constraint> constraints = {};
  std::vector<StorageParameter> storage = {};
  bool unlogged = false;
  int position = -1;
};

struct AlterTable {
  struct AddColumn {
    ColumnDefinition column;
    std::vector<Constraint> constraints = {};
    bool if_not_exists = false;
  };
  struct DropColumn {
    std::string column;
    bool if_exists = false;
  };
  struct SetDefault {
    std::string column;
    ExpressionPtr value;  // Null for DROP DEFAULT.
    std::string text = {};
  };
  struct SetNotNull {
    std::string column;
    bool not_null = true;
  };
  struct AddConstraint {
    Constraint constraint;
  };
  struct DropConstraint {
    std::string name;
    bool if_exists = false;
  };
  struct RenameColumn {
    std::string from;
    std::string to;
  };
  struct RenameTable {
    std::string to;
  };
  struct SetStorage {
    std::vector<StorageParameter> storage;
  };
  struct SetGenerated {
    std::string column;
    bool always = false;
  };
  struct DropIdentity {
    std::string column;
    bool if_exists = false;
  };
  using Action =
      std::variant<AddColumn, DropColumn, SetDefault, SetNotNull, AddConstraint, DropConstraint,
                   RenameColumn, RenameTable, SetStorage, SetGenerated, DropIdentity>;

  Name table;
  bool if_exists = false;
  std::vector<Action> actions;
  int position = -1;
};

struct CreateIndex {
  std::string name = {};  // If empty, a name is generated.
  Name table;
  std::vector<ColumnOrder> columns;
  std::vector<std::string> include = {};
  bool unique = false;
  bool if_not_exists = false;
  std::vector<StorageParameter> storage = {};
  int position = -1;
};

struct Drop {
  using Kind = ObjectKind;
  Kind kind = Kind::kTable;
  std::vector<Name> names;
  bool if_exists = false;
  bool cascade = false;
  int position = -1;
};

struct Truncate {
  std::vector<Name> tables;
  bool restart_identity = false;
  int position = -1;
};

struct SchemaCommand {
  using Node = std::variant<CreateTable, AlterTable, CreateIndex, Drop, Truncate>;
  Node node;
};

// Returns null unless the statement is a schema change of type T.
template <typename T>
const T* CommandAs(const Statement& statement) {
  const auto* const change = std::get_if<SchemaChange>(&statement.node);
  return change == nullptr ? nullptr : std::get_if<T>(&change->command->node);
}

// Returns the kind as messages spell it: "materialized view".
const char* NameOf(ObjectKind kind);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_SCHEMA_STATEMENT_H_
