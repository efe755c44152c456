// The session's temporary objects: ON COMMIT and DISCARD.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/identifier.h"
#include "sql/session/session_core.h"
#include "sql/syntax/parse.h"

namespace sql {

using runtime::Task;

namespace {

// Returns the statements that carry out the ON COMMIT clauses of the session's tables.
std::string OnCommitStatements(const Catalog& catalog) {
  std::vector<std::string> deletions;
  std::vector<std::string> dropped;
  for (const auto* table : catalog.database_objects()) {
    if (table->on_commit == Table::OnCommit::kPreserveRows ||
        table->schema != catalog.scope().temporary_schema) {
      continue;
    }
    const std::string name = "pg_temp." + QuoteIdentifier(table->name);
    if (table->on_commit == Table::OnCommit::kDrop) {
      dropped.push_back(name);
    } else {
      deletions.push_back(absl::StrCat("d", deletions.size(), " AS (DELETE FROM ", name, ")"));
    }
  }
  std::string text;
  if (!dropped.empty())
    text = absl::StrCat("DROP TABLE ", absl::StrJoin(dropped, ", "), " CASCADE;");
  // One statement empties all tables, so their foreign keys impose no order.
  if (!deletions.empty())
    absl::StrAppend(&text, "WITH ", absl::StrJoin(deletions, ", "), " SELECT 1");
  return text;
}

}  // namespace

std::string Session::Core::TemporarySchema() {
  if (scope_.temporary_schema().empty()) {
    scope_.set_temporary_schema(database_.temporary_schemas().Acquire());
  }
  return scope_.temporary_schema();
}

Task<absl::Status> Session::Core::RunSilently(std::string text, SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(std::vector<syntax::Statement> statements, syntax::Parse(text));
  const std::shared_ptr<const ParsedText> parsed = MakeParsedText(std::move(statements));
  const size_t notices = notices_.size();
  transaction->ExpectSeveral();
  CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
  HeldResults unread(nullptr, SIZE_MAX);
  for (const ParsedStatementPtr& statement : *parsed) {
    const BoundStatement bound = BoundStatement::Of(statement);
    CO_RETURN_IF_ERROR(co_await (bound.IsQuery() ? RunQuery(&bound, transaction, &unread)
                                                 : RunSchemaChange(&bound, transaction, &unread)));
  }
  notices_.resize(std::min(notices, notices_.size()));
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::RunOnCommitActions(SqlTransaction* transaction) {
  if (transaction->is_snapshot() || !transaction->begun()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  std::string text = OnCommitStatements(catalog());
  if (text.empty()) co_return absl::OkStatus();
  transaction->RefuseWrites(false);
  if (transaction->read_only()) co_return absl::OkStatus();
  co_return co_await RunSilently(std::move(text), transaction);
}

Task<absl::Status> Session::Core::Discard(const syntax::Discard* discard, ResultSink* sink) {
  using Kind = syntax::Discard::Kind;
  // DISCARD ALL frees the prepared statement that holds `discard`.
  const auto [kind, tag] = *discard;
  if (kind == Kind::kSequences) {
    calls_.ForgetSequences();
    if (block_.begun()) block_.log().Drop("it ran DISCARD SEQUENCES");
  }
  if (kind == Kind::kAll) CO_RETURN_IF_ERROR(DiscardAll());
  if ((kind == Kind::kAll || kind == Kind::kTemp) && !scope_.temporary_schema().empty()) {
    const auto work = [this](const BoundStatement*, SqlTransaction* transaction, ResultSink*) {
      return RunSilently("DROP SCHEMA IF EXISTS pg_temp CASCADE", transaction);
    };
    BlockStep step{.work = work};
    CO_RETURN_IF_ERROR(co_await Transact(std::move(step), /*writes=*/true, sink));
  }
  co_return co_await sink->Complete(tag);
}

}  // namespace sql
