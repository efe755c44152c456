// Prepared statements and portals: the named objects of a session, whether the extended protocol or
// SQL (PREPARE, DECLARE) made them. The session owns them and uses them on its loop.
#ifndef SQL_SESSION_PORTAL_H_
#define SQL_SESSION_PORTAL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/session/query_run.h"
#include "sql/session/row_queue.h"
#include "sql/session/session.h"
#include "sql/session/statement_cache.h"

namespace sql {

class PortalReader;  // Defined in portal_reader.h.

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

  static BoundStatement Of(ParsedStatementPtr parsed);
  BoundStatement Within(const syntax::Statement& inner) const;
  // Whether the statement is SELECT, INSERT, UPDATE or DELETE.
  bool IsQuery() const;
  // Whether the statement is a SELECT that locks no rows and writes no large object.
  bool IsPlainRead() const;
  // The plan takes the parameter types and returns the columns of `described`, whatever has
  // happened to the schema since. Where no such plan exists, this fails.
  absl::StatusOr<PlannedPtr> Plan(const std::shared_ptr<const Catalog>& catalog, TableSizes* sizes,
                                  Isolation isolation) const;
};

// Fails with 0A000 unless `columns` have the names and types in `described`.
absl::Status CheckResultType(const StatementDescription& described,
                             const std::vector<OutputColumn>& columns);

struct PreparedStatement {
  BoundStatement bound;  // The statement and its description, without parameter values.
  std::string text;
  int64_t prepared_at = 0;  // When the statement was prepared, as a timestamptz.
  bool from_sql = false;
  int64_t uses = 0;
  // The last catalog for which the description was found valid.
  std::weak_ptr<const Catalog> checked_with = {};
};
using PreparedStatements = std::map<std::string, std::shared_ptr<PreparedStatement>, std::less<>>;

// A bound statement of the extended protocol, or a cursor.
struct Portal {
  enum class State : uint8_t {
    kNew,
    kOpen,    // Its rows are in `read`, followed by those of `reader`.
    kAtEnd,   // All rows were fetched.
    kClosed,  // It cannot run again: it has failed, or it was a command without rows.
  };

  std::shared_ptr<const PreparedStatement> statement;
  BoundStatement bound = {};
  int64_t created_at = 0;  // The creation time, as a timestamptz.
  uint64_t savepoint = 0;  // TransactionBlock::last_savepoint() at creation.
  bool hold = false;       // The cursor was declared WITH HOLD.
  bool scroll = false;     // The cursor was declared SCROLL. `read` keeps all of its rows.
  bool committed = false;  // The cursor has outlived its transaction.

  State state = State::kNew;
  // Null until the portal starts, or until the transaction writes something that it must not see.
  std::shared_ptr<PortalReader> reader = {};
  bool has_more = false;  // `reader` has started, and has not reached the end.
  RowQueue read = {};
  int64_t position = 0;             // Rows count from 1. It may be just before or just after them.
  std::optional<Row> current = {};  // The row that FETCH 0 returns.
  std::string tag = {};             // The command tag of INSERT, UPDATE and DELETE.
};
using Portals = std::map<std::string, Portal, std::less<>>;

}  // namespace sql

#endif  // SQL_SESSION_PORTAL_H_
