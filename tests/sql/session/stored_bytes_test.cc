// Pins the bytes of the records that came with level 3, as docs/formats.md describes them.
//
// Clusters have these bytes on disk. If the test fails, restore the encoding in the code.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/records/record_level.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/services/audit/audit_record.h"
#include "txn/kernel/stamp.h"
#include "txn/shard/journal_reader.h"

namespace sql {
namespace {

// Such a record must also wait for level 3.
void ExpectPinnedRecord(const isochron::sql::Table& record, const std::string& hex) {
  const std::string bytes = record.SerializeAsString();
  EXPECT_EQ(absl::BytesToHexString(bytes), hex);
  EXPECT_EQ(NeedOfRecord(bytes).level, runtime::Level::k3) << hex;
}

TEST(StoredBytes, NewFieldsOfTheCatalog) {
  isochron::sql::Table record;
  record.set_audit(2);
  ExpectPinnedRecord(record, "c00702");
  record.Clear();
  record.set_connection_limit(0);
  ExpectPinnedRecord(record, "c00400");
  record.Clear();
  record.set_standby(1);
  ExpectPinnedRecord(record, "900801");
  record.Clear();
  record.add_indexes()->set_across_partitions(true);
  ExpectPinnedRecord(record, "2a03880501");
  record.Clear();
  auto* const library = record.add_indexes()->add_libraries();
  library->set_kind(1);
  library->set_part("p");
  library->set_fingerprint(2);
  ExpectPinnedRecord(record, "2a0d82050a08011201701d02000000");
}

TEST(StoredBytes, Subscription) {
  Subscription subscription;
  subscription.connection = "c";
  subscription.publications = {"p"};
  subscription.slot = "s";
  subscription.enabled = subscription.binary = subscription.disable_on_error = true;
  isochron::sql::Table record;
  EncodeSubscription(subscription, record.mutable_subscription());
  ExpectPinnedRecord(record, "ba08140a01631201701a01732001280130013a036f6666");
}

TEST(StoredBytes, Events) {
  EXPECT_EQ(absl::BytesToHexString(EncodeEvent(LogicalMessage{true, "p", "c"})), "020101700163");
  EXPECT_EQ(absl::BytesToHexString(EncodeEvent(PassingRow{TableId(7), "k", false, "v"})),
            "0100016b017607");
  const absl::StatusOr<PassingTexts> texts =
      DecodePassingTexts(absl::HexStringToBytes("0101017802000302"), runtime::Timestamp(0));
  ASSERT_TRUE(texts.ok()) << texts.status();
  EXPECT_EQ(*texts, (PassingTexts{{ColumnId(1), "x"},
                                  {ColumnId(2), std::nullopt},
                                  {ColumnId(3), "1970-01-01 00:00:00+00"}}));
}

TEST(StoredBytes, AuditRecord) {
  const AuditRecord record{.event = "1",
                           .command = "2",
                           .objects = {"o"},
                           .statement = "3",
                           .detail = "4",
                           .user = "5",
                           .role = "6",
                           .database = "7",
                           .client_address = "8",
                           .application_name = "9",
                           .node = 3,
                           .process_id = 4,
                           .of_change = true,
                           .source = "0",
                           .number = 2};
  EXPECT_EQ(absl::BytesToHexString(EncodeAuditRecord(record).substr(txn::kPendingStamp.size())),
            "01020300000004000000013001310132013301340135013601370138013901016f");
}

TEST(StoredBytes, JournalEntry) {
  const txn::JournalEntry entry{runtime::Timestamp(1), runtime::Timestamp(2), "k",
                                txn::ListOfRange({"ab", "ac"})};
  EXPECT_EQ(absl::BytesToHexString(txn::JournalKey(entry.bound)), "798000000000000002");
  EXPECT_EQ(absl::BytesToHexString(txn::EncodeJournalEntry(entry)),
            "09010000000000000012016b1a00220700026162010163");
}

}  // namespace
}  // namespace sql
