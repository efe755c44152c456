// A node counts the statements that end with an internal error.
#include "sql/engine/types/internal_error.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "tests/sql/no_internal_errors.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

TEST(InternalErrors, AreCountedAndOtherErrorsAreNot) {
  SqlCluster cluster;
  Session& session = cluster.client("ada")->session();
  session.RecordError(ReportOf(cluster.Run("ada", "SELECT 1 / 0").status()));
  session.RecordError(ReportOf(Guarded([] { BrokenInvariant("planted"); })));
  EXPECT_EQ(TakeInternalErrors(), 1u);
  EXPECT_THAT(cluster.database(1)->core().world().metrics().PrometheusText(),
              testing::HasSubstr("\nisochron_sql_internal_errors_total 1\n"));
}

}  // namespace
}  // namespace sql
