// Converts between a session and the messages of forward.proto. A Decode function fails with
// DATA_LOSS on malformed input.
#ifndef SQL_ENGINE_FRAME_FORWARD_CODING_H_
#define SQL_ENGINE_FRAME_FORWARD_CODING_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/world/rpc.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/frame/forward.pb.h"
#include "sql/engine/frame/session_state.h"

namespace sql::forward {

using Request = isochron::sql::ForwardRequest;
using Reply = isochron::sql::ForwardReply;
using Progress = isochron::sql::ForwardProgress;
using ProgressReply = isochron::sql::ForwardProgressReply;

inline constexpr runtime::Method<Request, Reply> kForward{"/isochron.sql.Forwarding/Forward"};
inline constexpr runtime::Method<Progress, ProgressReply> kProgress{
    "/isochron.sql.Forwarding/Progress"};
// A statement with a larger request or reply runs at home, where it can stream its results.
inline constexpr size_t kBytesMax = 1 << 20;
inline constexpr int kAttemptsMax = 4;
inline constexpr runtime::Duration kProgressEvery = std::chrono::milliseconds(250);

void Encode(const SessionState& session, isochron::sql::ForwardedSession* out);
// `guest` must have been made for the same user and database.
absl::Status Decode(const isochron::sql::ForwardedSession& in, SessionState* guest);

void Encode(const BoundStatement& statement, isochron::sql::ForwardedStatement* out);
// `parsed` is the statement's text, parsed.
absl::StatusOr<BoundStatement> Decode(const isochron::sql::ForwardedStatement& in,
                                      const ParsedText& parsed);

// These two use the session's route.
void Encode(const SessionState& session, isochron::sql::ForwardedDraws* out);
void Decode(const isochron::sql::ForwardedDraws& in, SessionState* session);

void Encode(const std::vector<OutputColumn>& columns, isochron::sql::ForwardedColumns* out);
absl::StatusOr<std::vector<OutputColumn>> Decode(const isochron::sql::ForwardedColumns& in);

std::string EncodeRow(const Row& row);
absl::StatusOr<Row> DecodeRow(const std::string& in);

std::string EncodeId(const txn::TransactionId& id);

void Encode(const absl::Status& error, isochron::sql::ForwardedStatus* out);
absl::Status Decode(const isochron::sql::ForwardedStatus& in);

void Encode(const ErrorReport& notice, Reply::Notice* out);
ErrorReport Decode(const Reply::Notice& in);

void Encode(const txn::TimelineStep& step, Reply::Step* out);
txn::TimelineStep Decode(const Reply::Step& in);

}  // namespace sql::forward

#endif  // SQL_ENGINE_FRAME_FORWARD_CODING_H_
