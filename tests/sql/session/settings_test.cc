#include "sql/engine/frame/settings/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

using runtime::Duration;
using runtime::Timestamp;
using testing::Contains;
using testing::IsEmpty;
using testing::Pair;

std::string Refused(Settings* settings, const char* name, const char* value) {
  const absl::Status status = settings->Set(name, {{value}}, false);
  return status.ok() ? "" : ReportOf(status).sqlstate;
}

TEST(Settings, NamesAreCaseInsensitive) {
  Settings settings;
  EXPECT_TRUE(settings.Set("timezone", {{"Europe/Berlin"}}, false).ok());
  EXPECT_EQ(settings.Get("TIMEZONE"), "Europe/Berlin");
  EXPECT_EQ(settings.effects().time_zone.name(), "Europe/Berlin");
  EXPECT_EQ(settings.Get("nonsense"), std::nullopt);
}

TEST(Settings, RefuseInvalidInput) {
  Settings settings;
  EXPECT_EQ(Refused(&settings, "nonsense", "1"), "42704");
  EXPECT_EQ(Refused(&settings, "server_version", "16"), "55P02");
  EXPECT_EQ(Refused(&settings, "timezone", "Nowhere"), "22023");
  EXPECT_EQ(Refused(&settings, "extra_float_digits", "4"), "22023");
  EXPECT_EQ(Refused(&settings, "statement_timeout", "soon"), "22023");
  EXPECT_EQ(Refused(&settings, "client_encoding", "latin1"), "0A000");
  EXPECT_EQ(Refused(&settings, "standard_conforming_strings", "off"), "0A000");
  EXPECT_EQ(Refused(&settings, "isochron.nonsense", "1"), "42704");
  EXPECT_EQ(Refused(&settings, "isochron.read_timestamp", "some day"), "22007");
}

TEST(Settings, MayHaveCustomNames) {
  Settings settings;
  EXPECT_EQ(Refused(&settings, "app.user", "ada"), "");
  EXPECT_EQ(settings.Get("app.user"), "ada");
}

TEST(Settings, AreRolledBackWithTheirTransaction) {
  Settings settings;
  const Settings::Mark beginning = settings.Save();
  EXPECT_TRUE(settings.Set("application_name", {{"a"}}, false).ok());
  EXPECT_TRUE(settings.Set("bytea_output", {{"escape"}}, true).ok());
  EXPECT_TRUE(settings.effects().bytea_escape);
  settings.Commit();
  EXPECT_EQ(settings.Get("application_name"), "a");
  EXPECT_FALSE(settings.effects().bytea_escape);
  settings.RollBackTo(beginning);
  EXPECT_EQ(settings.Get("application_name"), "");
}

TEST(Settings, AreReportedToTheClientWhenTheyChange) {
  Settings settings;
  EXPECT_THAT(settings.TakeChanges(), Contains(Pair("server_encoding", "UTF8")));
  EXPECT_THAT(settings.TakeChanges(), IsEmpty());
  EXPECT_TRUE(settings.Set("timezone", {{"+2"}}, false).ok());
  EXPECT_TRUE(settings.Set("work_mem", {{"8MB"}}, false).ok());
  EXPECT_THAT(settings.TakeChanges(), testing::ElementsAre(Pair("TimeZone", "<+02>-02")));
}

TEST(Durations, HaveUnits) {
  EXPECT_EQ(ParseDuration("1500"), std::chrono::milliseconds(1500));
  EXPECT_EQ(ParseDuration("10s"), std::chrono::seconds(10));
  EXPECT_EQ(ParseDuration(" 1.5 min "), std::chrono::seconds(90));
  EXPECT_EQ(ParseDuration("0"), Duration::zero());
  for (const char* text : {"", "s", "10 parsecs", "1e400s", "99999999999999d"}) {
    EXPECT_EQ(ParseDuration(text), std::nullopt) << text;
  }
}

TEST(ExactTime, RoundTrips) {
  for (const int64_t nanoseconds : {int64_t{0}, int64_t{1'700'000'000'123'456'789},
                                    int64_t{946'684'800'000'000'001}, int64_t{999'999'999}}) {
    const Timestamp timestamp(nanoseconds);
    const absl::StatusOr<Timestamp> read = ParseExactTime(ExactText(timestamp));
    ASSERT_TRUE(read.ok()) << ExactText(timestamp) << ": " << read.status();
    EXPECT_EQ(*read, timestamp) << ExactText(timestamp);
  }
  EXPECT_EQ(ExactText(Timestamp(1'700'000'000'123'456'789)), "2023-11-14 22:13:20.123456789+00");
  EXPECT_FALSE(ParseExactTime("1066-10-14").ok());
}

}  // namespace
}  // namespace sql
