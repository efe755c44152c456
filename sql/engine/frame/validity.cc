#include "sql/engine/frame/validity.h"

#include <optional>

#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/plan/rewrites.h"

namespace sql {
namespace {

bool MayHaveStamp(const Frame& frame) {
  const SqlTransaction* const transaction =
      frame.transaction() != nullptr ? frame.transaction() : frame.block().transaction();
  return !frame.acts_as_owner() && !frame.is_restricted() && frame.trigger_depth() == 0 &&
         !frame.session().is_guest && !frame.has_names_of_author() &&
         (transaction == nullptr ||
          (!transaction->read_time().is_past() && !transaction->may_change_schema()));
}

}  // namespace

uint64_t Validity::StampOf(const Frame& frame) const {
  SessionState& session = frame.session();
  const bool is_unchanged = frame.stored_catalog() == catalog_ &&
                            session.settings.AreUntouchedSince(settings_) &&
                            session.database.sizes().version() == sizes_version_ &&
                            session.scope.temporary_schema() == temporary_schema_;
  return is_unchanged && MayHaveStamp(frame) ? stamp_ : 0;
}

uint64_t Validity::StampOfNextQuery(const Frame& frame) const {
  if (frame.transaction() != nullptr || frame.block().failed() || StampOf(frame) == 0) return 0;
  const std::optional<CatalogLease> newest = frame.session().database.catalogs().Leased();
  return newest && newest->catalog == catalog_ ? stamp_ : 0;
}

uint64_t Validity::Renew(const Frame& frame) {
  const std::shared_ptr<const Catalog>& catalog = frame.stored_catalog();
  SessionState& session = frame.session();
  if (!MayHaveStamp(frame) || catalog->is_draft() || catalog->snapshot_rights() != nullptr ||
      session.ReadOptions().time.is_past() || !DisabledRewrites(&frame).empty() ||
      ServesPostgresFdw(&frame)) {
    return 0;
  }
  catalog_ = catalog;
  settings_ = session.settings.Save();
  temporary_schema_ = session.scope.temporary_schema();
  sizes_version_ = session.database.sizes().version();
  stamp_ = session.database.statements().StampFor(frame.visible_catalog(), sizes_version_,
                                                  session.settings.effects().row_security);
  return stamp_;
}

}  // namespace sql
