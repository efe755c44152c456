// Syntax trees of CREATE, ALTER and DROP TRIGGER.
#ifndef SQL_ENGINE_SYNTAX_TREES_TRIGGER_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_TRIGGER_STATEMENT_H_

#include <string>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"

namespace sql::syntax {

struct CreateTrigger {
  // An item of REFERENCING.
  struct TransitionTable {
    std::string name;
    bool is_new = false;
  };

  std::string name;
  Name table;
  bool replace = false;
  // These two are bits of pg_trigger.tgtype.
  unsigned timing = 0;
  unsigned events = 0;
  bool for_each_row = false;
  std::vector<std::string> columns = {};
  std::vector<TransitionTable> transition_tables = {};
  std::string condition_text = {};
  Name function = {};
  std::vector<std::string> arguments = {};

  bool constraint = false;
  bool deferrable = false;
  bool initially_deferred = false;
  Name from_table = {};
};

struct RenameTrigger {
  Name table;
  std::string from;
  std::string to;
};

struct DropTrigger {
  Name table;
  std::string name;
  bool if_exists = false;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_TRIGGER_STATEMENT_H_
