// KeyWriter: puts the first cluster's keys into one transaction of a standby (SB-KEYS).
//
// Keys are written as they are, with two exceptions. Removals wait under a prefix. Definitions go
// through the transaction's catalog, so that the standby has its own versions and schema leases.
// A range that the first cluster has deleted becomes a removal, which takes effect with the commit.
//
// Lifetime:    one attempt of a transaction.
// Concurrency: one loop, one call at a time.
#ifndef SQL_SERVICES_STANDBY_APPLY_KEY_WRITER_H_
#define SQL_SERVICES_STANDBY_APPLY_KEY_WRITER_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/changes/standby.pb.h"
#include "txn/gateway/transaction.h"

namespace sql::standby {

using Batch = isochron::sql::StandbyBatch;

absl::StatusOr<Batch> ParseBatch(absl::string_view bytes);

class KeyWriter {
 public:
  explicit KeyWriter(LoopShared* database) : database_(*database) {}

  // Fails with 55000 if the first cluster has a higher level than this one.
  runtime::Task<absl::Status> Write(const Batch* batch, txn::Transaction* transaction);

  bool has_definitions() const { return !definitions_.empty(); }
  bool has_removals() const { return has_removals_; }
  // Declares that the batches had all definitions, so that the other objects of `own` go.
  void ReplaceAllOf(const Catalog& own);
  // Returns what the definitions so far change in `own`, and forgets them.
  CatalogChanges TakeDefinitions(const Catalog& own);

 private:
  runtime::Task<absl::Status> FoundShardOf(TableId table);

  LoopShared& database_;
  CatalogChanges definitions_;
  bool has_removals_ = false;
};

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_APPLY_KEY_WRITER_H_
