// Parses the body of DO. This is the part of PL/pgSQL in which migration tools write conditional
// schema changes: blocks with handlers, IF, RAISE, PERFORM, EXECUTE and SQL statements.
#ifndef SQL_SYNTAX_DO_BLOCK_H_
#define SQL_SYNTAX_DO_BLOCK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace sql::syntax {

struct DoStep {
  enum class Kind : uint8_t {
    kBlock,   // Runs `steps`. After an error, runs the first matching branch.
    kIf,      // Runs the first branch whose condition is true.
    kBranch,  // A handler with `sqlstates`, or a part of IF whose condition `sql` computes.
    kSql,
    kPerform,  // Runs `sql` and discards its rows.
    kExecute,  // Runs the statements that `sql` computes.
    kRaise,    // Reports at `severity`. `sql` computes an array with the values of `options`.
    kRethrow,
    kReturn,
  };

  Kind kind = Kind::kBlock;
  std::string sql = {};
  std::vector<std::string> sqlstates = {};  // Prefixes: "23" is a class, and "" is OTHERS.
  std::vector<DoStep> steps = {};
  std::vector<DoStep> branches = {};
  std::string severity = {};              // From "DEBUG" to "EXCEPTION".
  std::vector<std::string> options = {};  // In upper case, such as "MESSAGE" and "ERRCODE".
};

// The SQLSTATE of RAISE EXCEPTION.
inline constexpr char kRaisedException[] = "P0001";

// `condition` is an SQLSTATE or its name, such as "unique_violation".
absl::StatusOr<std::string> SqlstateOfCondition(const std::string& condition);

// Fails with 42601 for a syntax error, and with 0A000 for variables, loops and the like.
absl::StatusOr<DoStep> ParseDoBlock(const std::string& body);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_DO_BLOCK_H_
