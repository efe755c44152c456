// BulkJob: the arguments of a job that runs an UPDATE or DELETE range by range.
// isochron.bulk_dml() stores them, and sql/engine/session runs them.
#ifndef SQL_ENGINE_SYSTEM_BULK_JOB_H_
#define SQL_ENGINE_SYSTEM_BULK_JOB_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/system/schema_job.h"

namespace sql {

struct BulkJob {
  static constexpr char kKind[] = "bulk DML";
  static constexpr size_t kRowsByDefault = 1000;

  std::string Encode() const;
  static absl::StatusOr<BulkJob> Decode(const std::string& bytes);

  TableId table;    // The table that the statement named when the job began.
  size_t rows = 0;  // The most rows in one range.
  SchemaJob statement;
};

// PlanBatch() for a text that must hold one statement, in the frame's transaction.
absl::StatusOr<PlannedStatement> PlanBatchText(const Frame& frame, const std::string& text,
                                               TableSizes* sizes);

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_BULK_JOB_H_
