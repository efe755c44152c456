// The level of a record follows from its fields, and an unknown field needs the newest.
#include "sql/engine/catalog/records/record_level.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "sql/engine/catalog/catalog.pb.h"

namespace sql {
namespace {

using runtime::Level;

LevelNeed NeedOfMessage(const isochron::sql::Table& record) {
  return NeedOfRecord(record.SerializeAsString());
}

TEST(RecordLevel, IsThatOfTheNewestFieldAtAnyDepth) {
  isochron::sql::Table record;
  record.set_name("t");
  record.add_foreign_keys()->set_rank(1);
  record.add_indexes()->add_columns()->set_place(1);
  EXPECT_EQ(NeedOfMessage(record).level, Level::k1);
  record.add_indexes()->add_columns()->set_exclusion_operator("=");
  EXPECT_EQ(NeedOfMessage(record).level, Level::k2);
  EXPECT_EQ(NeedOfMessage(record).what, "EXCLUDE");
}

TEST(RecordLevel, DependsOnTheNumberOfAnOption) {
  isochron::sql::Table record;
  isochron::sql::Index* const index = record.add_indexes();
  index->set_method(1);
  EXPECT_EQ(NeedOfMessage(record).level, Level::k1);
  index->set_method(5);
  EXPECT_EQ(NeedOfMessage(record).level, Level::k2);
  index->set_method(99);
  EXPECT_EQ(NeedOfMessage(record).level, runtime::kNewestLevel);
  EXPECT_EQ(NeedOfMessage(record).what, "the stored field Index.method");
}

TEST(RecordLevel, Is3ForWhatThatLevelAdded) {
  using Record = isochron::sql::Table;
  const std::function<void(Record*)> changes[] = {
      [](Record* record) { record->add_indexes()->set_method(8); },
      [](Record* record) { record->add_indexes()->add_libraries()->set_fingerprint(1); },
      [](Record* record) { record->set_connection_limit(1); },
      [](Record* record) { record->set_audit(2); },
      [](Record* record) { record->set_standby(1); },
      [](Record* record) { record->mutable_subscription()->set_synchronous_commit("off"); },
      [](Record* record) { record->mutable_extension()->add_members()->add_initial_acls(); },
      [](Record* record) { record->mutable_extension()->add_dumped()->set_condition("true"); },
  };
  for (const auto& change : changes) {
    Record record;
    change(&record);
    EXPECT_EQ(NeedOfMessage(record).level, Level::k3) << record.ShortDebugString();
  }
}

TEST(RecordLevel, DependsOnTheNameOfASetting) {
  isochron::sql::Table database;
  database.add_settings()->set_name("isochron.learn_locks");
  EXPECT_EQ(NeedOfMessage(database).level, Level::k2);
  database.add_settings()->set_name("isochron.defer_locks");
  EXPECT_EQ(NeedOfMessage(database).level, Level::k3);
  isochron::sql::Table routine;
  routine.mutable_routine()->add_settings()->set_name("isochron.disabled_rewrites");
  EXPECT_EQ(NeedOfMessage(routine).level, Level::k3);
  for (const char* const name : {"isochron.priority", "isochron.queue_timeout"}) {
    database.mutable_settings(1)->set_name(name);
    EXPECT_EQ(NeedOfMessage(database).level, Level::k3) << name;
  }
}

TEST(RecordLevel, IsTheNewestForANewKindOfObject) {
  isochron::sql::Table record;
  record.set_kind(99);
  EXPECT_EQ(NeedOfMessage(record).level, runtime::kNewestLevel);
}

}  // namespace
}  // namespace sql
