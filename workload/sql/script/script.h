// Script: a transaction in pgbench's format, as a list of commands. Conditionals become jumps.
#ifndef WORKLOAD_SQL_SCRIPT_SCRIPT_H_
#define WORKLOAD_SQL_SCRIPT_SCRIPT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "workload/sql/script/expression.h"

namespace workload::script {

struct Command {
  // The statements of a pipeline are kQueue. Its end is a kSql without text, which sends them.
  enum class Kind : uint8_t { kSql, kQueue, kSet, kSleep, kShell, kJumpUnless };
  // Which results of kSql become variables.
  enum class Keep : uint8_t { kNothing, kOnlyRow /* \gset */, kLastRows /* \aset */ };

  Kind kind = Kind::kSql;
  std::string place;      // Such as "book.sql:7".
  std::string text = {};  // The statements, or the command line.
  std::string name = {};  // The variable to set, or the prefix of the kept results.
  Keep keep = Keep::kNothing;
  Expression expression = {};
  runtime::Duration unit = {};  // For kSleep.
  size_t target = 0;            // The index of the command at which a jump lands.
};

struct Script {
  std::string name;
  int weight = 1;
  std::vector<Command> commands = {};
};

// Returns INVALID_ARGUMENT with `place` before the message.
absl::Status ErrorAt(absl::string_view place, absl::string_view message);

// Takes the statements and meta commands of a file in their order. Errors name their place.
class ScriptBuilder {
 public:
  void AddSql(const std::string& place, const std::string& text);
  // `line` starts after the backslash.
  absl::Status AddMeta(const std::string& place, absl::string_view line);
  absl::StatusOr<std::vector<Command>> Finish();

 private:
  struct Conditional {
    std::string place;
    std::optional<size_t> test = {};  // The jump over the present branch. \else has none.
    std::vector<size_t> exits = {};   // The jumps from the ends of earlier branches.
  };

  absl::Status AddCommand(const std::string& name, absl::string_view rest);
  absl::Status AddBranch(const std::string& name, absl::string_view rest);
  absl::Status AddSleep(absl::string_view rest);
  absl::Status KeepResults(Command::Keep keep, absl::string_view prefix);
  Command& Add(Command::Kind kind);

  std::vector<Command> commands_;
  std::vector<Conditional> open_;
  std::string place_;
  bool after_sql_ = false;
  std::optional<std::string> pipeline_;  // The place of the open \startpipeline.
};

}  // namespace workload::script

#endif  // WORKLOAD_SQL_SCRIPT_SCRIPT_H_
