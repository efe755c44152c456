// TableApplier: the Applier of a subscription. It copies tables, and applies pgoutput's changes to
// the local tables of the same names.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/subscriptions/apply/applier.h"
#include "sql/services/subscriptions/apply/row_changes.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

class TableApplier final : public Applier {
 public:
  explicit TableApplier(const Following* following) : following_(*following) {}

  runtime::Task<absl::Status> Prepare() override;
  std::string StreamOptions() const override;
  void BeginAttempt() override;
  runtime::Task<absl::Status> Apply(Frame* frame, SourceTransaction source,
                                    const std::string* message) override;
  runtime::Task<absl::Status> EndSource(Frame* frame) override { return Flush(frame); }
  void Committed() override;

 private:
  // The keys of this map are the publisher's OIDs.
  using Sources = std::map<uint64_t, std::shared_ptr<const SourceTable>>;

  runtime::Task<absl::Status> LoadTables();
  runtime::Task<absl::Status> LoadOfferedTables();
  // Writes the inserts that were held back to share a statement.
  runtime::Task<absl::Status> Flush(Frame* frame);
  absl::Status Describe(MessageFields fields);
  // Returns null if the table takes no changes of this transaction.
  absl::StatusOr<const RowChanges*> Open(Frame* frame, SourceTransaction source, uint64_t oid);
  runtime::Task<absl::Status> ChangeRow(Frame* frame, char action, const RowChanges* target,
                                        MessageFields fields);
  runtime::Task<absl::Status> Truncate(Frame* frame, SourceTransaction source,
                                       MessageFields fields);

  const Following& following_;
  SubscribedTables tables_;
  OfferedTables offered_;  // It is loaded only if a subscribed table has generated columns.
  Sources sources_;        // The stream had described these tables by the last commit.

  // The remaining members belong to the current attempt.
  Sources new_sources_;
  std::map<uint64_t, RowChanges> open_;
  const RowChanges* inserting_ = nullptr;
  std::vector<Tuple> inserts_;
  size_t insert_bytes_ = 0;
  int64_t missing_rows_ = 0;  // The updates and deletes that have found no row.
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
