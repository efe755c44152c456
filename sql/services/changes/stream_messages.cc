#include "sql/services/changes/stream_messages.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"

namespace sql::changes {
namespace {

// A letter starts each message, and fields of eight bytes follow it.
constexpr size_t OffsetOfField(size_t index) { return 1 + 8 * index; }

Lsn ReadField(const std::string& bytes, size_t index) {
  Lsn value = 0;
  for (const char byte : bytes.substr(OffsetOfField(index), sizeof(Lsn))) {
    value = value << 8 | static_cast<uint8_t>(byte);
  }
  return value;
}

absl::Status InvalidStreamMessage() {
  return SqlError(sqlstate::kProtocolViolation, "invalid message in the replication stream");
}

}  // namespace

std::string DataMessage(Lsn lsn, runtime::Timestamp now, const std::string& data) {
  return absl::StrCat("w", BigEndian<8>(lsn), BigEndian<8>(lsn), BigEndian<8>(ToTimestamptz(now)),
                      data);
}

std::string KeepaliveMessage(Lsn sent, runtime::Timestamp now, bool wants_reply) {
  return "k" + BigEndian<8>(sent) + BigEndian<8>(ToTimestamptz(now)) + BigEndian<1>(wants_reply);
}

absl::StatusOr<ServerMessage> ReadServerMessage(const std::string& bytes) {
  if (bytes.starts_with('k') && bytes.size() > OffsetOfField(2)) {
    return ServerMessage{ReadField(bytes, 0)};
  }
  if (!bytes.starts_with('w') || bytes.size() < OffsetOfField(3)) return InvalidStreamMessage();
  return ServerMessage{ReadField(bytes, 0), bytes.substr(OffsetOfField(3))};
}

// Its fields are the positions written, flushed and applied, and a time. A flag ends it.
std::string StatusUpdate(Lsn flushed) {
  const std::string position = BigEndian<8>(flushed);
  return absl::StrCat("r", position, position, position, BigEndian<8>(0), BigEndian<1>(0));
}

absl::StatusOr<Lsn> ReadStatusUpdate(const std::string& bytes) {
  if (bytes.starts_with('h')) return Lsn{0};  // The feedback of a hot standby.
  if (!bytes.starts_with('r') || bytes.size() <= OffsetOfField(4)) return InvalidStreamMessage();
  return ReadField(bytes, 1);
}

}  // namespace sql::changes
