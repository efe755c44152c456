// A built-in function that needs a right, or has a lasting effect, is in the audit trail. The lists
// here name all exceptions, so a new function fails until its record or a list says what it is.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <variant>

#include "server/node_builtins.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/services/audit/auditing.h"

namespace server {
namespace {

// A call of such a function fails before it does anything.
bool IsRefused(const sql::Function& function) {
  return std::ranges::any_of(sql::RefusedFunctions(), [&](const sql::FunctionEntry& entry) {
    return function.plain() == std::get<sql::PlainBody>(entry.body);
  });
}

template <typename Predicate>
std::set<std::string> NamesOfUnauditedFunctions(Predicate chosen) {
  std::set<std::string> names;
  for (const sql::Function* const function : NodeBuiltins().functions->numbered()) {
    if (sql::AuditEventOf(*function) == nullptr && chosen(*function) && !IsRefused(*function))
      names.insert(function->name);
  }
  return names;
}

TEST(AuditedFunctions, ThePrivilegedOnesWithoutARecordOnlyRead) {
  EXPECT_THAT(NamesOfUnauditedFunctions([](const sql::Function& function) {
                return !sql::IsOpenToPublic(function) && !function.Has(sql::kAuditsItself);
              }),
              testing::UnorderedElementsAre("audit_between", "await_job", "check_problems",
                                            "pg_current_logfile", "pg_relpages",
                                            "pg_replication_origin_oid",
                                            "pg_replication_origin_session_is_setup", "pgstattuple",
                                            "pgstattuple_approx", "table_history"));
}

TEST(AuditedFunctions, TheOpenOnesWithALastingEffectNeedNoSpecialRight) {
  EXPECT_THAT(NamesOfUnauditedFunctions([](const sql::Function& function) {
                return (function.outlasts_attempt() || function.Has(sql::kUnrepeatable)) &&
                       !function.Has(sql::kAuditsItself);
              }),
              testing::UnorderedElementsAre("bulk_dml", "setseed", "setval"));
}

TEST(AuditedFunctions, OnlyTheseWriteTheirOwnRecords) {
  EXPECT_THAT(NamesOfUnauditedFunctions(
                  [](const sql::Function& function) { return function.Has(sql::kAuditsItself); }),
              testing::UnorderedElementsAre("alter_placement", "backup", "create_placement",
                                            "drop_placement", "pg_promote", "promote_standby",
                                            "recover_table", "restore", "schedule_backup",
                                            "start_standby", "verify_backup"));
}

// The frame records a call, and it runs only the bodies that wait.
TEST(AuditedFunctions, AllOfThemPassThroughTheFrame) {
  for (const sql::Function* const function : NodeBuiltins().functions->numbered())
    EXPECT_TRUE(sql::AuditEventOf(*function) == nullptr || function->waits()) << function->name;
}

}  // namespace
}  // namespace server
