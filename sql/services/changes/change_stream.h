// ChangeStream: the messages of a slot's plugin, each with its position (CS-POSITION).
//
//   CO_RETURN_IF_ERROR(co_await stream->ReadWindow(now));
//   CO_ASSIGN_OR_RETURN(std::optional<StreamMessage> message, stream->Next());  // Until nullopt.
//
// Lifetime:    the frame must outlive it. After an error it is unusable.
// Concurrency: the session's loop; one call at a time.
#ifndef SQL_SERVICES_CHANGES_CHANGE_STREAM_H_
#define SQL_SERVICES_CHANGES_CHANGE_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/services/changes/change_reader.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/output_plugin.h"

namespace sql::changes {

struct StreamMessage {
  Lsn lsn = 0;
  uint32_t xid = 0;
  std::string data;
  bool describes = false;  // It prepares the next change, and shares its position.
};

// SendStream() sends the messages of such a stream. ChangeStream explains the methods.
class MessageStream {
 public:
  virtual ~MessageStream() = default;

  virtual runtime::Task<absl::Status> ReadWindow(runtime::Timestamp through) = 0;
  virtual absl::StatusOr<std::optional<StreamMessage>> Next() = 0;
  virtual runtime::Timestamp passed() const = 0;
};

class ChangeStream final : public MessageStream {
 public:
  // The stream has the transactions behind `after`.
  static absl::StatusOr<std::unique_ptr<ChangeStream>> Open(Frame* frame, const std::string& plugin,
                                                            NamedOptions options,
                                                            runtime::Timestamp after);
  ChangeStream(Frame* frame, std::unique_ptr<OutputPlugin> plugin,
               std::vector<std::string> publications, runtime::Timestamp after)
      : plugin_(std::move(plugin)), reader_(frame, std::move(publications), after), passed_(after) {
    if (plugin_->sends_messages()) reader_.ReadMessages();
  }

  bool is_binary() const { return plugin_->is_binary(); }
  // Call it first, and whenever Next() has returned nullopt. The window may end before `through`.
  runtime::Task<absl::Status> ReadWindow(runtime::Timestamp through) override {
    return reader_.ReadWindow(through);
  }
  absl::StatusOr<std::optional<StreamMessage>> Next() override;
  // Next() has returned all messages of the transactions up to this timestamp.
  runtime::Timestamp passed() const override { return passed_; }
  bool in_transaction() const { return transaction_.has_value(); }

 private:
  absl::Status OpenTransaction();
  absl::Status ContinueTransaction();
  void QueueBegin();
  absl::Status QueueChange();
  void Describe(const PublishedTable& table);
  void Queue(std::string data, bool describes = false);

  const std::unique_ptr<OutputPlugin> plugin_;
  ChangeReader reader_;
  runtime::Timestamp passed_;
  std::optional<CommittedTransaction> transaction_;
  size_t changes_taken_ = 0;
  bool begun_ = false;  // BEGIN is queued. The messages that are not transactional precede it.
  Lsn next_lsn_ = 0;
  std::deque<StreamMessage> queued_;  // The messages of one step.
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_CHANGE_STREAM_H_
