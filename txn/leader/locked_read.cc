#include "txn/leader/locked_read.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/calls/call_parts.h"

namespace txn::wire {

proto::AccessRequest Encode(const LockedRead& read) {
  proto::AccessRequest request;
  request.set_group(read.group.value());
  Sign(read.attempt, &request);
  Encode(read.locks, request.mutable_locks());
  if (!read.locks.empty()) Encode(read.attempt.terms, request.mutable_terms());
  request.set_on_conflict(read.on_conflict);
  SetWanted(read.wanted, &request);
  // A leader of release 0.1.0 knows only `omit_values`.
  if (read.existence_gets > 0 && read.existence_gets == read.wanted.get.size()) {
    request.set_omit_values(true);
  } else {
    request.set_existence_gets(static_cast<uint32_t>(read.existence_gets));
  }
  request.set_may_follow(read.may_follow);
  request.set_shown_columns(read.following.shown);
  for (const Key& key : read.following.keys) request.add_followed(key);
  request.set_reads_clock(read.following.reads_clock);
  request.set_forwarded(read.following.forwarded);
  Encode(read.watched, request.mutable_watched());
  request.set_unchanged_since(read.unchanged_since.nanoseconds());
  request.set_wait_max(read.wait_max.count());
  request.set_promise_for(read.promise_for.count());
  request.set_timed(read.timed);
  if (read.pin) request.set_pin(read.pin->nanoseconds());
  return request;
}

absl::StatusOr<LockedRead> Decode(proto::AccessRequest* request) {
  LockedRead read{.group = storage::GroupId(request->group()),
                  .attempt = AttemptOf(*request),
                  .on_conflict = request->on_conflict(),
                  .may_follow = request->may_follow(),
                  .following = {request->shown_columns(),
                                {request->followed().begin(), request->followed().end()},
                                request->reads_clock(),
                                request->forwarded()},
                  .unchanged_since = Timestamp(request->unchanged_since()),
                  .wait_max = runtime::Duration(request->wait_max()),
                  .promise_for = runtime::Duration(request->promise_for()),
                  .timed = request->timed()};
  if (request->pin() != 0) read.pin = Timestamp(request->pin());
  ASSIGN_OR_RETURN(read.locks, Decode(request->locks()));
  ASSIGN_OR_RETURN(read.watched, Decode(request->watched()));
  ASSIGN_OR_RETURN(read.wanted, TakeWanted(request));
  const size_t gets = read.wanted.get.size();
  read.existence_gets =
      request->omit_values() ? gets : std::min<size_t>(gets, request->existence_gets());
  return read;
}

proto::AccessReply Encode(LockedRows rows, bool may_pack) {
  proto::AccessReply reply;
  Encode(rows.ballot, reply.mutable_ballot());
  reply.set_generation(rows.generation);
  reply.set_held_at(rows.held_at.nanoseconds());
  reply.set_promised(rows.promised.nanoseconds());
  reply.mutable_skipped()->Add(rows.skipped.begin(), rows.skipped.end());
  SetFound(std::move(rows.found), may_pack, &reply);
  reply.set_read_through(rows.read_through.nanoseconds());
  Encode(rows.follows, reply.mutable_follows());
  reply.set_doubtful_columns(rows.doubtful);
  if (rows.changed) reply.set_changed(*std::move(rows.changed));
  reply.set_lock_wait(rows.lock_wait.count());
  if (!rows.waited_for.empty()) reply.set_waited_for(std::move(rows.waited_for));
  if (rows.log_end) {
    reply.set_last_entry(rows.log_end->last_entry.nanoseconds());
    reply.set_safe_time(rows.log_end->safe_time.nanoseconds());
  }
  return reply;
}

absl::StatusOr<LockedRows> Decode(const RowsWanted& wanted, proto::AccessReply* reply) {
  LockedRows rows{.ballot = Decode(reply->ballot()),
                  .generation = reply->generation(),
                  .held_at = Timestamp(reply->held_at()),
                  .promised = Timestamp(reply->promised()),
                  .skipped = {reply->skipped().begin(), reply->skipped().end()},
                  .read_through = Timestamp(reply->read_through()),
                  .follows = Decode(reply->follows()),
                  .doubtful = reply->doubtful_columns(),
                  .lock_wait = runtime::Duration(reply->lock_wait()),
                  .waited_for = reply->waited_for()};
  if (reply->has_changed()) rows.changed = reply->changed();
  if (reply->safe_time() != 0) {
    rows.log_end = LogEnd{Timestamp(reply->last_entry()), Timestamp(reply->safe_time())};
  }
  ASSIGN_OR_RETURN(rows.found, TakeFound(wanted, reply));
  return rows;
}

}  // namespace txn::wire
