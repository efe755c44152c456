// Tests the parsing of valid and malformed message bodies.
#include "sql/engine/wire/client_messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sql/engine/types/error.h"
#include "tests/sql/wire/message_text.h"

namespace sql::wire {
namespace {

using testing::ElementsAre;

// Encodes a message and strips its type and length.
std::string BodyOf(absl::string_view message) { return ClientBytes(message).substr(5); }

TEST(ClientMessages, BindCarriesValuesAndFormats) {
  const std::string body =
      BodyOf(R"(Bind "p" "s" text one null binary "\x00\x02" ; results binary text)");
  const absl::StatusOr<BindMessage> bind = ReadBind(body);
  ASSERT_TRUE(bind.ok()) << bind.status();
  EXPECT_EQ(bind->portal, "p");
  EXPECT_EQ(bind->statement, "s");
  EXPECT_THAT(bind->parameter_formats, ElementsAre(Format::kText, Format::kText, Format::kBinary));
  ASSERT_EQ(bind->parameters.size(), 3u);
  EXPECT_EQ(bind->parameters[0], "one");
  EXPECT_FALSE(bind->parameters[1].has_value());
  EXPECT_EQ(bind->parameters[2], absl::string_view("\0\2", 2));
  EXPECT_THAT(bind->result_formats, ElementsAre(Format::kBinary, Format::kText));
}

TEST(ClientMessages, AListOfFormatsMayBeShort) {
  EXPECT_EQ(FormatOf({}, 5), Format::kText);
  EXPECT_EQ(FormatOf({Format::kBinary}, 5), Format::kBinary);
  EXPECT_EQ(FormatOf({Format::kBinary, Format::kText}, 1), Format::kText);
}

TEST(ClientMessages, ANegativeRowLimitMeansAllRows) {
  EXPECT_EQ(ReadExecute(BodyOf("Execute \"\" 7"))->rows_max, 7u);
  EXPECT_EQ(ReadExecute(BodyOf("Execute \"\" -1"))->rows_max, 0u);
}

// A body is refused if it is truncated at any point or has trailing bytes.
TEST(ClientMessages, ATruncatedOrOverlongMessageIsAProtocolViolation) {
  const struct {
    const char* message;
    absl::Status (*read)(absl::string_view);
  } cases[] = {
      {"Query select 1", [](absl::string_view body) { return ReadText(body).status(); }},
      {"Parse s \"select $1\" 23", [](absl::string_view body) { return ReadParse(body).status(); }},
      {"Bind p s text one ; results text",
       [](absl::string_view body) { return ReadBind(body).status(); }},
      {"Execute p 3", [](absl::string_view body) { return ReadExecute(body).status(); }},
      {"Close portal p", [](absl::string_view body) { return ReadTarget(body).status(); }},
      {"SASLInitialResponse SCRAM-SHA-256 data",
       [](absl::string_view body) { return ReadSaslInitialResponse(body).status(); }},
  };
  for (const auto& one : cases) {
    const std::string body = BodyOf(one.message);
    EXPECT_TRUE(one.read(body).ok()) << one.message;
    for (size_t size = 0; size < body.size(); ++size) {
      EXPECT_TRUE(HasState(one.read(body.substr(0, size)), sqlstate::kProtocolViolation))
          << one.message << ", cut to " << size;
    }
    EXPECT_TRUE(HasState(one.read(body + "x"), sqlstate::kProtocolViolation)) << one.message;
  }
}

}  // namespace
}  // namespace sql::wire
