// Syntax trees of the statements that define operators and casts.
#ifndef SQL_ENGINE_SYNTAX_TREES_OPERATOR_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_OPERATOR_STATEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/syntax/trees/routine_statement.h"

namespace sql::syntax {

// An operator with the types of its operands, or a cast with its source and its target.
struct OperatorOrCast {
  Name name = {};  // Empty for a cast.
  std::vector<RoutineType> types = {};

  bool is_cast() const { return name.empty(); }
};

// RESTRICT and JOIN. An omitted one is unset, and NONE is an empty name.
struct SelectivityOptions {
  std::optional<Name> restriction = {};
  std::optional<Name> join = {};
};

struct CreateOperator {
  OperatorOrCast signature = {};
  Name function = {};
  Name commutator = {};
  Name negator = {};
  SelectivityOptions selectivity = {};
  bool hashes = false;
  bool merges = false;
  std::vector<std::string> unknown_options = {};  // Each gets a warning.
};

struct CreateCast {
  OperatorOrCast signature = {};
  std::optional<RoutineName> function = {};
  bool in_out = false;
  char context = 'e';  // As in pg_cast.
};

// DROP, COMMENT ON and ALTER.
struct ChangeOperatorOrCast {
  enum class Action : uint8_t { kDrop, kComment, kSetOwner, kSetSchema, kSetSelectivity };

  Action action = Action::kDrop;
  std::string text = {};                     // The comment, the owner or the schema.
  std::vector<OperatorOrCast> objects = {};  // Only DROP may have several.
  SelectivityOptions selectivity = {};
  bool if_exists = false;
  bool cascade = false;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_OPERATOR_STATEMENT_H_
