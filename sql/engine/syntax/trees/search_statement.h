// The statements about the dictionaries and configurations of text search.
#ifndef SQL_ENGINE_SYNTAX_TREES_SEARCH_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_SEARCH_STATEMENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"

namespace sql::syntax {

struct SearchCommand {
  enum class Action : uint8_t {
    kCreate,
    kSetOptions,
    kAddMapping,
    kAlterMapping,
    kReplaceDictionary,
    kDropMapping,
    kRename,
    kSetSchema,
    kSetOwner,
    kComment,
    kDrop,
  };
  struct Option {
    std::string name;
    Name value;  // Empty if the option has no value. Only a name has several parts.
  };

  Action action = Action::kCreate;
  bool dictionary = false;       // Otherwise it is about a configuration.
  std::vector<Name> names = {};  // Only DROP has several.
  std::vector<Option> options = {};
  std::vector<std::string> tokens = {};
  std::vector<Name> dictionaries = {};  // For kReplaceDictionary, the old one and the new one.
  std::string text = {};                // The new name, schema, owner or comment.
  bool if_exists = false;
  bool cascade = false;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_SEARCH_STATEMENT_H_
