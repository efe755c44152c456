// Applier: what a job does with its publisher's stream. TableApplier is that of a subscription.
//
// The stream has the frame of pgoutput: each transaction is a Begin, its messages and a Commit.
// Follow() reads that frame, and the applier gets all messages inside it.
//
// Place:       one for each Following, on the loop of the job. The attempt of a fork may run on
//              another loop.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLIER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLIER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/subscriptions/apply/following.h"
#include "sql/services/subscriptions/apply/footprint.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

// A transaction of the publisher.
struct SourceTransaction {
  Lsn commit = 0;        // Errors and SKIP name it by this position.
  bool skipped = false;  // Its changes are left out, but its descriptions of tables still hold.
};

class Applier {
 public:
  virtual ~Applier() = default;

  // Makes the first copies, before the stream starts. It may move the stored position.
  virtual runtime::Task<absl::Status> Prepare() = 0;
  // Returns the options of START_REPLICATION, without the parentheses.
  virtual std::string StreamOptions() const = 0;

  // One local transaction holds whole source transactions. Each attempt of it calls BeginAttempt(),
  // Apply() for each message, EndSource() after each source transaction, and WriteHeld(). A new
  // attempt gets the same messages again, or only the first ones. `message` lives until the call
  // has ended.
  virtual void BeginAttempt() = 0;
  virtual runtime::Task<absl::Status> Apply(Frame* frame, SourceTransaction source,
                                            const std::string* message) = 0;
  virtual runtime::Task<absl::Status> EndSource(Frame* frame) = 0;
  virtual runtime::Task<absl::Status> WriteHeld(Frame* /*frame*/) { co_return absl::OkStatus(); }
  // An attempt may reorder changes, and fail for that reason. After this call, no attempt does so
  // until one has committed. Returns whether that makes a difference.
  virtual bool KeepOrder() { return false; }
  // Tells the applier that the last attempt has committed.
  virtual void Committed() = 0;

  // --- For batches side by side ---

  // Returns what a message changes, or nullopt if its batch must run alone. The other two methods
  // are called only for batches whose messages all have an answer.
  virtual std::optional<Touch> TouchOf(const std::string& /*message*/) const {
    return std::nullopt;
  }
  // Estimates the rows of a Touch::table. Returns 0 if its changes must keep their order.
  virtual double RowsOf(const Catalog& /*catalog*/, uint64_t /*table*/) const { return 0; }
  // Returns an applier for one such batch. Its attempt gets the messages in two rounds, each of
  // which ends with WriteHeld(). It fails if a table could tell that from the original order.
  virtual std::unique_ptr<Applier> Fork() const { return nullptr; }
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLIER_H_
