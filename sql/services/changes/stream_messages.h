// The messages that travel as CopyData after START_REPLICATION, for both sides. PostgreSQL's manual
// describes them in "Streaming Replication Protocol".
#ifndef SQL_SERVICES_CHANGES_STREAM_MESSAGES_H_
#define SQL_SERVICES_CHANGES_STREAM_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "sql/services/changes/lsn.h"

namespace sql::changes {

std::string DataMessage(Lsn lsn, runtime::Timestamp now, const std::string& data);
std::string KeepaliveMessage(Lsn sent, runtime::Timestamp now, bool wants_reply);
struct ServerMessage {
  Lsn lsn = 0;
  std::optional<std::string> data = {};  // Nullopt for a keepalive.
};
absl::StatusOr<ServerMessage> ReadServerMessage(const std::string& bytes);

std::string StatusUpdate(Lsn flushed);
// Returns the position that a client's message confirms, which may be 0.
absl::StatusOr<Lsn> ReadStatusUpdate(const std::string& bytes);

// Returns the lowest `kBytes` bytes of a number in network order.
template <int kBytes, typename Integer>
std::string BigEndian(Integer value) {
  std::string bytes;
  for (int i = kBytes - 1; i >= 0; --i) {
    bytes.push_back(static_cast<char>(static_cast<uint64_t>(value) >> (8 * i)));
  }
  return bytes;
}

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_STREAM_MESSAGES_H_
