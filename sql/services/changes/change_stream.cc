#include "sql/services/changes/change_stream.h"

#include "runtime/base/status_macros.h"

namespace sql::changes {

absl::StatusOr<std::unique_ptr<ChangeStream>> ChangeStream::Open(Frame* frame,
                                                                 const std::string& plugin,
                                                                 NamedOptions options,
                                                                 runtime::Timestamp after) {
  ASSIGN_OR_RETURN(std::unique_ptr<OutputPlugin> output, MakePlugin(plugin, frame));
  RETURN_IF_ERROR(output->Configure(&options));
  ASSIGN_OR_RETURN(std::vector<std::string> publications, options.TakeNames("publication_names"));
  RETURN_IF_ERROR(options.RefuseRest());
  if (publications.empty() && output->needs_publications()) {
    return SqlError(sqlstate::kInvalidParameter, "publication_names parameter missing");
  }
  return std::make_unique<ChangeStream>(frame, std::move(output), std::move(publications), after);
}

absl::StatusOr<std::optional<StreamMessage>> ChangeStream::Next() {
  if (queued_.empty() && !transaction_) RETURN_IF_ERROR(OpenTransaction());
  if (queued_.empty() && transaction_) RETURN_IF_ERROR(ContinueTransaction());
  if (queued_.empty()) return std::nullopt;
  StreamMessage message = std::move(queued_.front());
  queued_.pop_front();
  return message;
}

absl::Status ChangeStream::OpenTransaction() {
  ASSIGN_OR_RETURN(transaction_, reader_.Next());
  if (!transaction_) {
    passed_ = reader_.end();
    return absl::OkStatus();
  }
  changes_taken_ = 0;
  begun_ = false;
  // BEGIN, TRUNCATE and the changes count up to just below the commit.
  next_lsn_ = LsnOfCommit(transaction_->timestamp) - transaction_->changes - 2;
  return absl::OkStatus();
}

absl::Status ChangeStream::ContinueTransaction() {
  const CommittedTransaction& transaction = *transaction_;
  if (!begun_ && changes_taken_ == transaction.lone_messages) {
    QueueBegin();
    return absl::OkStatus();
  }
  const bool only_messages =
      transaction.lone_messages == transaction.changes && transaction.truncated.empty();
  if (changes_taken_ + (only_messages ? 1 : 0) < transaction.changes) return QueueChange();
  // The last message has the position behind the timestamp.
  passed_ = transaction.timestamp;
  next_lsn_ = LsnAfter(passed_);
  if (only_messages) {
    RETURN_IF_ERROR(QueueChange());
  } else {
    Queue(plugin_->Commit(transaction));
  }
  transaction_.reset();
  return absl::OkStatus();
}

void ChangeStream::QueueBegin() {
  begun_ = true;
  Queue(plugin_->Begin(*transaction_));
  for (const PublishedTable* table : transaction_->truncated) Describe(*table);
  if (!transaction_->truncated.empty()) Queue(plugin_->Truncate(*transaction_));
}

absl::Status ChangeStream::QueueChange() {
  ASSIGN_OR_RETURN(const RowChange change, reader_.Take(*transaction_, changes_taken_++));
  if (change.message) {
    Queue(plugin_->Message(*change.message, transaction_->timestamp, next_lsn_));
    return absl::OkStatus();
  }
  Describe(*change.table);
  ASSIGN_OR_RETURN(std::string data, plugin_->Change(change));
  Queue(std::move(data));
  return absl::OkStatus();
}

void ChangeStream::Describe(const PublishedTable& table) {
  for (std::string& data : plugin_->Describe(table)) Queue(std::move(data), /*describes=*/true);
}

void ChangeStream::Queue(std::string data, bool describes) {
  queued_.push_back(
      {next_lsn_, begun_ ? XidOf(transaction_->timestamp) : 0, std::move(data), describes});
  if (!describes) ++next_lsn_;
}

}  // namespace sql::changes
