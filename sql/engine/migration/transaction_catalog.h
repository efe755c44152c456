// TransactionCatalog: the catalog as one read-write transaction sees it, which is the newest
// committed version with the transaction's own changes on top.
//
// It records the revision of each object that the transaction uses. The transaction can commit only
// at a timestamp at which these revisions are in force (SC-VERSIONED). Other changes do not affect
// it.
//
// Errors:      ABORTED if another transaction has changed a used object, has taken the name of an
//              edited object, or has changed an object that depends on an edited one or has a
//              name that UseNames() has listed.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_MIGRATION_TRANSACTION_CATALOG_H_
#define SQL_ENGINE_MIGRATION_TRANSACTION_CATALOG_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/leases/change_announcer.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/exec/transaction_part.h"
#include "txn/gateway/transaction.h"

namespace sql {

class TransactionCatalog : public TransactionPart, public txn::Premise {
 public:
  explicit TransactionCatalog(VersionedCatalog* catalogs) : catalogs_(*catalogs) {}
  ~TransactionCatalog() override;
  TransactionCatalog(const TransactionCatalog&) = delete;
  TransactionCatalog& operator=(const TransactionCatalog&) = delete;

  // Moves to the newest committed version. The accessors below return null before the first call.
  runtime::Task<absl::Status> Refresh();
  // The same, with a version that the caller has obtained.
  absl::Status Advance(std::shared_ptr<const Catalog> newest);
  // Like these two, for a transaction that may give way; `newest` may be null. It gives way if a
  // used object has changed, and from then on has the version of its snapshot (TX-GIVE-WAY).
  runtime::Task<absl::Status> RefreshForReader(txn::Transaction* reader,
                                               std::shared_ptr<const Catalog> newest);
  // Returns ABORTED if a used object has changed by `t`. Under the lease it sends no message.
  runtime::Task<absl::Status> CheckAt(runtime::Timestamp t) final;
  // Unless the committed catalog holds the roles and comments, reads them anew and adds them. Call
  // it before they are read or edited.
  runtime::Task<absl::Status> LoadLegacyRows();
  const std::shared_ptr<const Catalog>& committed() const { return committed_; }
  const std::shared_ptr<const Catalog>& current() const {
    return edited_ != nullptr ? edited_ : committed_;
  }

  // --- Used objects ---

  struct Usage {
    TableId id;
    std::optional<uint64_t> revision = {};  // Nullopt for an object that this transaction created.
    uint64_t build_claim = 0;  // The claim that another transaction has on the table, or 0.
    bool written = false;      // The transaction has written keys that start with this id.
    bool read = false;         // It has read such keys, and may hold their locks.
    bool relied_on = false;    // Use() was called, and not only Watch().
  };
  // The result is valid until the next call.
  Usage& Use(TableId id);
  // For an object that a plan may come to use. A change of it aborts the transaction too, but a
  // region that is cut off need not keep it (SC-REGION).
  Usage& Watch(TableId id);
  // Declares that a statement relies on what these names stand for in the database, or on their
  // absence. Any of them may be a schema, and any the name of an object in such a schema.
  void UseNames(ObjectId database, std::set<std::string> names);
  bool uses_names() const { return !used_names_.empty(); }
  // Whether the transaction has moved from its first catalog to a newer one.
  bool has_advanced() const { return advanced_; }
  // For a transaction that has had no effect and holds no lock.
  void ForgetUses() { uses_.clear(); }

  // --- Own changes ---

  bool has_changes() const { return edited_ != nullptr; }
  bool HasChanged(ObjectId id) const;
  void Change(const CatalogChanges& changes);
  // Like Change(), for objects that keep their revisions. That aborts none of their users, and the
  // comments of concurrent transactions are merged. Two changes of an object's ACLs conflict.
  void Annotate(const CatalogChanges& changes);
  // Lets the transaction commit on a standby, where all others that write fail with 25006.
  void AllowOnStandby() { allowed_on_standby_ = true; }

