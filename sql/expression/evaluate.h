// Evaluate: an expression on a row.
#ifndef SQL_EXPRESSION_EVALUATE_H_
#define SQL_EXPRESSION_EVALUATE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/expression/expression.h"
#include "sql/types/datum.h"
#include "sql/types/format.h"

namespace runtime {
class Random;
}

namespace sql {

class Catalog;
struct RolesAndComments;

// What functions may ask of the session that runs the statement. It outlives the statement.
class SessionFacts {
 public:
  virtual ~SessionFacts() = default;

  virtual const FormatOptions& format() const = 0;
  // Microseconds since 2000-01-01, UTC.
  virtual int64_t transaction_start() const = 0;
  virtual int64_t statement_start() const = 0;
  virtual int64_t clock() const = 0;
  virtual runtime::Random& random() const = 0;
  virtual const std::string& user() const = 0;
  virtual const std::string& database() const = 0;
  virtual int32_t process_id() const = 0;
  // Another number each time, in the whole cluster (row_ids.h).
  virtual int64_t NewRowId() const = 0;
  // SHOW; none: there is no such setting.
  virtual std::optional<std::string> Setting(absl::string_view name) const = 0;
  virtual const Catalog& catalog() const = 0;
  // Read before each statement that needs them (object_lookup.h). Null outside a client's session.
  virtual const RolesAndComments* roles_and_comments() const { return nullptr; }

  // Changes a setting for set_config(). Without a value the setting is reset.
  using SettingWriter = std::function<absl::Status(
      const std::string& name, const std::optional<std::string>& value, bool local)>;
  // Null where the expression does not run in a client's session.
  virtual const SettingWriter* setting_writer() const { return nullptr; }
};

struct Evaluation {
  const Row* row = nullptr;         // Of ColumnRef.
  const Row* parameters = nullptr;  // Of ParameterRef.
  const Row* variables = nullptr;   // Of VariableRef.
  const SessionFacts* session = nullptr;
};

absl::StatusOr<Datum> Evaluate(const Expression& expression, const Evaluation& in);
// Whether a condition holds: null is no.
absl::StatusOr<bool> Holds(const Expression& condition, const Evaluation& in);

// The same without a copy: the value where it stands, in the row or the plan, or else in *place. For inner
// loops.
absl::StatusOr<const Datum*> Peek(const Expression& expression, const Evaluation& in, Datum* place);

// The expression with all that is constant evaluated. An error stays where it is, for when the
// expression is run.
ExpressionPtr Fold(const ExpressionPtr& expression);
// Besides, all that stays the same while one statement runs: parameters, now(), texts that depend on
// settings. Worth it before an expression is evaluated on many rows.
ExpressionPtr FoldForRun(const ExpressionPtr& expression, const Evaluation& in);

}  // namespace sql

#endif  // SQL_EXPRESSION_EVALUATE_H_
