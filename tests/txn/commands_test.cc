// Tests that commands and records survive encoding, and that malformed bytes are refused.
#include "txn/shard/commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {
namespace {

using testing::HasSubstr;

const TransactionId kCommandId{Timestamp(-5), NodeId(3), 77};
const std::vector<Write> kWrites{{"a", "1"}, {"b", std::nullopt}, {std::string("b\0", 2), ""}};

std::vector<ShardCommand> OneOfEach() {
  return {
      Commit{.id = kCommandId, .writes = kWrites, .valid_through = Timestamp(99)},
      Commit{},
      Prepare{.id = kCommandId,
              .age = Age::Of({Timestamp(1), NodeId(2), 3}),
              .coordinator = GroupId(4),
              .writes = kWrites,
              .locks = {{"a", "c"}, {"c", "d"}, {"x", ""}}},
      Prepare{.id = kCommandId,
              .age = Age::Of(kCommandId),
              .coordinator = GroupId(4),
              .writes = kWrites,
              .valid_through = Timestamp(99),
              .participants = {GroupId(2), GroupId(7)}},
      Decide{.id = kCommandId, .outcome = Outcome::Committed(Timestamp(12))},
      Decide{.id = kCommandId, .outcome = Outcome::Aborted("a reason")},
      Abort{.id = kCommandId, .why = "a reason", .participants = {GroupId(2)}},
      Resolve{.id = kCommandId, .outcome = Outcome::Committed(Timestamp(12))},
      Resolve{.id = kCommandId, .outcome = Outcome::Aborted("a reason")},
      OutcomeBatch{{{kCommandId, Outcome::Committed(Timestamp(7))}},
                   {{kCommandId, Outcome::Aborted("given up")}}},
      Forget{{kCommandId, {Timestamp(1), NodeId(2), 3}}},
      Trim{Timestamp(1234)},
      DeleteRange{.id = kCommandId, .generation = 3, .keys = KeySet::Of({{"m", "p"}, {"t", ""}})},
      Divide{.generation = 3, .at = "m", .undo = true},
      Split{.generation = 3, .at = "m", .child = GroupId(8), .floor = Timestamp(77)},
      Split{.generation = 3,
            .at = "m",
            .child = GroupId(8),
            .within = KeySet::Of({{"m", "p"}, {"t", "v"}})},
      Offer{.id = kCommandId, .age = Age::Of(kCommandId), .generation = 3, .to = GroupId(7)},
      Merge{.id = kCommandId,
            .generation = 3,
            .right = GroupId(8),
            .right_keys = KeySet::Of({{"c", "e"}, {"e", "g"}, {"m", ""}}),
            .right_generation = 4,
            .offered_at = Timestamp(78),
            .offered_in = storage::Slot(9)},
      Close(),
  };
}

TEST(Commands, SurviveARoundTrip) {
  for (const ShardCommand& command : OneOfEach()) {
    const absl::StatusOr<ShardCommand> again = DecodeCommand(EncodeCommand(command));
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_TRUE(*again == command) << "kind " << command.index();
  }
}

// Earlier releases read and write these entries with the generated code.
TEST(Commands, ACommitHasTheBytesOfItsMessage) {
  for (const size_t size : {0, 1, 120, 123, 127, 128, 16'383, 16'384}) {
    const Commit commit{.id = kCommandId,
                        .writes = {{"a", std::string(size, 'v')}, {Key(size + 1, 'k'), {}}},
                        .generation = 7,
                        .follows = {kCommandId}};
    wire::proto::Commit message;
    wire::Encode(commit.id, message.mutable_id());
    wire::Encode(commit.writes, message.mutable_writes());
    message.set_valid_through(commit.valid_through.nanoseconds());
    message.set_generation(commit.generation);
    wire::Encode(commit.follows, message.mutable_follows());
    const std::string bytes = EncodeCommand(commit);
    EXPECT_EQ(bytes.substr(2), message.SerializeAsString()) << size;
    EXPECT_TRUE(DecodeCommand(bytes + "\x78\x01").value() == ShardCommand(commit)) << size;
    // This is a write whose key lacks its only byte.
    EXPECT_TRUE(absl::IsDataLoss(DecodeCommand(bytes + "\x12\x02\x0a\x01").status())) << size;
  }
}

TEST(Commands, OfAnotherVersionAreRefusedWithAMessage) {
  std::string version = EncodeCommand(Trim{});
  version[0] = 2;
  EXPECT_THAT(DecodeCommand(version).status().ToString(),
              HasSubstr("DATA_LOSS: a command of version 2, which only a newer program knows"));
  std::string kind = EncodeCommand(Trim{});
  kind[1] = 100;
  EXPECT_THAT(
      DecodeCommand(kind).status().ToString(),
      HasSubstr(
          "DATA_LOSS: a command of kind 100, which only another version of the program knows"));
}

TEST(Commands, BadBytesAreDataLoss) {
  EXPECT_TRUE(absl::IsDataLoss(DecodeCommand("").status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeCommand("\x01").status()));
  for (const ShardCommand& command : OneOfEach()) {
    const std::string bytes = EncodeCommand(command);
    // A truncated command is either refused or decodes to another valid command.
    for (size_t size = 0; size < bytes.size(); ++size) {
      const absl::StatusOr<ShardCommand> cut = DecodeCommand(bytes.substr(0, size));
      if (!cut.ok()) {
        EXPECT_TRUE(absl::IsDataLoss(cut.status())) << cut.status();
      } else {
        EXPECT_TRUE(DecodeCommand(EncodeCommand(*cut)).ok());
      }
    }
  }
}

// A list that is out of order is its proposer's mistake, and must not reach the log.
TEST(CommandsDeathTest, ListsAreInOrder) {
  EXPECT_DEATH(EncodeCommand(Commit{.id = kCommandId, .writes = {{"b", "1"}, {"a", "1"}}}),
               "InOrder");
  EXPECT_DEATH(EncodeCommand(Commit{.id = kCommandId, .writes = {{"a", "1"}, {"a", "2"}}}),
               "InOrder");
  EXPECT_DEATH(EncodeCommand(Abort{.id = kCommandId, .why = "", .participants = {GroupId(0)}}),
               "InOrder");
  EXPECT_DEATH(EncodeCommand(Prepare{.id = kCommandId,
                                     .age = {},
                                     .coordinator = GroupId(1),
                                     .locks = {{"a", "c"}, {"b", "d"}}}),
               "InOrder");
}

// TX-COMMIT-WAIT: a command that commits nothing needs no commit wait.
TEST(Commands, ReportTheirCommitWaitTimestamp) {
  const Timestamp t(50);
  const auto shown = [&](const ShardCommand& command) {
    return ShownAt(EncodeCommand(command), t);
  };
  EXPECT_EQ(shown(Commit{.id = kCommandId}), t);
  EXPECT_EQ(shown(Decide{kCommandId, Outcome::Committed(Timestamp(40))}), Timestamp(40));
  EXPECT_EQ(shown(Resolve{kCommandId, Outcome::Committed(Timestamp(40))}), Timestamp(40));
  EXPECT_EQ(shown(Resolve{kCommandId, Outcome::Aborted("")}), Timestamp::Min());
  EXPECT_EQ(shown(Prepare{.id = kCommandId, .age = {}, .coordinator = GroupId(1)}),
            Timestamp::Min());
  EXPECT_EQ(shown(Abort{.id = kCommandId, .why = ""}), Timestamp::Min());
  EXPECT_EQ(shown(OutcomeBatch{{{kCommandId, Outcome::Committed(Timestamp(40))}},
                               {{kCommandId, Outcome::Aborted("")}}}),
            Timestamp(40));
  EXPECT_EQ(shown(Forget{}), Timestamp::Min());
  EXPECT_EQ(shown(Trim{}), Timestamp::Min());
  EXPECT_EQ(ShownAt("", t), Timestamp::Min());
}

TEST(ShardRecords, SurviveARoundTrip) {
  const ShardMeta meta{.descriptor = {{"a", "x"}, 7},
                       .marks = {.forgotten_before = Timestamp(5),
                                 .swept_before = kCommandId,
                                 .newest = {Timestamp(8), NodeId(1), 2}}};
  EXPECT_TRUE(*DecodeShardMeta(EncodeShardMeta(meta)) == meta);
  const PreparedTransaction prepared{.id = kCommandId,
                                     .age = Age::Of(kCommandId),
                                     .timestamp = Timestamp(9),
                                     .coordinator = GroupId(4),
                                     .writes = kWrites,
                                     .locks = {{"a", "c"}}};
  EXPECT_TRUE(*DecodePrepared(EncodePrepared(prepared)) == prepared);
  for (const Outcome& outcome : {Outcome::Committed(Timestamp(3)), Outcome::Aborted("why")}) {
    EXPECT_EQ(*DecodeOutcome(EncodeOutcome(outcome)), outcome);
  }
  const std::vector<GroupId> groups{GroupId(1), GroupId(2)};
  EXPECT_EQ(*DecodeWaiting(EncodeWaiting(groups)), groups);
}

TEST(ShardRecords, KeysAreInTheOrderOfTheIds) {
  const TransactionId before{Timestamp(-5), NodeId(3), 76};
  const TransactionId after{Timestamp(1), NodeId(1), 0};
  EXPECT_LT(OutcomeKey(before), OutcomeKey(kCommandId));
  EXPECT_LT(OutcomeKey(kCommandId), OutcomeKey(after));
  EXPECT_TRUE(OutcomeKeys(before, after).Contains(OutcomeKey(kCommandId)));
  EXPECT_TRUE(PreparedKeys().Contains(PreparedKey(kCommandId)));
  EXPECT_TRUE(WaitingKeys().Contains(WaitingKey(kCommandId)));
  EXPECT_EQ(*IdOfKey(PreparedKey(kCommandId)), kCommandId);
}

}  // namespace
}  // namespace txn
