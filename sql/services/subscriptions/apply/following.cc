#include "sql/services/subscriptions/apply/following.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/transact.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

Task<absl::Status> TryFenced(const Following* following, const Following::Work* work, Frame* frame,
                             ResultSink* /*sink*/) {
  frame->transaction()->ExpectSeveral();
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  const Object* const now = frame->catalog().Find(following->subscription.id);
  if (following->subscription.id != kStandbyId &&
      (now == nullptr || now->owner != following->subscription.owner))
    co_return absl::UnavailableError("the subscription has changed");
  CO_RETURN_IF_ERROR(co_await (*work)(frame));
  // This locks the job's row, and so comes last.
  co_return co_await following->run->Fence(&frame->transaction()->underlying());
}

Task<absl::Status> TransactFenced(const Following* following, const Following::Work* work,
                                  Frame* base) {
  if (following->subscription.id == kStandbyId) {
    // No catalog makes this session read-only again.
    base->session().on_standby = false;
    base->session().writes_on_standby = true;
  }
  FirstValue unread;
  BlockStep step{.work = std::bind_front(TryFenced, following, work)};
  co_return co_await Transact(base, std::move(step), /*writes=*/true, &unread);
}

Task<absl::Status> TryClearPassingError(ObjectId id, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(Progress progress, co_await LockProgress(id, transaction));
  if (progress.error.empty() || !progress.error_may_pass) co_return absl::OkStatus();
  progress.error.clear();
  co_return PutProgress(id, progress, transaction);
}

}  // namespace

Task<absl::Status> Following::ClearPassingError() const {
  const txn::Gateway::Body clear = std::bind_front(TryClearPassingError, subscription.id);
  co_return (co_await database->core().gateway().Run(clear)).status();
}

Task<absl::StatusOr<std::unique_ptr<Session>>> Following::OpenSession() const {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await database->NewestCatalog());
  const Object* const home = catalog->FindDatabase(subscription.database);
  if (home == nullptr) co_return absl::UnavailableError("the subscription has changed");
  // It takes no stored defaults, which are meant for clients.
  SessionOptions options{.user = owner,
                         .database = home->name,
                         .application_name = absl::StrCat("job ", run->id()),
                         .settings = {{"session_replication_role", "replica"},
                                      {"search_path", ""},
                                      {"row_security", "off"}},
                         .database_id = subscription.database};
  auto session = std::make_unique<Session>(database, std::move(options));
  CO_RETURN_IF_ERROR(session->opened());
  co_return session;
}

Task<absl::Status> Following::Commit(Session* session, Work work) const {
  const absl::Status status = co_await session->RunWork(
      "subscription " + subscription.name, std::bind_front(TransactFenced, this, &work));
  session->TakeNotices();
  co_return status;
}

}  // namespace sql::subscriptions
