// Resolved syntax trees: the form in which the catalog keeps a query or an expression.
//
// A resolved tree has the shape that the user wrote, so it can be printed. The binder makes it
// (sql/engine/plan/definitions/definition_binder.h), and binds it again without looking up a name
// of the catalog or reading a setting. It differs from a parsed tree as follows.
//
//   Literal      Is a TypedValue. A Literal remains only as a key of ORDER BY, GROUP BY or
//                DISTINCT ON, where it is the position of an output, from 1.
//   ColumnName   Is a ColumnKey. Its `column` is the id in a relation of the catalog
//                (ColumnNumberOf() in sql/engine/catalog/objects/table.h), the field's id in the
//                result of a function, and otherwise the position from 1. A join owns only the
//                columns that USING has to compute.
//                The name of a routine's parameter is a Parameter.
//   FunctionCall Has the id of a user's routine, and otherwise the schema of the function.
//   Operator     Has the id of a user's operator. So do IN, NULLIF and the like (OperatorIds).
//   Star         Is expanded, or is the ColumnKey of a whole row. So is `(row).*`.
//   Cast         Is added for each implicit conversion of an operand or an argument, so a name and
//                the types of the arguments select exactly one function. A cast that changes
//                nothing is left out.
//   SelectItem   Always has an alias.
//
// The expressions of a table or a domain read its columns as range kOwnRange.
#ifndef SQL_ENGINE_SYNTAX_TREES_RESOLVED_H_
#define SQL_ENGINE_SYNTAX_TREES_RESOLVED_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

inline constexpr uint32_t kOwnRange = 1;
// In ROWS FROM, the ColumnKey::column of each function starts this much above that of the last.
inline constexpr uint32_t kColumnsPerFunction = 1 << 16;

// An INSERT, UPDATE or DELETE in the body of a routine. It names its table's columns by id.
struct ResolvedChange {
  enum class Kind : uint8_t { kInsert, kUpdate, kDelete };
  enum class Conflict : uint8_t { kNone, kDoNothing, kDoUpdate };

  Kind kind = Kind::kInsert;
  // It has WITH, WHERE, and RETURNING as its items. Its FROM starts with the table, and goes on
  // with the statement's FROM or USING, or with `excluded`.
  Select clauses = {};
  // The SET of UPDATE or of DO UPDATE.
  std::vector<uint32_t> assigned = {};
  Expressions values = {};

  // Only INSERT has the rest.
  std::vector<uint32_t> columns = {};
  std::unique_ptr<Select> source = {};
  Insert::Overriding overriding = Insert::Overriding::kNone;
  Conflict conflict = Conflict::kNone;
  std::vector<uint32_t> key_columns = {};
  Expressions key_expressions = {};
  ExpressionPtr key_predicate = {};
  std::string constraint = {};

  const TableName& table() const { return std::get<TableName>(clauses.from[0]->node); }
};

// A query, an expression or a change. Exactly one member is set.
struct Tree {
  ExpressionPtr expression = {};
  std::unique_ptr<Select> query = {};
  std::unique_ptr<ResolvedChange> change = {};
};

// Walk() shows it each node after the node's children. It may change or replace the node.
class TreeVisitor {
 public:
  virtual ~TreeVisitor() = default;
  virtual void Visit(ExpressionPtr* /*expression*/) {}
  virtual void Visit(FromItem* /*item*/) {}
  virtual void Visit(Select* /*query*/) {}
  virtual void Visit(TypeName* /*type*/) {}
  virtual void VisitOperators(OperatorIds* /*operators*/) {}
};
void Walk(Tree* tree, TreeVisitor* visitor);

// Hides from the tree all operators and casts of users, apart from those that it uses already.
void MarkAsStored(Tree* tree, std::vector<uint64_t> uses);
// The same for an expression that was parsed from the text of `original`, which is marked already.
void MarkAsCopy(Tree* copy, Tree* original);

// Encodes the types and values in a tree, which takes the catalog.
class LeafCoding {
 public:
  virtual ~LeafCoding() = default;
  virtual std::string Encode(const Type& type) const = 0;
  virtual std::string Encode(const Type& type, const Datum& value) const = 0;
  virtual absl::StatusOr<Type> DecodeType(absl::string_view bytes) const = 0;
  virtual absl::StatusOr<Datum> DecodeValue(const Type& type, absl::string_view bytes) const = 0;
};

// The format is stable (docs/formats.md, "Definitions"). It omits positions. `tree` is unchanged.
std::string EncodeTree(Tree* tree, const LeafCoding& leaves);
// Fails with DATA_LOSS on malformed input.
absl::StatusOr<Tree> DecodeTree(absl::string_view bytes, const LeafCoding& leaves);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_RESOLVED_H_
