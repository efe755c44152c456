// Function: the one record for functions, operators, casts, aggregates and window functions.
// Resolver: finds the record for a call, and converts the arguments.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTION_H_
#define SQL_ENGINE_EXPRESSION_FUNCTION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/levels/release.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type.h"

namespace sql {

class Catalog;
class Frame;  // The running statement. Only bodies on the floors above the executor can use it.
class FunctionLibrary;
class UserCasts;
class WindowPlace;
struct Evaluation;    // Defined in evaluate.h.
struct IndexSupport;  // Defined in terms/term_query.h.
struct Routine;       // Defined in sql/engine/catalog/objects/routine.h.

// Determines how early a call may be evaluated.
enum class Volatility : uint8_t {
  kImmutable,  // Depends only on its arguments; folded during planning.
  kStable,     // Constant within a statement, like now() and settings.
  kVolatile,   // Evaluated on every call, like random().
};

// The comparisons that the planner turns into ranges of keys and joins.
enum class Comparison : uint8_t {
  kNone,
  kEqual,
  kNotEqual,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual
};

// Whether `order`, a result of Compare(), satisfies `comparison`.
inline bool Satisfies(Comparison comparison, int order) {
  switch (comparison) {
    case Comparison::kEqual:
      return order == 0;
    case Comparison::kNotEqual:
      return order != 0;
    case Comparison::kLess:
      return order < 0;
    case Comparison::kLessEqual:
      return order <= 0;
    case Comparison::kGreater:
      return order > 0;
    case Comparison::kGreaterEqual:
      return order >= 0;
    case Comparison::kNone:
      return false;
  }
  return false;
}

// The argument values of a call. They are pointers, for example into the row or the plan, not
// copies.
class Arguments {
 public:
  explicit Arguments(absl::Span<const Datum* const> values, const Type* result_type = &kUnknownType)
      : values_(values), result_type_(result_type) {}

  const Datum& operator[](size_t index) const { return *values_[index]; }
  size_t size() const { return values_.size(); }
  void RemoveFirst() { values_.remove_prefix(1); }
  // The type of the call. It has the definition that a polymorphic Function::result lacks.
  const Type& result_type() const { return *result_type_; }

 private:
  absl::Span<const Datum* const> values_;
  const Type* result_type_;
};

// The state of one aggregate over one group of rows.
class Accumulator {
 public:
  virtual ~Accumulator() = default;
  // If the call has ORDER BY, this sees each row before the first Add(), in any order.
  virtual void Preview(absl::Span<const Datum> /*arguments*/) {}
  // Adds one row. `arguments` have the aggregate's argument types and may be null.
  virtual absl::Status Add(absl::Span<const Datum> arguments) = 0;
  // Returns the result so far. More rows may be added afterwards, as window aggregates do.
  virtual absl::StatusOr<Datum> Finish() = 0;
  virtual size_t bytes() const = 0;  // The approximate size in memory.

