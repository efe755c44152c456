// Tests the human-readable names of keys and key ranges.
#include "sql/engine/rows/key_names.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/row_codec.h"
#include "txn/kernel/lock_conflict.h"

namespace sql {
namespace {

Datum Int(int64_t value) { return Datum(value); }

// accounts (id, name), with an index on name; entries (account, number) are interleaved in it.
class KeyNamesTest : public ::testing::Test {
 protected:
  static std::shared_ptr<const Table> Accounts() {
    return std::make_shared<const Table>(Table{
        {.id = TableId(20'000), .name = "accounts"},
        {.indexes =
             {{.id = IndexId(1), .name = "accounts_pkey", .unique = true, .columns = {{0}}},
              {.id = IndexId(2), .name = "accounts_name_idx", .unique = false, .columns = {{1}}}}},
        {{.id = ColumnId(1), .name = "id", .type = kBigintType},
         {.id = ColumnId(2), .name = "name", .type = kTextType}}});
  }
  static std::shared_ptr<const Table> Entries() {
    return std::make_shared<const Table>(Table{
        {.id = TableId(20'001), .name = "entries"},
        {.indexes =
             {{.id = IndexId(1), .name = "entries_pkey", .unique = true, .columns = {{0}, {1}}}},
         .interleave_in = TableId(20'000)},
        {{.id = ColumnId(1), .name = "account", .type = kBigintType},
         {.id = ColumnId(2), .name = "number", .type = kBigintType}}});
  }

  const Catalog catalog_{1, {Accounts(), Entries()}};
  const Table& accounts_ = *catalog_.FindTable(TableId(20'000));
  const Table& entries_ = *catalog_.FindTable(TableId(20'001));
  const IndexCodec rows_{catalog_, accounts_, accounts_.indexes[0]};
  const IndexCodec names_{catalog_, accounts_, accounts_.indexes[1]};
  const IndexCodec inner_{catalog_, entries_, entries_.primary()};
};

TEST_F(KeyNamesTest, RowsAndEntries) {
  EXPECT_EQ(NameKey(catalog_, rows_.KeyOf({Int(7), Datum("ada")})), "accounts (7)");
  EXPECT_EQ(NameKey(catalog_, names_.KeyOf({Int(7), Datum("ada")})),
            "index accounts_name_idx ('ada')");
  EXPECT_EQ(NameKey(catalog_, inner_.KeyOf({Int(7), Int(1)})), "entries (7, 1)");
  EXPECT_EQ(NameKey(catalog_, SystemPrefix(SystemRows::kCatalogVersion)), "the system's rows");
  EXPECT_EQ(NameKey(catalog_, TableRange(TableId(30'000)).start), "table 30000");
}

TEST_F(KeyNamesTest, Ranges) {
  using Bound = IndexCodec::Bound;
  const auto between = [&](std::optional<Bound> low, std::optional<Bound> high) {
    return NameKeys(catalog_, rows_.Between({}, low, high));
  };
  EXPECT_EQ(NameKeys(catalog_, rows_.All()), "all of accounts");
  EXPECT_EQ(NameKeys(catalog_, rows_.WithPrefix({Int(7)})), "accounts (7)");
  EXPECT_EQ(NameKeys(catalog_, inner_.WithPrefix({Int(7)})), "entries (7)");
  EXPECT_EQ(between(std::nullopt, std::nullopt), "all of accounts");
  EXPECT_EQ(between(Bound{Int(10)}, Bound{Int(20), false}), "accounts from (10) to before (20)");
  EXPECT_EQ(between(Bound{Int(10)}, std::nullopt), "accounts from (10)");
  EXPECT_EQ(between(std::nullopt, Bound{Int(20), false}), "accounts to before (20)");
  // Incrementing the key of 255 drops its last byte, 0xff.
  EXPECT_EQ(between(Bound{Int(255), false}, std::nullopt), "accounts after (255)");
  EXPECT_EQ(NameKeys(catalog_, names_.Between({}, Bound{Datum("a"), false}, Bound{Datum("b")})),
            "index accounts_name_idx after ('a') to ('b')");
}

TEST_F(KeyNamesTest, AShardsRangeNamesTablesAndNoIds) {
  const storage::Key middle = rows_.KeyOf({Int(7), Datum("ada")});
  const storage::Key beyond = TableRange(TableId(30'000)).start;
  EXPECT_EQ(NameTablesIn(catalog_, {"", middle}), "the system's rows, accounts to before (7)");
  EXPECT_EQ(NameKeysIn(catalog_, txn::PrintKeys({middle, beyond})), "accounts from (7)");
  EXPECT_EQ(NameKeysIn(catalog_, txn::PrintKeys({beyond, ""})),
            "keys of a dropped or uncommitted table");
}

TEST_F(KeyNamesTest, NamesKeysInTransactionMessages) {
  const std::string point = txn::PrintKeys(txn::PointRange(rows_.KeyOf({Int(7), Datum("ada")})));
  const std::string range = txn::PrintKeys(rows_.Between({}, IndexCodec::Bound{Int(34)}, {}));
  EXPECT_EQ(
      NameKeysIn(catalog_, absl::StrCat("1 wants a lock on ", point, ", where 2 has ", range)),
      "1 wants a lock on accounts (7), where 2 has accounts from (34)");
  for (const char* other : {"", "key", "key \"half", "the keys from here"}) {
    EXPECT_EQ(NameKeysIn(catalog_, other), other);
  }
}

}  // namespace
}  // namespace sql
