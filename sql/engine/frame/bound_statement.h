// BoundStatement: a parsed statement that is ready to run.
#ifndef SQL_ENGINE_FRAME_BOUND_STATEMENT_H_
#define SQL_ENGINE_FRAME_BOUND_STATEMENT_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/frame/shared/statement_cache.h"

namespace sql {

// The row under a cursor, as WHERE CURRENT OF needs it.
struct CursorRow {
  std::string cursor;
  absl::Status status = {};               // Why the cursor is on no row.
  std::multimap<TableId, Row> keys = {};  // The identifying columns for each table of its FROM.
  std::set<TableId> unions = {};          // The tables that it reads with their descendants.
};

// A statement with the types and values of its parameters.
struct BoundStatement {
  ParsedStatementPtr parsed;  // Null if the text held no statement.
  // The statement of `parsed`, or one nested in it, such as the query of EXPLAIN.
  const syntax::Statement* statement = nullptr;
  std::vector<Type> types = {};  // The parameter types that the client declared.
  Row parameters = {};
  // The description sent to the client at prepare time. Null for an unprepared statement.
  StatementDescriptionPtr described = {};
  bool nested = false;  // `described` has the columns of an enclosing statement.
  // Unless it is 0, a query that changes nothing may stop after this many rows.
  size_t rows_max = 0;
  bool of_cursor = false;  // It is planned by PlanCursor().
  // For Statement::current_of. A replay uses this row, wherever the cursor has moved since.
  std::shared_ptr<const CursorRow> cursor_row = {};
  std::shared_ptr<WrittenText> written = {};  // The client's text, if `parsed` is its template.

  static BoundStatement Of(ParsedStatementPtr parsed, std::shared_ptr<WrittenText> written = {});
  // Returns the statement as the client wrote it.
  absl::string_view Text() const;
  BoundStatement Within(const syntax::Statement& inner) const;
  // Whether the statement is SELECT, INSERT, UPDATE or DELETE.
  bool IsQuery() const;
  // Whether the statement is a SELECT without a locking clause. Only its plan says if it writes.
  bool IsPlainSelect() const;
  // Whether its text shows that it changes or locks rows.
  bool IsWrite() const;
  // The plan takes the parameter types and returns the columns of `described`, whatever has
  // happened to the schema since. Where no such plan exists, this fails. `session` helps estimates.
  // For a template, `values` receives the parameters with which the plan must run.
  absl::StatusOr<PlannedPtr> Plan(const std::shared_ptr<const Catalog>& catalog, TableSizes* sizes,
                                  Isolation isolation, const SessionFacts* session = nullptr,
                                  Row* values = nullptr) const;
  // Like Plan(), but returns only a plan that was checked under `stamp` (validity.h), or else null.
  // Without `session`, the plan only describes the statement.
  PlannedPtr CheckedPlan(uint64_t stamp, Isolation isolation, const SessionFacts* session,
                         Row* values) const;
  // Fails with 0A000 if the statement was described with other names or types than `columns`.
  absl::Status CheckColumns(const std::vector<OutputColumn>& columns) const;
};

// Copies the statement into recycled memory.
std::shared_ptr<BoundStatement> SharedCopyOf(const BoundStatement& statement);

// Whether any of the types has a definition, which ALTER may change.
bool HasDefinedType(const std::vector<Type>& types);
// Returns the types with their definitions in `catalog`.
std::vector<Type> PresentTypes(const Catalog& catalog, std::vector<Type> types);

// Returns the session for a plan that only describes its statement. It is null unless the session
// affects the statement's types, as that of postgres_fdw does for ctid.
const SessionFacts* SessionForTypes(const SessionFacts* session);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_BOUND_STATEMENT_H_