  // Partial aggregation: Save() appends the current state as saved_values() values, and Merge()
  // adds the saved state of another accumulator. saved_values() is 0 if this is not supported.
  virtual size_t saved_values() const { return 0; }
  virtual void Save(Row* /*values*/) const {}
  virtual absl::Status Merge(absl::Span<const Datum> /*values*/) { return absl::OkStatus(); }
  // Whether the nodes of every release can save the state, so that the shards may compute it.
  virtual bool saved_by_shards() const { return saved_values() > 0; }
  // Whether the state is a sum of floats, whose rounding depends on the order of the additions.
  virtual bool rounds() const { return false; }
};

// The rows of one call of a set-returning function.
class RowSource {
 public:
  virtual ~RowSource() = default;
  // Appends the values of the next row to `row`. Returns false if there is none.
  virtual absl::StatusOr<bool> Next(const Evaluation& in, Row* row) = 0;
};

// --- Bodies ---

// Computes a value without waiting. `result` may alias an argument.
using PlainBody = absl::Status (*)(const Function& self, Arguments arguments, const Evaluation& in,
                                   Datum* result);
// May wait for other nodes or for time to pass. The frame runs it (SessionFacts::Call).
// If its call has a column definition list, it gets a row of that type as one more argument.
using WaitingBody = runtime::Task<absl::StatusOr<Datum>> (*)(const Function* self, Row arguments,
                                                             Frame* frame);
// Produces a set row by row. If the function is variadic, a row has one value for each argument.
using SetBody = absl::StatusOr<std::unique_ptr<RowSource>> (*)(const Function& self, Row arguments);
using AggregateBody = std::unique_ptr<Accumulator> (*)(const Function& self);
using WindowBody = absl::StatusOr<Datum> (*)(const WindowPlace& at);
using FunctionBody = std::variant<PlainBody, WaitingBody, SetBody, AggregateBody, WindowBody>;

// How a function differs from the default, which is an immutable and strict function. A plan
// collects the traits of all its calls and system views.
enum FunctionTrait : unsigned {
  kStable = 1 << 0,
  kVolatile = 1 << 1,  // A built-in function that waits is always volatile.
  kTakesNulls = 1 << 2,
  kCorrected = 1 << 3,  // Some databases get other results (resolver/corrected_functions.h).

  // How calls are resolved.
  kTakesJson = 1 << 4,     // Arguments of type `any` are passed as JSON instead of text.
  kCommonType = 1 << 5,    // The arguments are first cast to their common type, as in CASE.
  kNamesType = 1 << 6,     // The result is the OID of the argument's type.
  kMakesFields = 1 << 7,   // It makes the fields of a record, so their domains must be checked.
  kPreferred = 1 << 8,     // This overload wins if the call would be ambiguous.
  kSpreadsNull = 1 << 20,  // A null array after VARIADIC counts as an empty one.
  kTakesFields = 1 << 21,  // A null of a known row type counts as a row of nulls.
  kWritesText = 1 << 30,   // It is as volatile as the cast of each argument to text.

  // What the planner may assume of an aggregate.
  kIgnoresOrder = 1 << 9,  // Any order of the rows gives the same result.
  kCollects = 1 << 10,     // The result lists the values, so DISTINCT sorts them.
  kLeast = 1 << 11,        // The result is the least value, which an index can supply.
  kGreatest = 1 << 12,
  kOrderedSet = 1 << 19,  // Its last argument is the key of WITHIN GROUP, and comes in that order.

  // What a function that waits needs from its statement.
  kInTransaction = 1 << 13,  // It acts in the statement's transaction.
  kReadsRows = 1 << 14,      // It reads rows in that transaction.
  kWritesRows = 1 << 15,     // It writes rows, so the transaction must be a read-write one.
  // No rollback undoes its effect, so the statement's reads are confirmed before the call.
  kLastingEffect = 1 << 16,
  kRecorded = 1 << 17,      // A replay of the block reuses the result instead of calling again.
  kUnrepeatable = 1 << 18,  // After a call, the statement is not retried, nor the block replayed.
  // It needs nothing of the session's node, so a forwarded statement may call it (TX-FORWARD).
  kOnAnyNode = 1 << 27,

  kReadsRoles = 1 << 24,   // It reads the catalog's roles or comments.
  kReadsOwners = 1 << 25,  // It reads only the roles that own objects.

  // The privileges on a function or a view before any GRANT. By default PUBLIC has them, except
  // in schema isochron: there superusers call the functions, and pg_read_all_stats reads the views.
  kForSuperusers = 1 << 28,
  kForEveryRole = 1 << 29,

  // The body checks a right of its own. The audit trail records these calls, and those of every
  // function that PUBLIC may not call and that can change something
  // (sql/services/audit/auditing.h).
  kNeedsReplication = 1 << 22,
  kSignalsSession = 1 << 23,
  kAuditsItself = 1 << 26,  // The body writes a fuller record instead.
};

struct Function {
  struct Parameter {
    std::string name;
    // The literal that stands for an omitted argument in a call with named arguments.
    std::optional<std::string> default_text = {};
  };

