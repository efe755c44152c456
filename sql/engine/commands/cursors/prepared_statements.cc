#include "sql/engine/commands/cursors/prepared_statements.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// EXECUTE and FETCH return the columns of another object, which may be replaced at any time.
bool BorrowsColumns(const syntax::Statement& statement) {
  return std::holds_alternative<syntax::Execute>(statement.node) ||
         std::holds_alternative<syntax::Fetch>(statement.node);
}

}  // namespace

Task<absl::StatusOr<PreparedPtr>> MakePrepared(Frame* frame, BoundStatement bound,
                                               std::string text) {
  auto statement = std::make_shared<PreparedStatement>();
  StatementDescription description;
  if (bound.parsed != nullptr) {
    CO_ASSIGN_OR_RETURN(description, co_await DescribeStatement(frame, &bound));
    if (bound.IsQuery()) {
      statement->checked_with = frame->visible_catalog();
      statement->stamp = frame->session().validity.StampOf(*frame);
    }
    // CREATE TABLE AS binds its query again when it runs, and must not infer other types then.
    if (std::holds_alternative<syntax::SchemaChange>(bound.statement->node)) {
      bound.types = description.parameters;
    }
  }
  bound.described = std::make_shared<const StatementDescription>(std::move(description));
  bound.nested = false;
  statement->bound = std::move(bound);
  statement->text = std::move(text);
  statement->prepared_at = frame->statement_start();
  co_return statement;
}

Task<absl::Status> RevalidatePrepared(Frame* frame, PreparedPtr statement) {
  SessionState& session = frame->session();
  BoundStatement& bound = statement->bound;
  if (bound.parsed == nullptr) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckAccepted(session.block, *bound.statement));
  if (BorrowsColumns(*bound.statement)) {
    CO_ASSIGN_OR_RETURN(StatementDescription description,
                        co_await DescribeStatement(frame, &bound));
    bound.described = std::make_shared<const StatementDescription>(std::move(description));
  }
  // A past catalog costs a read, so the columns of a read of the past are checked when it runs.
  const bool checks_columns = bound.IsQuery() && !session.ReadOptions().time.is_past();
  const bool has_defined_types = HasDefinedType(bound.described->parameters);
  if (!checks_columns && !has_defined_types) co_return absl::OkStatus();
  ++session.database.statements().counts().checks;
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame, &bound));
  const std::shared_ptr<const Catalog>& catalog = frame->visible_catalog();
  const uint64_t stamp = session.validity.StampOf(*frame);
  if (statement->checked_with.lock() == catalog) {
    statement->stamp = stamp;
    co_return absl::OkStatus();
  }
  if (bound.IsQuery()) {
    CO_RETURN_IF_ERROR(bound
                           .Plan(catalog, &session.database.sizes(), Served(session.isolation()),
                                 SessionForTypes(frame))
                           .status());
  }
  if (has_defined_types) {
    bound.described = std::make_shared<const StatementDescription>(
        StatementDescription{.parameters = PresentTypes(*catalog, bound.described->parameters),
                             .columns = bound.described->columns});
  }
  statement->checked_with = catalog;
  statement->stamp = stamp;
  co_return absl::OkStatus();
}

bool IsStillValid(const Frame& frame, const PreparedStatement& statement) {
  const BoundStatement& bound = statement.bound;
  if (bound.parsed == nullptr) return true;
  if (frame.block().failed() || BorrowsColumns(*bound.statement)) return false;
  if (!bound.IsQuery() && !HasDefinedType(bound.described->parameters)) return true;
  return statement.stamp != 0 &&
         statement.stamp == frame.session().validity.StampOfNextQuery(frame);
}

const PreparedStatements::ByName::value_type* PreparedStatements::FindEntry(
    absl::string_view name) const {
  return recent_.Find(&statements_, name, absl::Hash<absl::string_view>()(name));
}

const PreparedStatement* PreparedStatements::Peek(absl::string_view name) const {
  const auto* const found = FindEntry(name);
  return found != nullptr ? found->second.get() : nullptr;
}

void PreparedStatements::Close(const std::string& name) {
  recent_.Forget(absl::Hash<absl::string_view>()(name));
  statements_.erase(name);
}

absl::StatusOr<PreparedPtr> PreparedStatements::Find(absl::string_view name) const {
  if (const auto* const found = FindEntry(name)) return found->second;
  if (name.empty()) {
    return SqlError(sqlstate::kInvalidStatementName, "unnamed prepared statement does not exist");
  }
  return SqlError(sqlstate::kInvalidStatementName,
                  absl::StrCat("prepared statement \"", name, "\" does not exist"));
}

absl::Status PreparedStatements::CheckNameFree(absl::string_view name) const {
  if (!statements_.contains(name)) return absl::OkStatus();
  return SqlError(sqlstate::kDuplicatePreparedStatement,
                  absl::StrCat("prepared statement \"", name, "\" already exists"));
}

absl::Status PreparedStatements::Count(const Frame& frame, PreparedStatement* statement) {
  if (memory_ == nullptr) {
    MemoryLimits limits = frame.memory_limits();
    limits.step_bytes = 16 << 20;
    memory_ = std::make_shared<MemoryBudget>(limits);
  }
  // This estimates the copies of the text, the syntax tree and the plan.
  const size_t bytes = 6 * statement->text.size() + (4 << 10);
  RETURN_IF_ERROR(memory_->Take(bytes));
  statement->memory = std::shared_ptr<const void>(
      nullptr, [memory = memory_, bytes](const void*) { memory->Give(bytes); });
  return absl::OkStatus();
}

Task<absl::Status> PreparedStatements::Prepare(Frame* frame, std::string name, std::string text,
                                               const ClientText* read, std::vector<Type> types) {
  const ParsedText* const parsed = read->parsed.get();
  if (parsed->size() > 1) {
    co_return SqlError(sqlstate::kSyntaxError,
                       "cannot insert multiple commands into a prepared statement");
  }
  BoundStatement bound;
  if (!parsed->empty()) {
    bound = BoundStatement::Of(parsed->front(), read->written);
    bound.types = std::move(types);
    CO_RETURN_IF_ERROR(CheckAccepted(frame->block(), *bound.statement));
  }
  CO_ASSIGN_OR_RETURN(PreparedPtr statement,
                      co_await MakePrepared(frame, std::move(bound), std::move(text)));
  Add(name, std::move(statement));
  co_return absl::OkStatus();
}

}  // namespace sql
