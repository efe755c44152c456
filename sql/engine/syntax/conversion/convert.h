// Shared declarations for converting PostgreSQL's parse tree to our syntax tree. A null argument
// means that the clause was omitted, and gives a null or empty result. Syntax that our tree cannot
// represent fails with 0A000.
//
// Read convert_statement.cc first, then convert_query.cc and convert_expression.cc.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_H_

#include <pg_query/pg_query.pb-c.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

using PgNodes = absl::Span<PgQuery__Node* const>;
// Wraps a repeated protobuf-c field, which is a count and an array.
inline PgNodes List(size_t count, PgQuery__Node** nodes) { return {nodes, count}; }

// The state of the conversion of one statement.
class Conversion {
 public:
  // `start` is the statement's offset in the parsed text, and `bytes` is its length.
  Conversion(int start, size_t bytes) : start_(start), nodes_max_(16 * bytes + 1000) {}

  // A node's position in the text of the statement.
  int At(int32_t location) const { return location < 0 ? -1 : std::max(0, location - start_); }

  // Counts an expression against a limit. Some are converted several times, such as the operand of
  // BETWEEN and a named window.
  absl::Status CountExpression();

  absl::Status SeeParameter(int32_t number, int position);
  int parameters() const { return parameters_; }

  // Records a use of the innermost WITH query of this name, if there is one.
  void SeeTable(const std::string& name);

  // The WITH queries that are in scope, innermost last.
  struct VisibleQuery {
    CommonTable* table = nullptr;
    bool complete = false;  // False within its own definition.
    bool used = false;
  };
  std::vector<VisibleQuery> with = {};
  // Ends the scope of the WITH queries that were added during its life.
  class WithScope {
   public:
    explicit WithScope(Conversion* conversion) : with_(conversion->with), outer_(with_.size()) {}
    ~WithScope() { with_.resize(outer_); }
    WithScope(const WithScope&) = delete;
    WithScope& operator=(const WithScope&) = delete;

   private:
    std::vector<VisibleQuery>& with_;
    const size_t outer_;
  };

  // How deeply BETWEEN nests in the expressions that were converted since this was reset.
  int between_depth = 0;
  // The WINDOW clause of the query that is being converted.
  PgNodes windows = {};
  // Collected for Statement::names_with_database.
  std::vector<Name> names_with_database = {};
  std::optional<CurrentOf> current_of = {};  // Likewise.
  // Null outside the body of a routine.
  VariableFinder find_variable = nullptr;
  LiteralEditor edit_literal = nullptr;
  std::map<Name, VariableUse> variables = {};  // What it has found.

 private:
  const int start_;
  const size_t nodes_max_;
  size_t nodes_ = 0;
  int parameters_ = 0;
};

// --- Expressions ---
absl::StatusOr<ExpressionPtr> ToExpression(const PgQuery__Node* node, Conversion* conversion);
absl::StatusOr<Expressions> ToExpressions(PgNodes nodes, Conversion* conversion);
absl::StatusOr<ExpressionPtr> ToFunctionCall(const PgQuery__FuncCall& call, Conversion* conversion);
absl::StatusOr<ExpressionPtr> ToXmlCall(const PgQuery__XmlExpr& written, Conversion* conversion);
absl::StatusOr<ExpressionPtr> ToXmlCall(const PgQuery__XmlSerialize& written,
                                        Conversion* conversion);
absl::StatusOr<TypeName> ToTypeName(const PgQuery__TypeName& type, Conversion* conversion);
absl::StatusOr<std::vector<OrderBy>> ToOrderBy(PgNodes nodes, Conversion* conversion);
std::optional<bool> NullsFirst(PgQuery__SortByNulls nulls);
template <typename T>
ExpressionPtr MakeExpression(T node, int position) {
  return std::make_unique<Expression>(Expression::Node(std::move(node)), position);
}

// --- Queries ---
absl::StatusOr<std::unique_ptr<Select>> ToSelect(const PgQuery__SelectStmt& select,
                                                 Conversion* conversion);
// Fails with 0A000 unless `node` is a SELECT or VALUES. `where` names the context for the error.
absl::StatusOr<std::unique_ptr<Select>> ToSelect(const PgQuery__Node* node, absl::string_view where,
                                                 Conversion* conversion);
absl::StatusOr<std::vector<CommonTable>> ToCommonTables(const PgQuery__WithClause* with,
                                                        Conversion* conversion);
