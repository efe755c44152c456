#include "sql/engine/frame/transaction/channels.h"

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

using ChannelVerb = syntax::ChannelCommand::Kind;

constexpr size_t kChannelNameMax = 63;
constexpr size_t kPayloadMax = 7999;
constexpr size_t kEntryBytesMax = 1 << 20;
constexpr size_t kCommandBytesMax = 128 << 20;  // For one transaction.
constexpr size_t kInboxBytesMax = 2 * kCommandBytesMax;
constexpr runtime::Duration kCatchUpMax = std::chrono::seconds(1);

// Takes a command or a message.
template <typename Notification>
size_t CommandBytes(const Notification& one) {
  constexpr size_t kOverhead = 64;
  return kOverhead + one.channel.size() + one.payload.size();
}

}  // namespace

// --- SessionChannels ---

Task<absl::Status> SessionChannels::StartCollecting(std::vector<std::string> names) {
  if (subscriber_ == nullptr) {
    subscriber_ = std::make_shared<NotificationLog::Subscriber>(
        std::bind_front(&SessionChannels::Receive, this));
  }
  CO_ASSIGN_OR_RETURN(const uint64_t newest, co_await log_.Subscribe(subscriber_));
  for (const std::string& name : names) {
    if (Channel& channel = channels_[name]; !channel.active) channel.after = newest;
  }
  co_return absl::OkStatus();
}

void SessionChannels::Receive(const NotificationLog::Delivery& delivery) {
  loss_.Update(delivery.status());
  for (size_t i = 0; loss_.ok() && i < delivery->size(); ++i) {
    const NotificationEntry& entry = (*delivery)[i];
    if (entry.database != database_.value()) continue;
    // Process ids are unique only within a node, and clients skip messages that have their own.
    Unread unread{.sender = entry.node == node_ ? entry.process_id : 0};
    for (const auto& message : entry.messages) {
      const auto channel = channels_.find(message->channel);
      if (channel == channels_.end() || entry.number <= channel->second.after) continue;
      unread.messages.push_back(message);
      inbox_bytes_ += CommandBytes(*message);
    }
    if (!unread.messages.empty()) inbox_.push_back(std::move(unread));
    if (inbox_bytes_ > kInboxBytesMax) {
      loss_ = SqlError(sqlstate::kLimitExceeded,
                       "terminating connection because it has too many unread notifications");
    }
  }
  if (wake_ && (!inbox_.empty() || !loss_.ok())) wake_();
}

absl::StatusOr<std::vector<ChannelMessage>> SessionChannels::Take() {
  RETURN_IF_ERROR(loss_);
  if (std::erase_if(channels_, [](const auto& entry) { return !entry.second.active; }) > 0) {
    const auto drop_unwanted = [this](const auto& message) {
      if (channels_.contains(message->channel)) return false;
      inbox_bytes_ -= CommandBytes(*message);
      return true;
    };
    for (Unread& unread : inbox_) std::erase_if(unread.messages, drop_unwanted);
  }
  if (channels_.empty()) subscriber_.reset();
  std::vector<ChannelMessage> taken;
  size_t bytes = 0;
  auto next = inbox_.begin();
  for (; next != inbox_.end() && bytes < kEntryBytesMax; ++next) {
    for (const auto& message : next->messages) {
      taken.push_back({next->sender, message->channel, message->payload});
      bytes += CommandBytes(*message);
    }
  }
  inbox_.erase(inbox_.begin(), next);
  inbox_bytes_ -= bytes;
  return taken;
}

std::vector<std::string> SessionChannels::Names() const {
  std::vector<std::string> names;
  for (const auto& [name, channel] : channels_) {
    if (channel.active) names.push_back(name);
  }
  return names;
}

void SessionChannels::UnlistenAll() {
  for (auto& [name, channel] : channels_) channel.active = false;
}

// --- ChannelCommands ---