  // --- Savepoints and the commit ---

  Saved Save() override { return Edits{committed_, edited_}; }
  void RollBackTo(const Saved& saved) override { Restore(Unpack<Edits>(saved)); }
  bool HasCommitWork(CommitStage stage) const override { return stage == CommitStage::kDeadline; }
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;

  // The last step before a commit. It writes the changes, and returns the latest timestamp at which
  // the transaction may commit. The changed tables get `build_claim`. After an error, the
  // transaction must not commit. Call it again after Transaction::Reopen().
  runtime::Task<absl::StatusOr<runtime::Timestamp>> PrepareCommit(txn::Transaction* transaction,
                                                                  uint64_t build_claim = 0);
  // Reports the final result of the commit. Without this call, it counts as unknown, which delays
  // other transactions.
  void AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) final;

 private:
  // The changes are the differences between the two catalogs.
  struct Edits {
    std::shared_ptr<const Catalog> base;
    std::shared_ptr<const Catalog> edited;  // Null if there are none.
  };
  void Restore(const Edits& edits);

  // A database, a schema and a name in it.
  using Name = std::tuple<TableId, std::string, std::string>;
  static std::set<Name> TakenNames(const Object& object);

  absl::Status Changed(TableId id) const;
  absl::Status CheckStandby() const;
  absl::Status CheckUsesAgainst(const Catalog& newest) const;
  absl::Status CheckNamesAgainst(const Catalog& newest) const;
  absl::Status CheckEditsAgainst(const Catalog& newest) const;
  absl::Status CheckAclsAgainst(const Catalog& newest) const;
  absl::Status Rebase(std::shared_ptr<const Catalog> newest);
  CatalogChanges changes() const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> KeepDefinitions(txn::Transaction* transaction);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> KeepDefinitionsOfReader(
      txn::Transaction* reader, std::optional<CommitLease> lease);
  // Requires that the reader has given way.
  runtime::Task<absl::Status> MoveToSnapshotOf(const txn::Transaction* reader);
  runtime::Task<absl::Status> LockDefinitions(txn::Transaction* transaction);
  runtime::Task<absl::Status> LockNames(txn::Transaction* transaction);
  runtime::Task<absl::Status> LockAndTakeOver(txn::Transaction* transaction, bool takes_over);
  absl::Status WriteRecords(txn::Transaction* transaction, uint64_t build_claim,
                            bool uses_legacy_rows, Announcement* change);
  runtime::Task<absl::Status> WriteChanges(txn::Transaction* transaction, uint64_t build_claim);

  VersionedCatalog& catalogs_;
  std::shared_ptr<const Catalog> committed_;
  std::shared_ptr<const Catalog> edited_;  // `committed_` with the changes, if there are any.
  absl::InlinedVector<Usage, 4> uses_;     // Sorted by id.
  bool advanced_ = false;                  // The transaction has moved to a newer catalog.
  bool is_of_snapshot_ = false;            // MoveToSnapshotOf() has succeeded.
  bool moves_with_snapshot_ = false;       // RefreshForReader() is moving the snapshot.
  std::optional<LegacyRows> legacy_rows_;  // Those that `committed_` includes.
  ObjectId database_of_names_;
  std::set<std::string> used_names_;
  // The objects and names of all calls of Change() so far, since a rollback can bring any back.
  std::set<TableId> edited_ids_;
  std::set<Name> edited_names_;
  std::set<ObjectId> regranted_ids_;  // Those of which it has changed the ACLs or the owner.

  bool allowed_on_standby_ = false;

  // The commit, between PrepareCommit() and AfterCommit().
  int leased_commits_ = 0;
  std::unique_ptr<LoopLease::Commit> in_flight_;
  std::unique_ptr<Announcement> announced_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_TRANSACTION_CATALOG_H_