  std::string name;
  std::vector<Type> arguments;  // Empty for count(*).
  Type result;                  // For a set-returning function, the type of one row.
  FunctionBody body = {};
  // A `strict` function is never called with a null argument; its result is then null or empty.
  bool strict = true;
  bool variadic = false;  // The last argument's type repeats.
  Volatility volatility = Volatility::kImmutable;
  // The operands may be numbers of different widths with the same representation (integer =
  // bigint). One operand's value may therefore be out of range for the other's type.
  Comparison comparison = Comparison::kNone;
  bool is_operator = false;
  bool is_cast = false;
  // For an array cast, the cast that is applied to each element.
  const Function* element = nullptr;
  unsigned traits = 0;
  // The first level whose nodes have it. A definition that calls it needs that level, and only the
  // functions of the oldest level are sent to shards.
  runtime::Level since = runtime::kOldestLevel;
  const IndexSupport* index = nullptr;  // How an index serves it, other than as a comparison.
  // The types that are kUnknown stand for anyelement and anyarray instead of `any`.
  bool polymorphic = false;
  // A plain or waiting body of a set-returning function returns all rows as one array.
  bool returns_set = false;
  bool returns_trigger = false;  // A built-in function for triggers. `result` is `record`.
  std::string column = {};       // The name of its only result column, if not `name`.
  std::vector<Parameter> parameters = {};  // Empty unless the arguments have names.
  absl::string_view schema = "pg_catalog";
  absl::string_view extension = {};  // If set, it is in the schema of that extension instead.
  uint32_t oid = 0;                  // 0 if pg_proc does not list it.
  const Routine* routine = nullptr;  // Set for a user's routine (routine_function.h).

  bool Has(FunctionTrait trait) const { return (traits & trait) != 0; }
  // Whether a call's effect stays when its attempt is aborted. That of an advisory lock is undone.
  bool outlasts_attempt() const {
    return Has(kLastingEffect) && name.find("_advisory_") == std::string::npos;
  }
  bool waits() const { return std::holds_alternative<WaitingBody>(body); }
  bool is_aggregate() const { return std::holds_alternative<AggregateBody>(body); }
  bool is_window() const { return std::holds_alternative<WindowBody>(body); }

  // Returns null if the body is of another kind.
  PlainBody plain() const {
    const PlainBody* const found = std::get_if<PlainBody>(&body);
    return found == nullptr ? nullptr : *found;
  }
  // Starts a group. Requires is_aggregate().
  std::unique_ptr<Accumulator> accumulate() const { return std::get<AggregateBody>(body)(*this); }
};

// Returns the name, with the schema unless that is pg_catalog.
std::string QualifiedName(const Function& function);

// The functions that a name can mean. The built-in ones are all aggregates, all window functions,
// all set-returning functions, or all none of these. If the routines differ from them or from each
// other in that, the binder first narrows the lists by the types of the arguments.
struct Overloads {
  std::string name;  // For error messages.
  std::vector<const Function*> functions;
  std::vector<const Routine*> routines = {};  // Resolver::MakeCall() ignores them.

  bool are_mixed() const;
  bool are_aggregates() const;
  bool are_windows() const { return !functions.empty() && functions[0]->is_window(); }
  bool return_sets() const;
};

enum class CastContext : uint8_t { kImplicit, kAssignment, kExplicit };

// The types of a statement's parameters. If the client gave no type, the first use determines it.
struct ParameterTypes {
  std::vector<Type> types;  // kUnknown until the type is determined.
};

// One pair of brackets: [upper], or the slice [lower:upper], in which either bound may be null.
struct BoundSubscript {
  bool slice = false;
  ExpressionPtr lower = {};
  ExpressionPtr upper = {};
};

// Builds bound expressions by PostgreSQL's type conversion rules (manual, chapter 10). It infers
// the types of unknown literals and parameters, and inserts implicit casts.
// Errors:      42883 (no match, listing the argument types), 42725 (ambiguous), 42804 (type
//              mismatch), 42846 (no cast).
class Resolver {
 public:
  // The arguments must outlive the resolver. Without a catalog, it knows only CoreFunctions().
  explicit Resolver(ParameterTypes* parameters, const Catalog* catalog = nullptr);

