// LISTEN and NOTIFY within one session. sql/engine/coordination/notification_log.h connects the
// sessions.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_CHANNELS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_CHANNELS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/time.h"
#include "sql/engine/coordination/notification_log.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// The channels that a session listens to, and the messages that its client has yet to receive.
class SessionChannels {
 public:
  // `log` and `map` must outlive this object.
  SessionChannels(NotificationLog* log, const txn::ShardMap* map, uint32_t node, TableId database)
      : log_(*log), map_(*map), node_(node), database_(database) {}
  SessionChannels(const SessionChannels&) = delete;
  SessionChannels& operator=(const SessionChannels&) = delete;

  bool listening() const { return !channels_.empty(); }
  // The channels whose LISTEN has committed.
  std::vector<std::string> Names() const;
  void OnMessage(std::function<void()> wake) { wake_ = std::move(wake); }
  // Returns the oldest messages, up to about 2 MiB. Call it only between transactions. Fails with
  // 54000 if messages were lost.
  absl::StatusOr<std::vector<ChannelMessage>> Take();
  void UnlistenAll();

 private:
  friend class ChannelCommands;

  // A channel collects messages from just before the commit of its LISTEN, so that it misses none.
  // If that commit fails, Take() drops the channel and its messages.
  struct Channel {
    uint64_t after = 0;  // The last entry of the log that came before LISTEN.
    bool active = false;
  };

  // The messages of one entry of the log.
  struct Unread {
    int32_t sender = 0;
    std::vector<std::shared_ptr<const NotificationEntry::Message>> messages = {};
  };

  runtime::Task<absl::Status> StartCollecting(std::vector<std::string> names);
  void Receive(const NotificationLog::Delivery& delivery);

  NotificationLog& log_;
  const txn::ShardMap& map_;
  const uint32_t node_;
  const TableId database_;
  std::map<std::string, Channel> channels_;
  std::shared_ptr<NotificationLog::Subscriber> subscriber_;
  std::vector<Unread> inbox_;
  size_t inbox_bytes_ = 0;
  absl::Status loss_;
  std::function<void()> wake_;
};

// A transaction's LISTEN, UNLISTEN and NOTIFY commands. They take effect when it commits.
class ChannelCommands : public TransactionPart {
 public:
  // Ignores a repeated NOTIFY. `session` must outlive this object.
  absl::Status Add(SessionChannels* session, int32_t process_id, syntax::ChannelCommand command);
  bool empty() const { return commands_.empty(); }
  bool notifies() const { return !messages_.empty(); }
  // Takes the place of a commit, where there is nothing to write. Requires !notifies().
  runtime::Task<absl::Status> CommitAlone();

  Saved Save() override { return commands_.size(); }
  void RollBackTo(const Saved& saved) override;
  bool HasCommitWork(CommitStage stage) const override;
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;
  void AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) override;

 private:
  // `transaction` may be null unless notifies() holds.
  runtime::Task<absl::Status> Prepare(txn::Transaction* transaction);
  runtime::Task<absl::Status> TakeEffect();

  SessionChannels* session_ = nullptr;
  int32_t process_id_ = 0;
  std::vector<syntax::ChannelCommand> commands_;
  std::set<std::pair<std::string, std::string>> messages_;  // Channels and payloads.
  size_t bytes_ = 0;
  runtime::Timestamp committed_ = runtime::Timestamp::Min();
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_CHANNELS_H_
