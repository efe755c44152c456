#include "txn/leader/commit_calls.h"

#include <utility>

#include "txn/calls/call_parts.h"
#include "txn/shard/refusal.h"

namespace txn::wire {

proto::CommitRequest Encode(const CommitCall& call) {
  proto::CommitRequest request;
  request.set_group(call.group.value());
  Sign(call.attempt, &request);
  Encode(call.writes, request.mutable_writes());
  if (call.staged.parts() > 0) *request.mutable_staged() = call.staged;
  Encode(call.locks, request.mutable_locks());
  if (!call.locks.empty()) Encode(call.attempt.terms, request.mutable_terms());
  Encode(call.watched, request.mutable_watched());
  request.set_unchanged_since(call.unchanged_since.nanoseconds());
  request.set_wait_max(call.wait_max.count());
  Encode(call.writers, request.mutable_writers());
  Encode(call.readers, request.mutable_readers());
  if (call.commit_by != Timestamp::Max()) request.set_commit_by(call.commit_by.nanoseconds());
  Encode(call.follows, request.mutable_follows());
  request.set_forwarded(call.forwarded);
  request.set_timed(call.timed);
  return request;
}

absl::StatusOr<CommitCall> Decode(proto::CommitRequest* request) {
  absl::StatusOr<std::vector<Write>> writes = Decode(request->mutable_writes());
  absl::StatusOr<std::vector<Lock>> locks = Decode(request->locks());
  absl::StatusOr<std::vector<Lock>> watched = Decode(request->watched());
  absl::StatusOr<std::vector<GroupId>> writers = Decode(request->writers());
  absl::StatusOr<std::vector<GroupId>> readers = Decode(request->readers());
  if (!writes.ok() || !locks.ok() || !watched.ok() || !writers.ok() || !readers.ok()) {
    return Refuse(Refusal::Kind::kInvalid, "malformed commit request");
  }
  CommitCall call{.group = GroupId(request->group()),
                  .attempt = AttemptOf(*request),
                  .writes = *std::move(writes),
                  .locks = *std::move(locks),
                  .watched = *std::move(watched),
                  .unchanged_since = Timestamp(request->unchanged_since()),
                  .wait_max = runtime::Duration(request->wait_max()),
                  .writers = *std::move(writers),
                  .readers = *std::move(readers),
                  .follows = Decode(request->follows()),
                  .forwarded = request->forwarded(),
                  .timed = request->timed()};
  if (request->staged().parts() > 0) call.staged = std::move(*request->mutable_staged());
  if (request->commit_by() != 0) call.commit_by = Timestamp(request->commit_by());
  return call;
}

proto::PrepareRequest Encode(const PrepareCall& call) {
  proto::PrepareRequest request;
  request.set_group(call.group.value());
  Sign(call.attempt, &request);
  request.set_coordinator(call.coordinator.value());
  request.set_coordinator_node(call.coordinator_node.value());
  Encode(call.writes, request.mutable_writes());
  if (call.staged.parts() > 0) *request.mutable_staged() = call.staged;
  request.set_report_here(call.report_here);
  return request;
}

absl::StatusOr<PrepareCall> Decode(proto::PrepareRequest* request) {
  absl::StatusOr<std::vector<Write>> writes = Decode(request->mutable_writes());
  if (!writes.ok()) return Refuse(Refusal::Kind::kInvalid, "malformed prepare request");
  return PrepareCall{.group = GroupId(request->group()),
                     .attempt = AttemptOf(*request),
                     .coordinator = GroupId(request->coordinator()),
                     .coordinator_node = NodeId(request->coordinator_node()),
                     .writes = *std::move(writes),
                     .staged = request->staged(),
                     .report_here = request->report_here()};
}

}  // namespace txn::wire