  // Finds the functions of a name, in its schema or along the search path. The result is empty if
  // the name is unknown. Fails with 3F000 for an unknown schema, and with 42883 in isochron.
  absl::StatusOr<Overloads> FindFunctions(absl::Span<const std::string> name, int position) const;
  // Finds functions of pg_catalog.
  Overloads BuiltIn(absl::string_view name) const;
  // The union of the traits of all functions that were resolved or added so far.
  unsigned traits() const { return traits_; }
  void AddTraits(unsigned traits) { traits_ |= traits; }
  // The functions other than operators and casts that were resolved or added so far, each once.
  const std::vector<const Function*>& called() const { return called_; }
  void AddCalled(const Function* function);

  // Binds a CHECK of the domain with this OID to a condition in which VALUE is `value`.
  using CheckBinder = std::function<absl::StatusOr<ExpressionPtr>(
      uint32_t domain, const std::string& check, const ExpressionPtr& value)>;
  // Casts to domains need this.
  void set_check_binder(CheckBinder binder) { check_binder_ = std::move(binder); }
  // Checks the constraints of all domains in the value's type. Cast() and Parameter() do so
  // themselves. This is for values that come from FromText() or FromBinary().
  absl::StatusOr<ExpressionPtr> WithDomainChecks(ExpressionPtr value);

  // Without these, only the built-in casts apply.
  void set_user_casts(UserCasts* casts) { user_casts_ = casts; }
  UserCasts* user_casts() const { return user_casts_; }

  // Cast() reports each conversion to the observer, also one that changes nothing.
  using CastObserver = std::function<void(const Expression& operand, const Type& to, CastContext)>;
  void set_cast_observer(CastObserver observer) { cast_observer_ = std::move(observer); }
  // The resolved function with the highest `since`, or null if there is none.
  const Function* newest_function() const { return newest_function_; }

  absl::StatusOr<ExpressionPtr> Parameter(int number, int position);
  // The call of a set-returning function has the type of an array of its rows.
  absl::StatusOr<ExpressionPtr> MakeCall(const Overloads& overloads,
                                         std::vector<ExpressionPtr> arguments, int position);
  absl::StatusOr<ExpressionPtr> MakeCall(absl::string_view name,
                                         std::vector<ExpressionPtr> arguments, int position) {
    return MakeCall(BuiltIn(name), std::move(arguments), position);
  }
  // `names` belong to the last arguments, as in make_interval(1, days => 2).
  absl::StatusOr<ExpressionPtr> MakeNamedCall(const Overloads& overloads,
                                              std::vector<ExpressionPtr> arguments,
                                              const std::vector<std::string>& names, int position);
  // Like MakeIn() and MakeArrayComparison(), it knows only the built-in operators.
  // A unary operator has one argument. array[index] is the operator "[]".
  absl::StatusOr<ExpressionPtr> MakeOperator(absl::string_view name,
                                             std::vector<ExpressionPtr> arguments, int position);
  // If `to` has no collation, a string keeps its own.
  absl::StatusOr<ExpressionPtr> Cast(ExpressionPtr operand, const Type& to, CastContext context,
                                     int position);
  // Whether a built-in cast exists in this context. It may still fail for particular values.
  static bool CanCast(const Type& from, const Type& to, CastContext context);
  // The same for all that Cast() can do, which includes the casts of users.
  bool Converts(const Type& from, const Type& to, CastContext context) const;
  // Builds `operand IN (values)`.
  absl::StatusOr<ExpressionPtr> MakeIn(ExpressionPtr operand, std::vector<ExpressionPtr> values,
                                       int position);
  // Builds `operand op ANY (array)` or `operand op ALL (array)` for the operator `name`.
  absl::StatusOr<ExpressionPtr> MakeArrayComparison(absl::string_view name, bool all,
                                                    ExpressionPtr operand, ExpressionPtr array,
                                                    int position);
  // ARRAY[...], COALESCE and CASE cast their values to a common type. For GREATEST and LEAST, use
  // MakeCall().
  absl::StatusOr<ExpressionPtr> MakeArray(std::vector<ExpressionPtr> elements, int position);
  absl::StatusOr<ExpressionPtr> MakeCoalesce(std::vector<ExpressionPtr> terms, int position);
  // A null `otherwise` means ELSE NULL.
  absl::StatusOr<ExpressionPtr> MakeCase(std::vector<std::pair<ExpressionPtr, ExpressionPtr>> whens,
                                         ExpressionPtr otherwise, int position);
  // Returns the common type of the expressions in a CASE, UNION, VALUES, IN or similar construct.
  absl::StatusOr<Type> CommonType(const std::vector<ExpressionPtr>& expressions,
                                  absl::string_view of_what, int position) const;

