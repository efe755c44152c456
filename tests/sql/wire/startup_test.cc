// Tests the parsing of the startup parameter "options" (PGOPTIONS).
#include "sql/engine/wire/startup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "sql/engine/types/error.h"

namespace sql::wire {
namespace {

using testing::ElementsAre;
using testing::Pair;

TEST(ParseOptions, TakesTheFormsOfPostgresqlsCommandLine) {
  EXPECT_THAT(*ParseOptions("-c geqo=off  -cwork_mem=64kB --statement-timeout=5min"),
              ElementsAre(Pair("geqo", "off"), Pair("work_mem", "64kB"),
                          Pair("statement_timeout", "5min")));
  EXPECT_THAT(*ParseOptions(R"(-c search_path=a,\ b\\c)"),
              ElementsAre(Pair("search_path", R"(a, b\c)")));
  EXPECT_THAT(*ParseOptions(""), ElementsAre());
}

TEST(ParseOptions, RefusesOtherForms) {
  for (const char* options : {"-c", "-c geqo", "-d 5", "geqo=off"}) {
    EXPECT_TRUE(HasState(ParseOptions(options).status(), sqlstate::kSyntaxError)) << options;
  }
}

}  // namespace
}  // namespace sql::wire
