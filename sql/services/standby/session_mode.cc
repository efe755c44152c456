#include "sql/services/standby/session_mode.h"

#include <chrono>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/objects/client_write_id.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"

namespace sql::standby {

using runtime::Task;

namespace {

class SessionMode final : public SessionHooks {
 public:
  explicit SessionMode(SessionState* session)
      : session_(*session), catalogs_(session->database.catalogs()) {
    NoteLastKnown();
  }

  void NoteCatalog(const Catalog& catalog) override { Note(catalog); }
  void BeginRequest() override { NoteLastKnown(); }
  std::optional<Task<void>> BeforeRun() override {
    if (!session_.on_standby) return std::nullopt;
    return LookForPromotion();
  }
  absl::Status BeforeCommit(SqlTransaction* transaction) override;

 private:
  // Sets `on_standby`, unless the session has seen a later catalog.
  void Note(const Catalog& catalog) {
    if (session_.writes_on_standby || catalog.version() <= version_) return;
    version_ = catalog.version();
    session_.on_standby = catalog.is_standby();
  }
  void NoteLastKnown() {
    if (catalogs_.LastKnownVersion() > version_) Note(*catalogs_.LastKnown());
  }
  Task<void> LookForPromotion();

  SessionState& session_;
  VersionedCatalog& catalogs_;
  uint64_t version_ = 0;  // `on_standby` comes from the catalog with this version.
};

Task<void> SessionMode::LookForPromotion() {
  // Reads of the past go on while the newest catalog is out of reach.
  constexpr runtime::Duration kWaitMax = std::chrono::seconds(1);
  const absl::StatusOr<CatalogLease> newest =
      co_await runtime::WithTimeout(kWaitMax, catalogs_.NewestOrKept());
  if (newest.ok()) Note(*newest->catalog);
}

// A transaction that began before the cluster became a standby is not read-only. The node may not
// know of that change yet, so the commit checks the catalog at its timestamp too.
absl::Status SessionMode::BeforeCommit(SqlTransaction* transaction) {
  if (session_.writes_on_standby) return absl::OkStatus();
  transaction->Use(kClientWriteId);
  Note(*catalogs_.LastKnown());
  return session_.on_standby ? RefusedOnStandby("COMMIT") : absl::OkStatus();
}

}  // namespace

std::unique_ptr<SessionHooks> MakeSessionMode(SessionState* session) {
  return std::make_unique<SessionMode>(session);
}

}  // namespace sql::standby
