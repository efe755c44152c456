#include "sql/engine/commands/listen_notify.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> AddChannelCommand(Frame* frame, ResultSink*) {
  SqlTransaction& transaction = *frame->transaction();
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  CO_RETURN_IF_ERROR(co_await transaction.reader().FixSnapshot());
  transaction.Begin();
  CO_RETURN_IF_ERROR(transaction.KeepLocks());
  co_return transaction.channel_commands().Add(&frame->session().channels, frame->process_id(),
                                               frame->node<syntax::ChannelCommand>());
}

// Connection pools send UNLISTEN after each use, so it must be cheap when there is nothing to do.
bool MayHaveChannels(const Frame& frame) {
  TransactionBlock& block = frame.block();
  return frame.session().channels.listening() || frame.transaction() != nullptr ||
         !block.loss().ok() || (block.open() && !block.transaction()->channel_commands().empty());
}

}  // namespace

Task<absl::Status> RunChannelCommand(Frame* frame, ResultSink* sink) {
  using Kind = syntax::ChannelCommand::Kind;
  const Kind kind = frame->node<syntax::ChannelCommand>().kind;
  if (kind != Kind::kUnlisten || MayHaveChannels(*frame)) {
    BlockStep step{.work = &AddChannelCommand, .statement = &frame->statement()};
    CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  }
  if (kind == Kind::kNotify) co_return co_await sink->Complete("NOTIFY");
  co_return co_await sink->Complete(kind == Kind::kListen ? "LISTEN" : "UNLISTEN");
}

}  // namespace sql
