#include "sql/engine/session/owner_session.h"

#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/session/session.h"
#include "sql/engine/session/statement_jobs.h"

namespace sql {

using runtime::Task;

Task<absl::Status> OwnerSession::Run(Options options, const Table* table, Work work) {
  std::string user = OwnerNameOf(*options.catalog, *table);
  if (user.empty()) user = SessionOptions().user;
  SchemaJob login{.database = table->database, .statements = {}, .settings = {{"role", "none"}}};
  // The draft of a restore may be the only catalog that has the database and the owner.
  std::shared_ptr<const Catalog> catalog = options.catalog;
  if (!catalog->is_draft()) {
    CO_ASSIGN_OR_RETURN(catalog, co_await options.database->NewestCatalog());
  }
  CO_ASSIGN_OR_RETURN(
      const std::unique_ptr<Session> session,
      OpenJobSessionIn(catalog, options.database, options.job, std::move(user), std::move(login)));
  co_return co_await session->RunWork("", std::bind_front(RunIn, &options, &work));
}

Task<absl::Status> OwnerSession::RunIn(const Options* options, const Work* work, Frame* base) {
  SqlTransaction snapshot(&options->database->core().schema(),
                          {.read_only = true, .time = {.at = options->at}});
  snapshot.reader().AssumeCatalog(options->catalog);
  OwnerSession session;
  session.frame_ = std::make_shared<Frame>(base, nullptr, &snapshot);
  session.frame_->UseCatalog(options->catalog);
  co_return co_await (*work)(&session);
}

RowJobContext OwnerSession::context() const {
  return {.before = frame_->visible_catalog(),
          .after = frame_->visible_catalog(),
          .session = frame_,
          .memory = frame_->memory_limits()};
}

}  // namespace sql
