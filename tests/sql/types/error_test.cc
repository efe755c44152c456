#include "sql/engine/types/error.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/sql/types/reading.h"

namespace sql {
namespace {

TEST(ErrorTest, PreservesAllFields) {
  const absl::Status error = SqlError(ErrorReport{.sqlstate = sqlstate::kUniqueViolation,
                                                  .message = "duplicate key",
                                                  .detail = "Key (id)=(1) already exists.",
                                                  .hint = "h",
                                                  .position = 7,
                                                  .table = "t",
                                                  .column = "c",
                                                  .constraint = "t_pkey"});
  const ErrorReport report = ReportOf(error);
  EXPECT_EQ(report.sqlstate, "23505");
  EXPECT_EQ(report.message, "duplicate key");
  EXPECT_EQ(report.detail, "Key (id)=(1) already exists.");
  EXPECT_EQ(report.hint, "h");
  EXPECT_EQ(report.position, 7);
  EXPECT_EQ(report.table, "t");
  EXPECT_EQ(report.column, "c");
  EXPECT_EQ(report.constraint, "t_pkey");
  EXPECT_TRUE(HasState(error, "23505"));
  EXPECT_FALSE(HasState(absl::OkStatus(), "23505"));
}

TEST(ErrorTest, TakesItsFirstPosition) {
  const absl::Status error = SqlError(sqlstate::kSyntaxError, "no");
  EXPECT_EQ(ReportOf(error).position, -1);
  EXPECT_EQ(ReportOf(At(5, error)).position, 5);
  EXPECT_EQ(ReportOf(At(9, At(5, error))).position, 5);
  EXPECT_TRUE(At(5, absl::OkStatus()).ok());
  EXPECT_TRUE(absl::IsAborted(At(5, absl::AbortedError("lost"))));
}

// Clients act on the SQLSTATE. For example, they retry after 40001.
TEST(ErrorTest, LowerLayerErrorsHaveASqlstateAndAMessage) {
  struct Row {
    absl::Status error;
    const char* shown;
  };
  const Row rows[] = {
      {absl::AbortedError("an older transaction wrote the key"),
       "40001: could not serialize access due to concurrent transactions\n"
       "an older transaction wrote the key\nThe transaction might succeed if retried."},
      {absl::UnknownError("no answer"),
       "40003: it is not known whether the transaction was committed\nno answer\n"
       "Check whether its changes are there before you repeat it."},
      {absl::CancelledError(""), "57014: canceling statement due to user request"},
      {absl::DeadlineExceededError(""), "57014: canceling statement due to timeout"},
      {absl::ResourceExhaustedError("10000 transactions are open, no more are taken"),
       "53000: 10000 transactions are open, no more are taken"},
      {absl::DataLossError("row 5"), "XX001: stored data is damaged\nrow 5"},
      {absl::InternalError("x"), "XX000: internal error\nx"},
  };
  for (const Row& row : rows) EXPECT_EQ(Shown(row.error), row.shown);
  // Retry loops in lower layers check only the status code.
  EXPECT_TRUE(absl::IsAborted(SqlError(sqlstate::kSerializationFailure, "again")));
}

TEST(ErrorTest, LowerLayerErrorsSpeakOfShardsAndRequests) {
  const std::pair<const char*, const char*> details[] = {
      {"group 1 did not answer in time: group 1 is not led here, and it is not known where",
       "shard 1 did not answer in time: the shard has no leader at the moment"},
      {"node 2 did not answer /isochron.txn.Shard/Read in time",
       "node 2 did not answer a request in time"},
      {"group 3: not now: shard 3: the leader's log is full",
       "shard 3: not now: the leader's log is full"},
      {"teams ('group 1') is in group 2", "teams ('group 1') is in shard 2"},
  };
  for (const auto& [raw, plain] : details)
    EXPECT_EQ(ReportOf(absl::UnavailableError(raw)).detail, plain);
}

}  // namespace
}  // namespace sql
