#include "shardmaster/reshape.h"

#include <utility>

#include "cluster/calls.h"
#include "runtime/base/status_macros.h"

namespace shardmaster {

namespace wire = ::isochron::server;

using runtime::Task;
using storage::GroupId;

bool ChangesKeys(const wire::ChangeRequest& request) {
  return request.kind() == wire::ChangeRequest::SPLIT ||
         request.kind() == wire::ChangeRequest::MERGE ||
         request.kind() == wire::ChangeRequest::DIVIDE ||
         request.kind() == wire::ChangeRequest::UNITE;
}

Task<absl::Status> Reshape(txn::ShardServer* shards, wire::ChangeRequest request) {
  const GroupId group(request.group());
  const GroupId other(request.other());
  if (request.kind() == wire::ChangeRequest::MERGE) {
    co_return co_await shards->Merge(group, {.generation = request.generation(),
                                             .right = other,
                                             .right_generation = request.other_generation()});
  }
  if (request.kind() != wire::ChangeRequest::SPLIT) {
    co_return co_await shards->Divide(group,
                                      {.generation = request.generation(),
                                       .at = std::move(*request.mutable_key()),
                                       .undo = request.kind() == wire::ChangeRequest::UNITE});
  }
  const auto& set = request.within();
  CO_ASSIGN_OR_RETURN(storage::KeySet within,
                      storage::KeySet::Decode({set.start(), set.end()}, set.inner()));
  co_return co_await shards->Split(group, {.generation = request.generation(),
                                           .at = std::move(*request.mutable_key()),
                                           .child = other,
                                           .within = std::move(within)});
}

}  // namespace shardmaster