absl::StatusOr<std::vector<FromItemPtr>> ToFrom(PgNodes nodes, Conversion* conversion);
absl::StatusOr<std::vector<SelectItem>> ToSelectItems(PgNodes nodes, Conversion* conversion);
TableName ToTableName(const PgQuery__RangeVar& table, Conversion* conversion);

// --- Statements ---
// Builds a nested statement, which shares the text of the enclosing statement.
std::unique_ptr<Statement> MakeInner(Statement::Node node, absl::string_view text,
                                     const Conversion& conversion);
absl::StatusOr<Statement::Node> ToStatement(const PgQuery__Node* node, absl::string_view text,
                                            Conversion* conversion);
absl::StatusOr<Insert> ToInsert(const PgQuery__InsertStmt& insert, Conversion* conversion);
absl::StatusOr<Update> ToUpdate(const PgQuery__UpdateStmt& update, Conversion* conversion);
absl::StatusOr<Delete> ToDelete(const PgQuery__DeleteStmt& remove, Conversion* conversion);
absl::StatusOr<Merge> ToMerge(const PgQuery__MergeStmt& written, Conversion* conversion);
absl::StatusOr<Copy> ToCopy(const PgQuery__CopyStmt& copy, absl::string_view text,
                            Conversion* conversion);
// Converts a schema change. Passes any other statement on to ToUtility().
absl::StatusOr<Statement::Node> ToSchemaChange(const PgQuery__Node& node, absl::string_view text,
                                               Conversion* conversion);
// Returns the part of a query that holds its INTO clause, if it has one.
PgQuery__SelectStmt* LeftmostSelect(PgQuery__SelectStmt* select);
absl::StatusOr<TransactionControl> ToTransactionControl(const PgQuery__TransactionStmt& control,
                                                        Conversion* conversion);
absl::StatusOr<Set> ToSet(const PgQuery__VariableSetStmt& set, Conversion* conversion);
absl::StatusOr<DeclareCursor> ToDeclareCursor(const PgQuery__DeclareCursorStmt& declare,
                                              absl::string_view text, Conversion* conversion);
absl::StatusOr<Fetch> ToFetch(const PgQuery__FetchStmt& fetch);
absl::StatusOr<Statement::Node> ToRoleStatement(const PgQuery__Node& statement,
                                                Conversion* conversion);
// Returns the kind of object of DROP, COMMENT, RENAME, SET SCHEMA and OWNER TO, and of the other
// statements on routines, operators, casts and text search.
PgQuery__ObjectType ObjectTypeOf(const PgQuery__Node& node);
// These two are for all statements about a dictionary or a configuration of text search.
bool ConcernsTextSearch(const PgQuery__Node& node);
absl::StatusOr<Statement::Node> ToSearchStatement(const PgQuery__Node& node,
                                                  Conversion* conversion);
// Whether the statement is CREATE, ALTER, DROP or COMMENT ON for extended statistics.
bool ConcernsStatistics(const PgQuery__Node& node);
// Converts such a statement, VACUUM, ANALYZE, REINDEX or CLUSTER.
absl::StatusOr<Maintenance> ToMaintenance(const PgQuery__Node& node, Conversion* conversion);
// Converts COMMENT, LOCK, VACUUM and the like. Refuses any other statement with 0A000.
absl::StatusOr<Statement::Node> ToUtility(const PgQuery__Node& node, absl::string_view text,
                                          Conversion* conversion);

// --- Names and options ---
std::vector<std::string> ToStrings(PgNodes nodes);
Name ToName(const PgQuery__RangeVar& table, Conversion* conversion);
// Builds a relation name from its parts. Fails with 42601 if there are more than three.
absl::StatusOr<Name> ToRelationName(Name parts, Conversion* conversion);
// Fails with 42601 if the value is not a Boolean.
absl::StatusOr<bool> BooleanOption(const PgQuery__DefElem& option, Conversion* conversion);
// Each accepts an empty name, and the name of the only one that exists.
absl::Status CheckTablespace(absl::string_view name, int position = -1);
absl::Status CheckTableMethod(absl::string_view name, int position = -1);
// Fails with 42601 if an option is given twice.
absl::Status RefuseRepeatedOptions(PgNodes options, Conversion* conversion);
// Returns the value of an option (WITH (fillfactor = 100), FORMAT csv) as text, or "true" if it has
// no value. Fails with 42601 unless it is a single value.
absl::StatusOr<std::string> OptionValue(const PgQuery__DefElem& option, Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_H_
