// ScanProgram: a filter or partial aggregation that is pushed down to the shards
// (txn/calls/row_program.h), so that fewer rows cross the network.
//
// It runs the executor's own code on copies of the expressions and table definitions. If the filter
// raises an error, the row passes; the gateway evaluates the filter again and reports the error.
#ifndef SQL_EXEC_SCAN_SCAN_PROGRAM_H_
#define SQL_EXEC_SCAN_SCAN_PROGRAM_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/catalog/catalog.h"
#include "sql/exec/execute.h"
#include "sql/exec/scan/scan_hints.h"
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
  // Builds a program whose output is packed (scan_passes.h). Nodes of releases without packs ignore
  // the hints and return plain rows.
  struct Packing {
    txn::RowProgramPtr program;
    bool has_filter = false;  // False if the scan's filter cannot run at the shards.
  };
  static Packing MakePacking(const ScanPlan& scan, ScanHints hints,
                             const ExecutionContext& context);
  // Builds the program of BeginSampling(). It, and any program of a measured statement, may be sent
  // to other nodes only at level 2.
  static txn::RowProgramPtr MakeSampling(const Catalog& catalog, const Table& table,
                                         uint64_t hash_max);
  // Decodes the output of ToBytes(). Used as ShardServerOptions::programs.
  static absl::StatusOr<txn::RowProgramPtr> Read(absl::string_view bytes);

  std::unique_ptr<Pass> Begin() const override;
  std::string ToBytes() const override;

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
    std::optional<ScanHints> hints = {};  // Set if the output is packed.
    bool tallies = false;
    std::optional<uint64_t> sample_hash_max = {};
  };
  explicit ScanProgram(Parts parts);

  static absl::StatusOr<Parts> ReadParts(absl::string_view bytes);
  // Completes `parts`, whose filter and hints refer to the columns of `scan`.
  static txn::RowProgramPtr MakeFilter(const ScanPlan& scan, const Catalog& catalog, Parts parts);

  const Parts parts_;
  const IndexCodec codec_;
  const RowDecoder decoder_;
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SCAN_PROGRAM_H_