  // Builds ROW(fields) as an anonymous record. Fields without `names` are called f1, f2 and so on.
  absl::StatusOr<ExpressionPtr> MakeRow(std::vector<ExpressionPtr> fields,
                                        const std::vector<std::string>& names, int position);
  // Builds (record).name.
  static absl::StatusOr<ExpressionPtr> MakeField(ExpressionPtr record, absl::string_view name,
                                                 int position);
  // Builds IS [NOT] NULL, which tests all fields of a record.
  static ExpressionPtr MakeNullTest(ExpressionPtr operand, bool negated);
  // Applies all consecutive subscripts to an array, a jsonb value or a name.
  absl::StatusOr<ExpressionPtr> MakeSubscripts(ExpressionPtr container,
                                               std::vector<BoundSubscript> subscripts,
                                               int position);
  // These yield the changed container for SET container[...] = value and SET record.name = value.
  absl::StatusOr<ExpressionPtr> AssignSubscripts(ExpressionPtr container,
                                                 std::vector<BoundSubscript> subscripts,
                                                 ExpressionPtr value, int position);
  absl::StatusOr<ExpressionPtr> AssignField(ExpressionPtr record, absl::string_view name,
                                            ExpressionPtr value, int position);

  // An aggregate with its arguments cast to its argument types.
  struct AggregateCall {
    const Function* aggregate = nullptr;
    std::vector<ExpressionPtr> arguments;
    Type result = {};  // Function::result, with the definition of an enum or a record.
  };
  // With `distinct`, the arguments start with the values that DISTINCT compares.
  absl::StatusOr<AggregateCall> MakeAggregate(const Overloads& overloads,
                                              std::vector<ExpressionPtr> arguments, int position,
                                              bool distinct = false);

  // Updates a parameter reference with the type that another use may have determined in the
  // meantime.
  ExpressionPtr Decided(ExpressionPtr expression) const;

 private:
  // The part of Cast() that does not change the collation.
  absl::StatusOr<ExpressionPtr> Convert(ExpressionPtr operand, const Type& to, CastContext context,
                                        int position);
  absl::StatusOr<ExpressionPtr> CallOf(const Function* function,
                                       std::vector<ExpressionPtr> arguments, int position);
  // Returns the type that anyelement stands for in a call of a polymorphic function.
  absl::StatusOr<Type> ElementTypeFor(const Function& function,
                                      const std::vector<ExpressionPtr>& arguments,
                                      int position) const;
  // Casts all expressions to their common type.
  absl::StatusOr<Type> Unite(std::vector<ExpressionPtr*> expressions, absl::string_view of_what,
                             int position);

  ParameterTypes& parameters_;
  const Catalog* const catalog_;
  const FunctionLibrary& library_;
  unsigned traits_ = 0;
  std::vector<const Function*> called_;
  UserCasts* user_casts_ = nullptr;
  CheckBinder check_binder_;
  CastObserver cast_observer_;
  const Function* newest_function_ = nullptr;
};

// Builds a record of `type` from expressions that have the types of its fields.
ExpressionPtr MakeRecord(const Type& type, std::vector<ExpressionPtr> fields);
// Selects a field by its position in FieldsOf(record->type).
ExpressionPtr MakeFieldAt(ExpressionPtr record, size_t index);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTION_H_
