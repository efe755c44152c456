// ScanProgram: what is done with the rows of a scan at their shards (txn/calls/row_program.h), so that few have to travel: those
// that the filter drops stay there, or all of them do, and sums come in their place.
//
// It is the same code as above the scan, on copies of all it needs. What a filter fails on it lets pass: whoever asked
// looks again, and finds the error itself.
#ifndef SQL_EXEC_SCAN_PROGRAM_H_
#define SQL_EXEC_SCAN_PROGRAM_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/catalog/catalog.h"
#include "sql/exec/execute.h"
#include "sql/exec/groups.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"
#include "txn/calls/row_program.h"

namespace sql {

class ScanProgram final : public txn::RowProgram {
 public:
  // Of a scan that has a filter, or of an aggregation of a scan. Null: what it does depends on more than the rows.
  static txn::RowProgramPtr Make(const ScanPlan& scan, const ExecutionContext& context);
  static txn::RowProgramPtr Make(const AggregatePlan& sums, const ExecutionContext& context);
  // For ShardServerOptions::programs.
  static absl::StatusOr<txn::RowProgramPtr> Read(absl::string_view bytes);

  std::vector<txn::ScannedRow> Run(std::vector<txn::ScannedRow> rows) const override;
  std::string ToBytes() const override;

  // Of an aggregation: what Groups::Merge() takes, from a row that Run() has given.
  static absl::StatusOr<Row> ReadSums(absl::string_view value);

 private:
  struct Parts {
    std::shared_ptr<const Catalog>
        catalog;  // The table, and those whose rows its own stand behind.
    const Table* table = nullptr;
    const Index* index = nullptr;
    std::vector<size_t> columns = {};  // Of the table. The expressions refer to them.
    ExpressionPtr filter = {};
    bool sums = false;
    std::vector<ExpressionPtr> by = {};
    std::vector<AggregateCallPlan> calls = {};
  };
  explicit ScanProgram(Parts parts);

  static absl::StatusOr<Parts> ReadParts(absl::string_view bytes);
  absl::Status AddAll(const std::vector<txn::ScannedRow>& rows, Groups* groups) const;

  const Parts parts_;
  const IndexCodec codec_;
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_PROGRAM_H_
