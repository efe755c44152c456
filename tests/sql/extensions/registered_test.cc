// Tests that the engine has every record that the extensions register.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "sql/assembly/session_builtins.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

// A table would be lost if no list had TablesOfExtensions() for its slot.
TEST(RegisteredTest, SessionsHaveEachTableOfFunctionsOnce) {
  ASSERT_FALSE(RecordsOfExtensions<FunctionTable>().empty());
  for (const FunctionTable& registered : RecordsOfExtensions<FunctionTable>()) {
    const auto is_it = [&registered](const FunctionTable& table) {
      return table.entries.data() == registered.entries.data();
    };
    EXPECT_EQ(std::ranges::count_if(SessionBuiltins().functions->tables(), is_it), 1)
        << registered.subject;
  }
}

TEST(RegisteredTest, OperatorClassesHaveDistinctOids) {
  const auto& classes = IndexClasses();
  EXPECT_NE(classes.front().oid, 0);
  const auto twice = std::ranges::adjacent_find(classes, std::greater_equal(), &IndexClass::oid);
  EXPECT_TRUE(twice == classes.end()) << twice->name;
}

TEST(RegisteredTest, RecordsNameKnownExtensions) {
  const auto expect_known = [](absl::string_view name) {
    EXPECT_EQ(std::ranges::count(KnownExtensions(), name, &Extension::name), name.empty() ? 0 : 1)
        << name;
  };
  for (const Extension& each : KnownExtensions()) expect_known(each.required);
  for (const TypeRecord* const each : AllTypeRecords()) expect_known(each->extension);
  for (const IndexClass& each : IndexClasses()) expect_known(each.extension);
  for (const FunctionTable& each : SessionBuiltins().functions->tables())
    expect_known(each.extension);
}

}  // namespace
}  // namespace sql
