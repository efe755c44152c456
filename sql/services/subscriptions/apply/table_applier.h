// TableApplier: the Applier of a subscription. It copies tables, and applies pgoutput's changes to
// the local tables of the same names.
//
// The source transactions of a batch commit as one, so only their net effect matters. Their changes
// are held, and written table by table. A table with triggers sees all changes in their order.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/subscriptions/apply/applier.h"
#include "sql/services/subscriptions/apply/held_changes.h"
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
  runtime::Task<absl::Status> EndSource(Frame* frame) override;
  runtime::Task<absl::Status> WriteHeld(Frame* frame) override { return Flush(frame); }
  bool KeepOrder() override { return !std::exchange(keeps_order_, true); }
  void Committed() override;
  std::optional<Touch> TouchOf(const std::string& message) const override;
  double RowsOf(const Catalog& catalog, uint64_t table) const override;
  std::unique_ptr<Applier> Fork() const override;

 private:
  // The keys of this map are the publisher's OIDs.
  using Sources = std::map<uint64_t, std::shared_ptr<const SourceTable>>;
  // Forks share it. It changes only while there are none.
  struct Known {
    SubscribedTables tables;
    OfferedTables offered;  // It is loaded only if a subscribed table has generated columns.
    Sources sources;        // The stream had described these tables by the last commit.
  };
  struct OpenTable {
    OpenTable(std::shared_ptr<const SourceTable> source, const Catalog& catalog,
              const Table& table);

    const RowChanges rows;
    const bool has_triggers;
    const bool has_deferrable_index;
    HeldChanges held{&rows};
  };

  runtime::Task<absl::Status> LoadTables();
  runtime::Task<absl::Status> LoadOfferedTables();
  // These write the held changes of all tables, and of one.
  runtime::Task<absl::Status> Flush(Frame* frame);
  runtime::Task<absl::Status> FlushTable(Frame* frame, OpenTable* table);
  // Returns whether a change of the table must follow all earlier ones, and precede all later ones.
  bool IsOrdered(const OpenTable* table) const {
    return table != nullptr && (keeps_order_ || table->has_triggers);
  }
  absl::Status Describe(MessageFields fields);
  // Returns null if the table takes no changes of this transaction.
  absl::StatusOr<OpenTable*> Open(Frame* frame, SourceTransaction source, uint64_t oid);
  runtime::Task<absl::Status> ChangeRow(Frame* frame, char action, OpenTable* table,
                                        MessageFields fields);
  runtime::Task<absl::Status> Truncate(Frame* frame, SourceTransaction source,
                                       MessageFields fields);

  const Following& following_;
  std::shared_ptr<Known> known_ = std::make_shared<Known>();
  bool is_fork_ = false;
  bool keeps_order_ = false;

  // The remaining members belong to the current attempt.
  Sources new_sources_;
  std::map<uint64_t, OpenTable> open_;
  const OpenTable* last_ = nullptr;  // The table of the last change since Flush().
  size_t held_bytes_ = 0;
  int64_t missing_rows_ = 0;  // The updates and deletes that have found no row.
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
