// Derives the collation of an expression from its operands (PostgreSQL's manual, section 24.2).
//
// The type of an expression has its collation. An operand of another order is converted by a call,
// so that the planner never takes one order for another. A function that compares or converts
// strings gets a record of its own for each collation, with that collation in its signature.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_COLLATIONS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_COLLATIONS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/expression/function.h"

namespace sql {

// While one exists, its thread binds the expressions of indexes and partition keys. Stored keys
// depend on their results, so these rules are a part of the format: a text that comes from a name
// has the database's collation, and documents, records, width_bucket() and citext's functions
// compare bytes. A query that binds otherwise does not match the index. Keep none across a wait.
class BindingStoredKeys {
 public:
  BindingStoredKeys();
  ~BindingStoredKeys();
  BindingStoredKeys(const BindingStoredKeys&) = delete;
  BindingStoredKeys& operator=(const BindingStoredKeys&) = delete;

 private:
  const bool outer_;
};

// Fails with 42804 unless the type is collatable.
absl::Status CheckCollatable(const Type& type, int position = -1);
// Builds `operand COLLATE collation`. `catalog` may be null.
absl::StatusOr<ExpressionPtr> Collated(const Catalog* catalog, ExpressionPtr operand,
                                       CollationPtr collation, int position);
// Returns the operand with this collation in its type.
ExpressionPtr Recollated(ExpressionPtr operand, CollationPtr collation);

// Returns the record of a built-in function for strings of this collation. It is the same record
// for the same arguments, so calls can be compared by address.
const Function* FunctionUnder(const Function* plain, CollationPtr collation);

// Gives the database's collation to a string that has none, or to the strings inside a document or
// a record, so that it can be sorted.
ExpressionPtr InDefaultOrder(const Catalog& catalog, ExpressionPtr key);

// Fails with 42P21 if COLLATE names two. Two others give Collation::Undetermined().
absl::StatusOr<CollationPtr> CommonCollation(absl::Span<const ExpressionPtr> operands);
// Returns the record to call with these arguments, converts them to their common collation if the
// function needs it, and gives that to `result`. `catalog` may be null.
absl::StatusOr<const Function*> ApplyCollation(const Catalog* catalog, const Function* function,
                                               std::vector<ExpressionPtr>* arguments, Type* result);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_COLLATIONS_H_
