// Functions, operators, casts and aggregates, and the resolution of calls to them.
#ifndef SQL_EXPRESSION_FUNCTION_H_
#define SQL_EXPRESSION_FUNCTION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/expression/expression.h"
#include "sql/types/datum.h"
#include "sql/types/format.h"
#include "sql/types/type.h"

namespace sql {

struct Evaluation;  // Defined in evaluate.h.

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
  // The type of the call. It has the definition that a polymorphic Function::result lacks.
  const Type& result_type() const { return *result_type_; }

 private:
  absl::Span<const Datum* const> values_;
  const Type* result_type_;
};

struct Function {
  std::string name;
  std::vector<Type> arguments;
  Type result;
  // A `strict` function is never called with a null argument; its result is then null. `result` may
  // alias an argument.
  absl::Status (*evaluate)(const Function& self, Arguments arguments, const Evaluation& in,
                           Datum* result) = nullptr;
  bool strict = true;
  bool variadic = false;  // The last argument's type repeats.
  Volatility volatility = Volatility::kImmutable;
  // The operands may be numbers of different widths with the same representation (integer =
  // bigint). One operand's value may therefore be out of range for the other's type.
  Comparison comparison = Comparison::kNone;
  bool is_operator = false;
  bool is_cast = false;
  bool takes_json = false;  // Arguments of type `any` are passed as JSON instead of text.
  // For an array cast, the cast that is applied to each element.
  const Function* element = nullptr;
  // The function may wait, like nextval(). The executor runs it instead of `evaluate`.
  bool waits = false;
  // A set-returning function returns its rows as an array, which the planner expands.
  bool returns_set = false;
  std::string column = {};  // The name of its only result column, if that is not `name`.
};

// The state of one aggregate over one group of rows.
class Accumulator {
 public:
  virtual ~Accumulator() = default;
  // Adds one row. `arguments` have the aggregate's argument types and may be null.
  virtual absl::Status Add(absl::Span<const Datum> arguments) = 0;
  // Returns the result so far. More rows may be added afterwards, as window aggregates do.
  virtual absl::StatusOr<Datum> Finish() = 0;
  virtual size_t bytes() const = 0;  // The approximate size in memory.

  // Partial aggregation: Save() appends the current state as saved_values() values, and Merge()
  // adds the saved state of another accumulator. saved_values() is 0 if this is not supported.
  virtual size_t saved_values() const { return 0; }
  virtual void Save(std::vector<Datum>* /*values*/) const {}
  virtual absl::Status Merge(absl::Span<const Datum> /*values*/) { return absl::OkStatus(); }
};

struct Aggregate {
  std::string name;
  std::vector<Type> arguments;  // Empty for count(*).
  Type result;
  std::unique_ptr<Accumulator> (*make)(const Aggregate& self) = nullptr;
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

// How to read the dates in the literals of a text. Stored texts are always read month first,
// so a definition that is written in another order is stored with `rewritten`.
struct LiteralDates {
  DateOrder order = DateOrder::kMdy;
  // The ISO form of each literal whose meaning depends on the order, by position.
  std::map<int, std::string> rewritten = {};
};

// Builds bound expressions by PostgreSQL's type conversion rules (manual, chapter 10). It infers
// the types of unknown literals and parameters, and inserts implicit casts.
// Errors:      42883 (no match, listing the argument types), 42725 (ambiguous), 42804 (type
//              mismatch), 42846 (no cast).
class Resolver {
 public:
  // `parameters` must outlive the resolver.
  explicit Resolver(ParameterTypes* parameters) : parameters_(*parameters) {}

  // Binds the text of a domain's CHECK to a condition in which VALUE is `value`.
  using CheckBinder = std::function<absl::StatusOr<ExpressionPtr>(const std::string& text,
                                                                  const ExpressionPtr& value)>;
  // Casts to domains need this.
  void set_check_binder(CheckBinder binder) { check_binder_ = std::move(binder); }
  // Checks the constraints of all domains in the value's type. Cast() and Parameter() do so
  // themselves. This is for values that come from FromText() or FromBinary().
  absl::StatusOr<ExpressionPtr> WithDomainChecks(ExpressionPtr value);

  LiteralDates& dates() { return dates_; }

  absl::StatusOr<ExpressionPtr> Parameter(int number, int position);
  absl::StatusOr<ExpressionPtr> MakeCall(absl::string_view name,
                                         std::vector<ExpressionPtr> arguments, int position);
  // `names` belong to the last arguments, as in make_interval(1, days => 2).
  absl::StatusOr<ExpressionPtr> MakeNamedCall(absl::string_view name,
                                              std::vector<ExpressionPtr> arguments,
                                              const std::vector<std::string>& names, int position);
  // A unary operator has one argument. array[index] is the operator "[]".
  absl::StatusOr<ExpressionPtr> MakeOperator(absl::string_view name,
                                             std::vector<ExpressionPtr> arguments, int position);
  absl::StatusOr<ExpressionPtr> Cast(ExpressionPtr operand, const Type& to, CastContext context,
                                     int position);
  // Whether the cast exists in this context. It may still fail for particular values.
  static bool CanCast(const Type& from, const Type& to, CastContext context);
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

  // An aggregate with its arguments cast to its argument types. `aggregate` is null if no aggregate
  // has the name.
  struct AggregateCall {
    const Aggregate* aggregate = nullptr;
    std::vector<ExpressionPtr> arguments;
    Type result = {};  // Aggregate::result, with the definition of an enum or a record.
  };
  // With `distinct`, the arguments start with the values that DISTINCT compares.
  absl::StatusOr<AggregateCall> MakeAggregate(absl::string_view name,
                                              std::vector<ExpressionPtr> arguments, int position,
                                              bool distinct = false);

 private:
  // Updates a parameter reference with the type that another use may have determined in the
  // meantime.
  ExpressionPtr Decided(ExpressionPtr expression) const;
  absl::StatusOr<ExpressionPtr> CallOf(const Function* function,
                                       std::vector<ExpressionPtr> arguments, int position);
  // Casts all expressions to their common type.
  absl::StatusOr<Type> Unite(std::vector<ExpressionPtr*> expressions, absl::string_view of_what,
                             int position);

  ParameterTypes& parameters_;
  CheckBinder check_binder_;
  LiteralDates dates_;
};

bool IsAggregate(absl::string_view name);
// Whether the functions of this name have `returns_set`.
bool ReturnsSet(absl::string_view name);

// Builds a record of `type` from expressions that have the types of its fields.
ExpressionPtr MakeRecord(const Type& type, std::vector<ExpressionPtr> fields);
// Selects a field by its position in FieldsOf(record->type).
ExpressionPtr MakeFieldAt(ExpressionPtr record, size_t index);

// All built-in functions and aggregates, for pg_proc and the shell's completion.
const std::vector<Function>& AllFunctions();
const std::vector<Aggregate>& AllAggregates();

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTION_H_
