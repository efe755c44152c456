// ScanProgram: a filter or partial aggregation that is pushed down to the shards
// (txn/calls/row_program.h), so that fewer rows cross the network.
//
// It runs the executor's own code on copies of the expressions and table definitions. If the filter
// raises an error, the row passes; the gateway evaluates the filter again and reports the error.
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
  // These build the program for a filtered scan and for an aggregation over a scan. They return
  // null if an expression depends on more than the row.
  static txn::RowProgramPtr Make(const ScanPlan& scan, const ExecutionContext& context);
  static txn::RowProgramPtr Make(const AggregatePlan& sums, const ExecutionContext& context);
  // Decodes the output of ToBytes(). Used as ShardServerOptions::programs.
  static absl::StatusOr<txn::RowProgramPtr> Read(absl::string_view bytes);

  std::vector<txn::ScannedRow> Run(std::vector<txn::ScannedRow> rows) const override;
  std::string ToBytes() const override;

  // Decodes an aggregation's result row from Run() into the input of Groups::Merge().
  static absl::StatusOr<Row> ReadSums(absl::string_view value);

 private:
  struct Parts {
    std::shared_ptr<const Catalog> catalog;  // The table and the tables it is interleaved in.
    const Table* table = nullptr;
    const Index* index = nullptr;
    std::vector<size_t> columns = {};  // Table positions of the columns that expressions use.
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
