// Catalogs, their key space and their records.
#include "sql/engine/catalog/catalog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "txn/calls/shard_map.h"

namespace sql {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;

Table Accounts() {
  Table table{{.id = TableId(kFirstTableId), .name = "accounts"},
              {.next_index = IndexId(9), .interleave_in = TableId(77), .split_at = "(1000)"},
              {{.id = ColumnId(1), .name = "id", .type = kBigintType, .not_null = true},
               {.id = ColumnId(4),
                .name = "owner",
                .type = {.id = TypeId::kVarchar, .modifier = 24},
                .default_value = {"'nobody'"},
                .missing = Datum("nobody")}},
              ColumnId(5),
              {{"accounts_check", {"id > 0"}}}};
  table.indexes = {{.id = IndexId(1),
                    .name = "accounts_pkey",
                    .unique = true,
                    .columns = {{0}},
                    .constraint = true},
                   {.id = IndexId(8),
                    .name = "accounts_owner_idx",
                    .columns = {{1, {.descending = true, .nulls_first = true}}},
                    .include = {0},
                    .predicate = {"id > 5"}}};
  return table;
}

TEST(Catalog, FindsTablesByNameAndId) {
  const Catalog catalog(1, {std::make_shared<const Table>(Accounts())});
  const Table* const accounts = catalog.FindTable("", "accounts");
  ASSERT_NE(accounts, nullptr);
  EXPECT_EQ(catalog.FindTable("public", "accounts"), accounts);
  EXPECT_EQ(catalog.FindTable(accounts->id), accounts);
  EXPECT_EQ(catalog.FindTable("pg_catalog", "accounts"), nullptr);
  EXPECT_EQ(catalog.FindIndexOwner("", "accounts_owner_idx"), accounts);
  EXPECT_EQ(catalog.FindIndexOwner("", "accounts"), nullptr);
}

TEST(CatalogRecords, PreserveEveryFieldOfATable) {
  const Table table = Accounts();
  const absl::StatusOr<Table> back = DecodeTable(EncodeObject(table));
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(EncodeObject(*back), EncodeObject(table));
  EXPECT_EQ(back->columns[1].missing.text(), "nobody");
  EXPECT_EQ(back->columns[1].type, table.columns[1].type);
  EXPECT_EQ(back->indexes[1].columns[0].column, 1u);
  EXPECT_EQ(back->indexes[1].predicate.text, "id > 5");
  EXPECT_EQ(back->interleave_in, table.interleave_in);
  EXPECT_TRUE(absl::IsDataLoss(DecodeTable("\xff").status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeTable("").status()));
}

TEST(CatalogRecords, KeepTheHeadOfEveryKind) {
  for (const Object::Kind kind :
       {Object::Kind::kView, Object::Kind::kSchema, Object::Kind::kExtension,
        Object::Kind::kDatabase, Object::Kind::kRole}) {
    const std::shared_ptr<Object> object =
        NewObject({.id = ObjectId(20'000),
                   .name = "one",
                   .kind = kind,
                   .owner = {.id = IdOfRole(16384)},
                   .acls = {{"t", {{IdOfRole(16385), IdOfRole(16384), 6, 2}}}},
                   .comments = {{"t", "a remark"}},
                   .revision = 7});
    const std::shared_ptr<Object> back = *DecodeObject(EncodeObject(*object));
    EXPECT_EQ(back->kind, kind);
    EXPECT_EQ(back->owner.id, IdOfRole(16384));
    EXPECT_EQ(back->acls, object->acls);
    EXPECT_EQ(back->comments, object->comments);
    EXPECT_EQ(back->revision, 7U);
    EXPECT_THAT((*DecodeObject(EncodeDefinition(*object)))->comments, SizeIs(0));
    EXPECT_EQ(DecodeTable(EncodeObject(*object)).ok(), kind == Object::Kind::kView);
  }
}

TEST(Catalog, ALookupFindsOnlyItsKind) {
  const Catalog catalog(1, {std::make_shared<const Table>(Accounts())});
  EXPECT_EQ(catalog.FindTable(kInitialDatabase), nullptr);
  EXPECT_EQ(catalog.FindDatabase(kInitialDatabase), catalog.Find(kInitialDatabase));
  EXPECT_EQ(catalog.FindDatabase(Accounts().id), nullptr);
  EXPECT_EQ(catalog.FindRole("accounts"), nullptr);
}

TEST(CatalogRecords, RollBackTheUnfinishedChangeOfAnOlderRelease) {
  // ADD COLUMN n bigint UNIQUE CHECK (n>0) was interrupted: column 5, index 9 and check "k".
  const std::string unfinished =
      "\x22\x09\x08\x05\x12\x01n\x18\x14\x20\x01"
      "\x2a\x0b\x08\x09\x12\x01u\x22\x02\x08\x05\x30\x01"
      "\x32\x08\x0a\x01k\x12\x03n>0"
      "\x5a\x08\x08\x07\x12\x01k\x22\x01\x05";
  const absl::StatusOr<Table> table = DecodeTable(EncodeObject(Accounts()) + unfinished);
  ASSERT_TRUE(table.ok()) << table.status();
  EXPECT_EQ(EncodeObject(*table), EncodeObject(Accounts()));
}

TEST(CatalogRecords, ReadATableWithoutIdentityFields) {
  // Table t with the bigint column "id", its generating default and a primary key.
  const std::string record =
      "\x08\x80\x80\x01\x12\x06public\x1a\x01t"
      "\x22\x1f\x08\x01\x12\x02id\x18\x14\x20\x01\x28\x01\x3a\x11isochron_row_id()"
      "\x2a\x0b\x08\x01\x12\x01k\x18\x01\x22\x02\x08\x01\x48\x02\x50\x02";
  absl::StatusOr<Table> table = DecodeTable(record);
  ASSERT_TRUE(table.ok()) << table.status();
  EXPECT_EQ(table->columns[0].identity, Column::Identity::kNone);
  EXPECT_EQ(table->columns[0].default_value.text, "isochron_row_id()");
  EXPECT_EQ(EncodeObject(*table), record);

  table->columns[0].identity = Column::Identity::kAlways;
  EXPECT_EQ(DecodeTable(EncodeObject(*table))->columns[0].identity, Column::Identity::kAlways);
}

TEST(KeySpace, InitialShardsCoverAllKeysEvenly) {
  for (const int shards : {1, 2, 3, 6, 100, kFoundingShardsMax}) {
    const std::vector<storage::KeyRange> ranges = FoundingRanges(shards);
    ASSERT_THAT(ranges, SizeIs(shards));
    EXPECT_EQ(ranges.front().start, "");
    EXPECT_EQ(ranges.back().end, TableRange(TableId(uint64_t{kOwnShardsPart} * kIdsPerPart)).start);
    for (size_t i = 1; i < ranges.size(); ++i) {
      EXPECT_EQ(ranges[i - 1].end, ranges[i].start);
      EXPECT_LT(ranges[i - 1].start, ranges[i].start);
    }
    EXPECT_TRUE(ranges.front().Contains(SystemPrefix(SystemRows::kShards)));
  }
}

TEST(KeySpace, IndexesOfATableDoNotOverlap) {
  const TableId table(kFirstTableId);
  EXPECT_EQ(IndexPrefix(table, IndexId(1)), std::string("\0\0\x40\0\x01", 5));
  EXPECT_EQ(IndexPrefix(table, IndexId(200)), std::string("\0\0\x40\0\x80\0\0\xc8", 8));
  EXPECT_TRUE(TableRange(table).Contains(IndexPrefix(table, IndexId(200))));
  EXPECT_FALSE(TableRange(table).Contains(IndexPrefix(TableId(kFirstTableId + 1), IndexId(1))));
}

}  // namespace
}  // namespace sql
