// Tests message framing with arbitrary chunks, oversized messages and invalid input.
#include "sql/engine/wire/message_buffer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "tests/sql/wire/message_text.h"

namespace sql::wire {
namespace {

using testing::ElementsAre;

// Returns the types and bodies of all complete messages in the buffer.
std::vector<std::string> TakeAll(MessageBuffer* buffer) {
  std::vector<std::string> messages;
  while (true) {
    const auto message = buffer->Next();
    if (!message.ok()) messages.push_back(std::string(message.status().message()));
    if (!message.ok() || !message->has_value()) return messages;
    const ClientMessage& one = **message;
    messages.push_back(one.dropped_bytes > 0
                           ? absl::StrCat("dropped ", one.dropped_bytes)
                           : absl::StrCat(std::string(1, static_cast<char>(one.type)), one.body));
  }
}

TEST(MessageBuffer, MessagesMayComeInAnyPieces) {
  const std::string bytes = ClientBytes("CopyData one | CopyData | Sync | CopyData two");
  for (size_t piece = 1; piece <= bytes.size(); ++piece) {
    MessageBuffer buffer(100);
    std::vector<std::string> messages;
    for (size_t at = 0; at < bytes.size(); at += piece) {
      buffer.Append(bytes.substr(at, piece));
      for (std::string& message : TakeAll(&buffer)) messages.push_back(std::move(message));
    }
    EXPECT_THAT(messages, ElementsAre("done", "d", "S", "dtwo")) << piece;
    EXPECT_TRUE(buffer.empty());
  }
}

TEST(MessageBuffer, AMessageThatIsTooLargeIsDroppedAndTheNextOneIsNot) {
  const std::string bytes = ClientBytes("CopyData 0123456789 | CopyData 01234567");
  for (size_t piece = 1; piece <= bytes.size(); ++piece) {
    MessageBuffer buffer(8);
    std::vector<std::string> messages;
    for (size_t at = 0; at < bytes.size(); at += piece) {
      buffer.Append(bytes.substr(at, piece));
      for (std::string& message : TakeAll(&buffer)) messages.push_back(std::move(message));
    }
    EXPECT_THAT(messages, ElementsAre("dropped 10", "d01234567")) << piece;
  }
}

TEST(MessageBuffer, AMessageWithoutMemoryIsDroppedAndTheNextOneIsNot) {
  const std::string bytes = ClientBytes("CopyData 0123456789 | CopyData 01234567");
  MessageBuffer buffer(100);
  buffer.Append(bytes.substr(0, 7));
  EXPECT_EQ(buffer.NextBodyBytes(), 10U);
  buffer.RefuseNext();
  EXPECT_THAT(TakeAll(&buffer), ElementsAre());
  buffer.Append(bytes.substr(7));
  const ClientMessage refused = buffer.Next().value().value_or(ClientMessage());
  EXPECT_EQ(TooLarge(refused).message(), "the node has no memory left for this statement");
  EXPECT_THAT(TakeAll(&buffer), ElementsAre("d01234567"));
}

TEST(MessageBuffer, AnInvalidMessageIsReportedAtOnce) {
  const struct {
    std::string bytes;
    std::string problem;
  } cases[] = {
      {"GET / HTTP/1.1\r\n", "invalid frontend message type 71"},
      {std::string("Q\0\0\0\3", 5), "invalid message length"},
      {std::string("Q\x7f\0\0\0", 5), "invalid message length"},
      // A Describe message of one megabyte.
      {std::string("D\0\x10\0\0", 5), "invalid message length"},
  };
  for (const auto& one : cases) {
    MessageBuffer buffer(1 << 20);
    buffer.Append(one.bytes);
    const auto message = buffer.Next();
    EXPECT_EQ(message.status().message(), one.problem);
    EXPECT_TRUE(HasState(message.status(), sqlstate::kProtocolViolation));
  }
}

TEST(MessageBuffer, TheFirstPacketHasNoType) {
  MessageBuffer buffer(100);
  const std::string bytes = ClientBytes("SSLRequest | Sync");
  buffer.Append(bytes.substr(0, 7));
  EXPECT_EQ(*buffer.NextPacket(), std::nullopt);
  buffer.Append(bytes.substr(7));
  EXPECT_EQ((*buffer.NextPacket())->size(), 4u);
  EXPECT_FALSE(buffer.empty());
  EXPECT_THAT(TakeAll(&buffer), ElementsAre("S"));
}

}  // namespace
}  // namespace sql::wire
