// What an expression can read, and the evaluation of expressions that never wait. evaluator.h runs
// those that may.
#ifndef SQL_ENGINE_EXPRESSION_EVALUATE_H_
#define SQL_ENGINE_EXPRESSION_EVALUATE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"

namespace runtime {
class Random;
}

namespace sql {

class ArrayCache;  // Defined in array_search.h.
class Catalog;
class RowAddresses;  // Defined in row_addresses.h.
class VectorUpkeep;  // Defined in sql/engine/exec/vector_upkeep.h.
struct Table;
struct Trigger;
struct TriggerCall;  // Defined in sql/engine/exec/trigger_call.h.
struct ViewRequest;  // Defined in sql/engine/plan/system_view.h.
class Subqueries;    // Defined in evaluator.h.

// The session state that functions can read. It must outlive the statement.
class SessionFacts {
 public:
  virtual ~SessionFacts() = default;

  virtual const FormatOptions& format() const = 0;
  // Microseconds since 2000-01-01, UTC.
  virtual int64_t transaction_start() const = 0;
  virtual int64_t statement_start() const = 0;
  virtual int64_t clock() const = 0;
  // The same, but a client's session gets a later time from each call.
  virtual int64_t RisingClock() const { return clock(); }
  virtual runtime::Random& random() const = 0;
  virtual const std::string& user() const = 0;
  // The user that logged in, whatever SET ROLE and SET SESSION AUTHORIZATION have done since.
  virtual const std::string& login_user() const { return user(); }
  virtual const std::string& database() const = 0;
  virtual int32_t process_id() const = 0;
  // Returns a new number that is unique across the cluster (row_ids.h).
  virtual int64_t NewRowId() const = 0;
  // Returns a setting as SHOW prints it, or nullopt for an unknown setting.
  virtual std::optional<std::string> Setting(absl::string_view name) const = 0;
  virtual const Catalog& catalog() const = 0;

  // Runs a function that waits. A strict function gets no null argument. These two may be called
  // beside the loop, and fail with 0A000 outside a client's session.
  virtual runtime::Task<absl::StatusOr<Datum>> Call(const Function* function, Row arguments) const;
  // Returns the rows of a system view or a sequence, with all their columns.
  virtual runtime::Task<absl::StatusOr<std::vector<Row>>> ReadView(
      const ViewRequest* request) const;

  // Whether the trigger is enabled. Outside a client's session, none is.
  virtual bool Fires(const Trigger& /*trigger*/) const { return false; }
  // Runs the function of such a trigger. It may be called beside the loop.
  virtual runtime::Task<absl::StatusOr<Datum>> Fire(const TriggerCall* call) const;
  // The number of triggers inside which the statement runs.
  virtual int trigger_depth() const { return 0; }
  // Call these around a referential action. In PostgreSQL, that is a trigger which runs as the
  // owner of the table that it changes. After an error, the action has not begun.
  virtual absl::Status BeginAction(const Table& /*child*/) const { return absl::OkStatus(); }
  virtual void EndAction() const {}
  // True under session_replication_role = replica: writes then skip checks and actions.
  virtual bool ignores_foreign_keys() const { return false; }
  // Returns null if nothing rebalances vector indexes.
  virtual VectorUpkeep* vector_upkeep() const { return nullptr; }

  // For WHERE CURRENT OF, returns one identifying column of the table's row under the cursor.
  virtual absl::StatusOr<Datum> KeyOfCurrentRow(const Table& table, size_t position) const;
  // Changes a setting for set_config(). Without a value the setting is reset.
  // Fails with 0A000 outside a client's session.
  virtual absl::Status SetConfig(const std::string& name, const std::optional<std::string>& value,
                                 bool local) const;
  // Returns the next value of random(), which follows setseed().
  virtual absl::StatusOr<Datum> DrawFraction() const;
  // Fails with 0A000 outside a client's session.
  virtual absl::StatusOr<RowAddresses*> UseRowAddresses() const;
};

struct Evaluation {
  const Row* row = nullptr;         // The values that ColumnRef nodes read.
  const Row* parameters = nullptr;  // The values that ParameterRef nodes read.
  const Row* variables = nullptr;   // The values that VariableRef nodes read.
  const SessionFacts* session = nullptr;
  // These belong to the running statement, and are null outside of one.
  Subqueries* subqueries = nullptr;
  ArrayCache* arrays = nullptr;

  const Catalog* catalog() const { return session == nullptr ? nullptr : &session->catalog(); }
};

// These two are for expressions that do not wait (see Waits()).
absl::StatusOr<Datum> Evaluate(const Expression& expression, const Evaluation& in);
// Evaluates a condition. Null counts as false.
absl::StatusOr<bool> Holds(const Expression& condition, const Evaluation& in);

// Evaluates all constant subexpressions. A subexpression that fails is kept, so that its error
// occurs at run time.
ExpressionPtr Fold(const ExpressionPtr& expression);
// Like Fold(), but also evaluates values that are fixed for one execution: parameters, now() and
// casts that depend on settings. Use it before evaluating an expression on many rows.
ExpressionPtr FoldForRun(const ExpressionPtr& expression, const Evaluation& in);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_EVALUATE_H_