absl::Status ChannelCommands::Add(SessionChannels* session, int32_t process_id,
                                  syntax::ChannelCommand command) {
  const bool notify = command.kind == ChannelVerb::kNotify;
  const auto invalid = [](const char* message) {
    return SqlError(sqlstate::kInvalidParameter, message);
  };
  if (notify && command.channel.empty()) return invalid("channel name cannot be empty");
  if (command.channel.size() > kChannelNameMax) return invalid("channel name too long");
  if (command.payload.size() > kPayloadMax) return invalid("payload string too long");
  if (notify && messages_.contains({command.channel, command.payload})) return absl::OkStatus();
  if (bytes_ + CommandBytes(command) > kCommandBytesMax) {
    return SqlError(sqlstate::kLimitExceeded,
                    "a transaction's notifications may take at most 128 MiB");
  }
  session_ = session;
  process_id_ = process_id;
  bytes_ += CommandBytes(command);
  if (notify) messages_.emplace(command.channel, command.payload);
  commands_.push_back(std::move(command));
  return absl::OkStatus();
}

void ChannelCommands::RollBackTo(const Saved& saved) {
  const auto mark = Unpack<size_t>(saved);
  for (; commands_.size() > mark; commands_.pop_back()) {
    const syntax::ChannelCommand& command = commands_.back();
    bytes_ -= CommandBytes(command);
    if (command.kind == ChannelVerb::kNotify) messages_.erase({command.channel, command.payload});
  }
}

// Below level 4 this takes a last lock. But several entries may not fit the last writes.
bool ChannelCommands::HasCommitWork(CommitStage stage) const {
  const CommitStage append =
      bytes_ > kEntryBytesMax ? CommitStage::kWrites : CommitStage::kLastWrites;
  return !empty() && (stage == append || stage == CommitStage::kCommitted);
}

Task<absl::Status> ChannelCommands::DoCommitWork(CommitStage stage, CommitContext* commit) {
  return stage == CommitStage::kCommitted ? TakeEffect() : Prepare(commit->transaction);
}

void ChannelCommands::AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) {
  if (committed.ok()) committed_ = *committed;
}

Task<absl::Status> ChannelCommands::CommitAlone() {
  CO_RETURN_IF_ERROR(co_await Prepare(nullptr));
  co_return co_await TakeEffect();
}

Task<absl::Status> ChannelCommands::Prepare(txn::Transaction* transaction) {
  std::vector<std::string> listened;
  std::vector<NotificationEntry> entries;
  size_t room = 0;
  for (const syntax::ChannelCommand& command : commands_) {
    if (command.kind == ChannelVerb::kListen) listened.push_back(command.channel);
    if (command.kind != ChannelVerb::kNotify) continue;
    if (room < CommandBytes(command)) {
      entries.push_back({.database = session_->database_.value(),
                         .node = session_->node_,
                         .process_id = process_id_});
      room = kEntryBytesMax;
    }
    room -= CommandBytes(command);
    entries.back().messages.push_back(std::make_shared<const NotificationEntry::Message>(
        NotificationEntry::Message{command.channel, command.payload}));
  }
  if (!listened.empty())
    CO_RETURN_IF_ERROR(co_await session_->StartCollecting(std::move(listened)));
  if (!notifies()) co_return absl::OkStatus();
  co_return co_await session_->log_.Append(&session_->map_, transaction, std::move(entries));
}

Task<absl::Status> ChannelCommands::TakeEffect() {
  for (const syntax::ChannelCommand& command : commands_) {
    if (command.kind == ChannelVerb::kNotify) continue;
    if (command.channel.empty()) {
      session_->UnlistenAll();
    } else {
      session_->channels_[command.channel].active = command.kind == ChannelVerb::kListen;
    }
  }
  // Clients expect their own messages with the reply to COMMIT. After a failure, a poll finds them.
  if (notifies())
    (co_await runtime::WithTimeout(kCatchUpMax, session_->log_.AfterCommit(committed_)))
        .IgnoreError();
  co_return absl::OkStatus();
}

}  // namespace sql
